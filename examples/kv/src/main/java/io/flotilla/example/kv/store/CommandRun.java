package io.flotilla.example.kv.store;

import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.Result;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Executes consecutive commands of one group, or one timer, and then applies their writes atomically. Later commands
 * see the earlier writes. If a command is malformed, nothing is applied.
 */
final class CommandRun {
    private final KvStore store;
    private final long groupId;
    private final Deadlines deadlines;
    private final GroupRecord before;
    private final Map<DataKey, KvValue> writes = new HashMap<>();
    private final List<Change> changes = new ArrayList<>();

    // The log index and group time of the current entry.
    private long index;
    private long timeMs;

    private long revisionOffset;

    CommandRun(KvStore store, long groupId, Deadlines deadlines) {
        this.store = store;
        this.groupId = groupId;
        this.deadlines = deadlines;
        this.before = store.latestRecord(groupId);
        this.revisionOffset = before.revisionOffset();
    }

    /** Returns the group time of the last command. */
    long apply(CommandBatch batch) throws KvStoreException {
        while (batch.next()) {
            Command entry = batch.command();
            index = entry.index();
            timeMs = entry.timeMs();
            if (KvBatch.isBatch(entry.buffer(), entry.offset(), entry.length())) {
                batch.result(execute(KvBatch.decode(entry.copyBytes())));
            } else if (KvTxn.isTxn(entry.buffer(), entry.offset(), entry.length())) {
                batch.result(execute(KvTxn.decode(entry.copyBytes())));
            } else if (RaiseRevisions.isRaise(entry.buffer(), entry.offset(), entry.length())) {
                raise(RaiseRevisions.decode(entry.copyBytes()));
                batch.result(revision());
            } else {
                KvCommand command = KvCommand.decode(entry.buffer(), entry.offset(), entry.length());
                byte[] value = command.value();
                write(keyOf(command.key()), value == null ? KvValue.ABSENT : new KvValue(value, revision()));
                if (revisionOffset == 0) {
                    batch.result(entry.length());
                } else {
                    batch.result(result(entry.length(), List.of()));
                }
            }
        }
        commit(batch.lastIndex());
        return timeMs;
    }

    boolean hasChangedKeys() {
        return !changes.isEmpty();
    }

    /** Deletes a bounded number of expired keys. */
    void expire(Command timer) throws KvStoreException {
        index = timer.index();
        timeMs = timer.timeMs();
        for (byte[] indexKey : deadlines.pollExpired(timeMs)) {
            byte[] key = ExpiryKey.keyOf(indexKey);
            writes.put(keyOf(indexKey), KvValue.ABSENT);
            writes.put(keyOf(key), KvValue.ABSENT);
            changes.add(new Change(key, null, index, revision()));
        }
        commit(timer.index());
        store.expiredKeys().add(changes.size());
    }

    private void commit(long lastIndex) throws KvStoreException {
        long changedIndex = changes.isEmpty()
                ? before.changedIndex()
                : changes.get(changes.size() - 1).index();
        store.update(
                groupId, writes, new GroupRecord(before.generation(), lastIndex, timeMs, changedIndex, revisionOffset));
        store.history().ofReplica(groupId).append(before.appliedIndex(), new Changes(changes, lastIndex));
    }

    private Result execute(KvBatch batch) throws KvStoreException {
        if (batch.ifRevision() != KvBatch.ANY_REVISION) {
            long revision = read(keyOf(batch.ops().get(0).key())).revision();
            if (revision != batch.ifRevision()) {
                return Result.of(revision);
            }
        }
        return execute(batch.ops(), batch.maxResultBytes(), KvBatch.APPLIED);
    }

    private Result execute(KvTxn txn) throws KvStoreException {
        for (KvTxn.Comparison comparison : txn.comparisons()) {
            if (read(keyOf(comparison.key())).revision() != comparison.revision()) {
                return execute(txn.otherwise(), KvTxn.MAX_RESULT_BYTES, KvTxn.OTHERWISE_APPLIED);
            }
        }
        return execute(txn.then(), KvTxn.MAX_RESULT_BYTES, KvBatch.APPLIED);
    }

    private Result execute(List<KvBatch.Op> ops, int maxResultBytes, long resultIfApplied) throws KvStoreException {
        Map<DataKey, KvValue> staged = new LinkedHashMap<>();
        List<KvPage.Item> found = new ArrayList<>();
        long resultBytes = 0;
        for (KvBatch.Op op : ops) {
            DataKey key = keyOf(op.key());
            if (!op.isGet()) {
                long deadlineMs = op.ttlMs() == 0 ? 0 : timeMs + op.ttlMs();
                staged.put(
                        key,
                        op.kind() == KvBatch.Kind.PUT
                                ? new KvValue(op.value(), revision(), deadlineMs)
                                : KvValue.ABSENT);
                continue;
            }
            KvValue own = staged.get(key);
            KvPage.Item item = new KvPage.Item(new byte[0], (own != null ? own : read(key)).relativeTo(timeMs));
            found.add(item);
            resultBytes += item.bytes();
            if (resultBytes > maxResultBytes) {
                return Result.of(KvBatch.RESULT_TOO_LARGE);
            }
        }
        for (Map.Entry<DataKey, KvValue> each : staged.entrySet()) {
            write(each.getKey(), each.getValue());
        }
        return result(resultIfApplied, found);
    }

    /** The proposer knows the log index. If the revision differs from that, it is the position of the page. */
    private Result result(long value, List<KvPage.Item> found) {
        return found.isEmpty() && revisionOffset == 0
                ? Result.of(value)
                : new Result(
                        value,
                        new KvPage(found, false, revisionOffset == 0 ? KvPage.NO_POSITION : revision()).encode());
    }

    private long revision() {
        return index + revisionOffset;
    }

    /** Reads the whole group. It records no changes, because a repair or a restore has ended all watches. */
    private void raise(RaiseRevisions command) throws KvStoreException {
        long lastCertain = command.commitIndex() + revisionOffset;
        revisionOffset = command.offsetAfter(revisionOffset);
        try (KvView stored = store.liveView(groupId, timeMs)) {
            stored.visit(new byte[0], item -> {
                if (item.value().revision() > lastCertain) {
                    writes.putIfAbsent(keyOf(item.key()), item.value());
                }
                return true;
            });
        }
        writes.replaceAll((key, value) -> value.revision() > lastCertain && !key.isInternal()
                ? new KvValue(value.value(), revision(), value.expiresMs())
                : value);
    }

    /** Writes a key, updates the expiry index and records the change. A put in a group without TTLs needs no read. */
    private void write(DataKey key, KvValue value) throws KvStoreException {
        boolean deletes = value.value() == null;
        if (deletes || !deadlines.isEmpty()) {
            KvValue previous = read(key);
            if (deletes && previous.value() == null) {
                return;
            }
            if (previous.hasTtl()) {
                writes.put(keyOf(ExpiryKey.of(previous.expiresMs(), key.key())), KvValue.ABSENT);
            }
        }
        if (value.hasTtl()) {
            byte[] indexKey = ExpiryKey.of(value.expiresMs(), key.key());
            writes.put(keyOf(indexKey), ExpiryKey.ENTRY);
            deadlines.onAdded(indexKey);
        }
        writes.put(key, value);
        if (!key.isInternal()) {
            changes.add(new Change(key.key(), value.value(), index, revision()));
        }
    }

    private KvValue read(DataKey key) throws KvStoreException {
        KvValue written = writes.get(key);
        return written != null ? written : store.get(groupId, key.key());
    }

    private DataKey keyOf(byte[] key) {
        return new DataKey(groupId, before.generation(), key);
    }
}
