/** JMH microbenchmarks. {@code examples/benchmark.sh jmh} runs them and reports allocation per operation. */
@NullMarked
package io.flotilla.example.benchmark.jmh;

import org.jspecify.annotations.NullMarked;
