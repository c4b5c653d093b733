/** Measures joins and writes of state machines in directories. */
@NullMarked
package io.flotilla.example.benchmark.documents;

import org.jspecify.annotations.NullMarked;
