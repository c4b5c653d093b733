/**
 * Demonstrations with real processes. {@code Demo} ({@code examples/demo.sh}) writes to three nodes over HTTP, kills
 * and restarts one, and reads every acknowledged key on each node. {@code Grow} ({@code examples/grow.sh}) changes the
 * membership under the same load.
 *
 * <p>A write is acknowledged when its response arrives, and its latency includes all retries. A key is lost if any node
 * does not return exactly the acknowledged bytes.
 */
@NullMarked
package io.flotilla.example.kv.demo;

import org.jspecify.annotations.NullMarked;
