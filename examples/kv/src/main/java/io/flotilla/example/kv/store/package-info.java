/**
 * The replicated state: one state machine per group, over one LMDB environment per host ({@link
 * io.flotilla.example.kv.store.KvStore}).
 *
 * <p>The Raft log already makes commands durable, so the store only has to recover a prefix of them after a crash.
 * {@code MDB_NOSYNC} could corrupt the file, and {@code MDB_NOMETASYNC} costs an fsync per batch and group. The store
 * therefore buffers the batches of all groups in a layer, which costs two fsyncs in LMDB's safest mode at any load. A
 * layer ends at a batch boundary and is committed in one transaction with its groups' applied indexes.
 *
 * <pre>
 *   update ──▶ pending layer (memory) ── every 3 s or 4 MiB, or at sync ───▶ one LMDB transaction, synchronous
 *   lookup ──▶ pending layers, then LMDB
 * </pre>
 */
@NullMarked
package io.flotilla.example.kv.store;

import org.jspecify.annotations.NullMarked;
