/** Tests the current key-value store with the data and requests of earlier releases. */
@NullMarked
package io.flotilla.example.kv;

import org.jspecify.annotations.NullMarked;
