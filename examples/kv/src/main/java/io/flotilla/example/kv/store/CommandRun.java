package io.flotilla.example.kv.store;

import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.Result;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Executes consecutive commands of one group, and collects their writes. Later commands see the earlier writes. */
final class CommandRun {
    private final KvStore store;
    private final long groupId;
    private final int generation;
    private final Map<DataKey, KvValue> writes = new HashMap<>();

    CommandRun(KvStore store, long groupId, int generation) {
        this.store = store;
        this.groupId = groupId;
        this.generation = generation;
    }

    /** Returns the last write to each key; {@link KvValue#ABSENT} for a deletion. */
    Map<DataKey, KvValue> execute(CommandBatch batch) throws KvStoreException {
        while (batch.next()) {
            Command entry = batch.command();
            if (KvBatch.isBatch(entry.buffer(), entry.offset(), entry.length())) {
                batch.result(execute(KvBatch.decode(entry.copyBytes()), entry.index()));
            } else {
                KvCommand command = KvCommand.decode(entry.buffer(), entry.offset(), entry.length());
                byte[] value = command.value();
                writes.put(keyOf(command.key()), value == null ? KvValue.ABSENT : new KvValue(value, entry.index()));
                batch.result(entry.length());
            }
        }
        return writes;
    }

    private Result execute(KvBatch batch, long index) throws KvStoreException {
        if (batch.ifRevision() != KvBatch.ANY_REVISION) {
            long revision = read(keyOf(batch.ops().get(0).key())).revision();
            if (revision != batch.ifRevision()) {
                return Result.of(revision);
            }
        }
        Map<DataKey, KvValue> staged = new HashMap<>();
        List<KvPage.Item> found = new ArrayList<>();
        long resultBytes = 0;
        for (KvBatch.Op op : batch.ops()) {
            DataKey key = keyOf(op.key());
            if (op.kind() != KvBatch.Kind.GET) {
                staged.put(key, op.kind() == KvBatch.Kind.PUT ? new KvValue(op.value(), index) : KvValue.ABSENT);
                continue;
            }
            KvValue own = staged.get(key);
            KvPage.Item item = new KvPage.Item(new byte[0], own != null ? own : read(key));
            found.add(item);
            resultBytes += item.bytes();
            if (resultBytes > batch.maxResultBytes()) {
                return Result.of(KvBatch.RESULT_TOO_LARGE);
            }
        }
        writes.putAll(staged);
        return found.isEmpty()
                ? Result.of(KvBatch.APPLIED)
                : new Result(KvBatch.APPLIED, new KvPage(found, false).encode());
    }

    private KvValue read(DataKey key) throws KvStoreException {
        KvValue written = writes.get(key);
        return written != null ? written : store.get(groupId, key.key());
    }

    private DataKey keyOf(byte[] key) {
        return new DataKey(groupId, generation, key);
    }
}
