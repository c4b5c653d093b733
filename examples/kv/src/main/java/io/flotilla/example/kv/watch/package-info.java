/**
 * Watches. A node follows each watched group once, and marks the watchers that a change matches. A watcher has no
 * queue: it keeps its positions, and reads from the shared history when its client is ready. One thread owns all this
 * state.
 *
 * <pre>
 *   replica's history, or another node's ─▶ GroupFeed ─▶ WatchHub ─▶ Watcher ─▶ HTTP or Thrift
 * </pre>
 */
@NullMarked
package io.flotilla.example.kv.watch;

import org.jspecify.annotations.NullMarked;
