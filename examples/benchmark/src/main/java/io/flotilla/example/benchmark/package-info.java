/**
 * Benchmarks three hosts in one JVM, each with its own directory, log store and TCP sockets. {@code Benchmark} runs one
 * workload and prints a JSON line; {@code ResultTable} builds the table in {@code SPEED.md} from those lines.
 */
@NullMarked
package io.flotilla.example.benchmark;

import org.jspecify.annotations.NullMarked;
