/**
 * Entry points of the replicated key-value store. {@code KvNode} reads the settings ({@code config}), runs the replicas
 * ({@code node}, {@code members}, {@code store}) and serves the {@code api} over {@code http} and Thrift ({@code rpc}).
 */
@NullMarked
package io.flotilla.example.kv;

import org.jspecify.annotations.NullMarked;
