/** Measures joins and writes of state machines in directories. */
@NullMarked
package io.flotilla.example.documents.benchmark;

import org.jspecify.annotations.NullMarked;
