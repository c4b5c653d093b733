/** Runs the tutorial. */
@NullMarked
package io.flotilla.example.counters;

import org.jspecify.annotations.NullMarked;
