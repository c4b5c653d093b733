/** Hosts and servers whose groups share a RocksDB store. */
@NullMarked
package io.flotilla.integration.shared;

import org.jspecify.annotations.NullMarked;
