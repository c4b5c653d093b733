package io.flotilla.logdb.workload;

import io.flotilla.logdb.store.JournalLayout;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.LogStart;
import io.flotilla.model.LogWrite;
import io.flotilla.spi.WriteBatch;
import io.flotilla.testkit.Logs;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Batches that are sound but for one write, which breaks a rule: nothing of them may be done. */
final class RefusedBatches {
    private static final int RULES = 6;

    private final Random random;

    RefusedBatches(Random random) {
        this.random = random;
    }

    /** A batch that no store may take from these replicas as they are. */
    WriteBatch next(List<RandomBatches.Replica> replicas) {
        WriteBatch batch = new WriteBatch();
        RandomBatches.Replica sound = any(replicas);
        RandomBatches.Replica broken = any(replicas);
        if (random.nextBoolean()) {
            batch.removals().add(any(replicas).key());
        }
        if (sound != broken && !batch.removals().contains(sound.key())) {
            batch.writes().add(write(sound, 1, List.of(block(sound, 1))));
        }
        batch.removals().remove(broken.key());
        breakRule(batch, broken);
        return batch;
    }

    private void breakRule(WriteBatch batch, RandomBatches.Replica broken) {
        int far = 2 + random.nextInt(9);
        List<LogWrite> writes = batch.writes();
        switch (random.nextInt(RULES)) {
            case 0 -> writes.add(write(broken, 1, List.of(block(broken, far))));
            case 1 -> {
                int second = random.nextBoolean() ? 1 : 1 + far;
                writes.add(write(broken, 1, List.of(block(broken, 1), block(broken, second))));
            }
            case 2 -> writes.add(write(broken, -random.nextInt(2), List.of(block(broken, 1))));
            case 3 ->
                writes.add(new LogWrite(
                        broken.key(),
                        Logs.uid(broken.key()),
                        broken.writeId() + 1,
                        null,
                        0,
                        List.of(),
                        broken.lastIndex() + far));
            case 4 -> {
                LogStart start = new LogStart(broken.lastIndex() + 1, broken.term());
                List<EntryBlock> blocks = List.of(block(broken, 1 + (random.nextBoolean() ? 0 : far)));
                long writeId = broken.writeId() + 1;
                writes.add(new LogWrite(
                        broken.key(), Logs.uid(broken.key()), writeId, null, start.index(), blocks, 0, start));
            }
            default ->
                batch.records().add(new WriteBatch.RecordWrite("k".repeat(JournalLayout.MAX_KEY_LENGTH), new byte[1]));
        }
    }

    private static LogWrite write(RandomBatches.Replica replica, long writeIdsOn, List<EntryBlock> blocks) {
        long writeId = replica.writeId() + writeIdsOn;
        return new LogWrite(replica.key(), Logs.uid(replica.key()), writeId, null, 0, new ArrayList<>(blocks), 0);
    }

    /** One entry, {@code on} indexes behind the last. */
    private static EntryBlock block(RandomBatches.Replica replica, int on) {
        long index = replica.lastIndex() + on;
        return Logs.block(replica.key(), index, index + 1, replica.term(), "refused");
    }

    private RandomBatches.Replica any(List<RandomBatches.Replica> replicas) {
        return replicas.get(random.nextInt(replicas.size()));
    }
}
