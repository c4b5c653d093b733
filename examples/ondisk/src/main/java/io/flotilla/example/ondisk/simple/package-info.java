/**
 * Replicated counters. {@code CounterMachine} is a minimal on-disk state machine, {@code SimpleOnDisk} its server and
 * {@code CounterClient} a sample client.
 */
@NullMarked
package io.flotilla.example.ondisk.simple;

import org.jspecify.annotations.NullMarked;
