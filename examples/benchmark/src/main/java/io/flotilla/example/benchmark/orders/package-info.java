/** Measures what timers, events, messages, index terms and request ids cost. */
@NullMarked
package io.flotilla.example.benchmark.orders;

import org.jspecify.annotations.NullMarked;
