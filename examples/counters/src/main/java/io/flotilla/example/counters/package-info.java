/** The smallest sharded state machine, on bytes. */
@NullMarked
package io.flotilla.example.counters;

import org.jspecify.annotations.NullMarked;
