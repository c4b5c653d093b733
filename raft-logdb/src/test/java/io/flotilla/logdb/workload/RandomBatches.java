package io.flotilla.logdb.workload;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.HardState;
import io.flotilla.model.LogStart;
import io.flotilla.model.LogWrite;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.TermRuns;
import io.flotilla.spi.WriteBatch;
import io.flotilla.testkit.Logs;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Random batches of some replicas, one after another, that a log store must take: appends, overwrites, compactions, new
 * beginnings, removals, votes, small records.
 */
public final class RandomBatches {
    /** Several of a group, as a host has them for a while when one is replaced. */
    private static final int REPLICAS_OF_A_GROUP = 2;

    private static final int REPLICAS = 5;

    private final Random random;
    private final List<Replica> replicas = new ArrayList<>();

    /** A replica, and the state that its next write must be consistent with. */
    static final class Replica {
        private final ReplicaKey key;
        private TermRuns terms = new TermRuns(0, 0);
        private long writeId;
        private long term = 1;

        private Replica(ReplicaKey key) {
            this.key = key;
        }

        ReplicaKey key() {
            return key;
        }

        long firstIndex() {
            return terms.firstIndex();
        }

        long lastIndex() {
            return terms.lastIndex();
        }

        /** Of the write that was saved last. */
        long writeId() {
            return writeId;
        }

        /** Its entries have no later one. */
        long term() {
            return term;
        }
    }

    public RandomBatches(Random random) {
        this.random = random;
        for (int i = 0; i < REPLICAS; i++) {
            replicas.add(new Replica(new ReplicaKey(i / REPLICAS_OF_A_GROUP, i + 1)));
        }
    }

    List<Replica> replicas() {
        return replicas;
    }

    /** One batch, or two that are saved as one. */
    public WriteBatch next() {
        WriteBatch batch = single();
        if (random.nextInt(8) == 0) {
            batch.addAll(single());
        }
        return batch;
    }

    private WriteBatch single() {
        WriteBatch batch = new WriteBatch();
        if (random.nextInt(15) == 0) {
            Replica replica = any();
            batch.removals().add(replica.key);
            replica.terms = new TermRuns(0, 0);
            replica.writeId = 0;
            replica.term++;
        }
        if (random.nextInt(5) == 0) {
            byte[] value = random.nextInt(3) == 0 ? null : new byte[random.nextInt(9)];
            batch.records().add(new WriteBatch.RecordWrite("r" + random.nextInt(4), value));
        }
        int writes = random.nextInt(5);
        for (int i = 0; i < writes; i++) {
            batch.writes().add(write(any()));
        }
        return batch;
    }

    private Replica any() {
        return replicas.get(random.nextInt(REPLICAS));
    }

    private LogWrite write(Replica replica) {
        LogStart start = random.nextInt(12) == 0 ? beginAnew(replica) : null;
        List<EntryBlock> blocks = new ArrayList<>();
        if (random.nextInt(4) != 0) {
            long next = replica.terms.lastIndex() + 1;
            if (random.nextInt(4) == 0) {
                long room = next - replica.terms.firstIndex();
                next = replica.terms.firstIndex() + (room > 0 ? random.nextInt((int) Math.min(room, 50)) : 0);
                replica.term++;
            }
            int count = 1 + random.nextInt(3);
            for (int i = 0; i < count; i++) {
                EntryBlock block = block(replica, next);
                blocks.add(block);
                replica.terms.append(block.firstIndex(), block.lastIndex(), block.term());
                next = block.lastIndex() + 1;
            }
        }
        long compactTo = 0;
        if (random.nextInt(4) == 0) {
            long length = replica.terms.lastIndex() - replica.terms.firstIndex() + 2;
            compactTo = replica.terms.firstIndex() - 1 + random.nextInt((int) length);
            replica.terms.compactTo(compactTo);
        }
        HardState state = random.nextInt(6) == 0 ? new HardState(replica.term, random.nextInt(3), 0) : null;
        replica.writeId += 1 + random.nextInt(replica.writeId == 0 ? 4 : 2);
        long commit = replica.terms.firstIndex() - 1;
        return new LogWrite(
                replica.key, Logs.uid(replica.key), replica.writeId, state, commit, blocks, compactTo, start);
    }

    /** Somewhere before, in or behind the log. */
    private LogStart beginAnew(Replica replica) {
        long from = Math.max(1, replica.terms.firstIndex() - 9);
        long index = from + random.nextInt((int) (replica.terms.lastIndex() - from + 20));
        LogStart start = new LogStart(index, replica.term);
        replica.terms = new TermRuns(start.index(), start.term());
        return start;
    }

    private EntryBlock block(Replica replica, long first) {
        if (random.nextInt(60) == 0) {
            return Logs.large(replica.key, first, replica.term, random.nextInt(600_000));
        }
        if (random.nextInt(6) == 0) {
            return Logs.large(replica.key, first, replica.term, random.nextInt(6_000));
        }
        String salt = "s" + random.nextInt(1000);
        return Logs.block(replica.key, first, first + 1 + random.nextInt(6), replica.term, salt);
    }
}
