/** A replicated document store on RocksDB. */
@NullMarked
package io.flotilla.example.documents;

import org.jspecify.annotations.NullMarked;
