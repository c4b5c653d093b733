package io.flotilla.example.jobs;

import io.flotilla.Codec;
import io.flotilla.GroupCodec;
import io.flotilla.TypedStateMachine;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.TimedStateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/** The replicated queue of one tenant. Every query returns the number of jobs. */
final class JobQueue extends TypedStateMachine<JobQueue.Change, String, JobQueue.Reply> implements TimedStateMachine {
    static final int ENQUEUE = 0;
    static final int CLAIM = 1;
    static final int COMPLETE = 2;
    static final Job NO_JOB = new Job(0, 0, "");

    /** @param argument the visibility timeout of a claim in milliseconds, or the id of a completed job */
    record Change(int kind, long argument, String payload) {}

    /** @param number for a claim, the milliseconds until a hidden job returns; for a query, the number of jobs */
    record Reply(Job job, long number) {}

    static final GroupCodec<Change, String, Reply> CODEC = new GroupCodec<>(
            Codec.of(
                    (change, out) -> {
                        out.writeByte(change.kind);
                        out.writeLong(change.argument);
                        out.writeUTF(change.payload);
                    },
                    in -> new Change(in.readByte(), in.readLong(), in.readUTF())),
            Codec.of((query, out) -> {}, in -> ""),
            Codec.of(
                    (reply, out) -> {
                        reply.job.write(out);
                        out.writeLong(reply.number);
                    },
                    in -> new Reply(Job.read(in), in.readLong())));

    /** @param deadlineMs the group time at which a claimed job becomes visible again; 0 if it is visible */
    private record Item(Job job, long deadlineMs) {}

    private final Map<Long, Item> items = new TreeMap<>();
    private final TreeSet<Item> visible = new TreeSet<>(Comparator.comparingLong(item -> item.job.id()));
    private final TreeSet<Item> hidden =
            new TreeSet<>(Comparator.comparingLong(Item::deadlineMs).thenComparingLong(item -> item.job.id()));
    private long nowMs;

    JobQueue() {
        super(CODEC);
    }

    @Override
    protected Reply apply(Change change, long index) {
        nowMs = appliedEntry().timeMs();
        Job job = NO_JOB;
        if (change.kind == ENQUEUE) {
            put(new Job(index, 0, change.payload), 0);
        } else if (change.kind == COMPLETE) {
            remove(change.argument);
        } else if (!visible.isEmpty()) {
            Job oldest = visible.first().job;
            job = new Job(oldest.id(), oldest.deliveries() + 1, oldest.payload());
            put(job, nowMs + change.argument);
        }
        return new Reply(job, nextDeadlineMs() - nowMs);
    }

    @Override
    public void onTimer(Command timer) {
        nowMs = timer.timeMs();
        for (int i = 0; i < 1_000 && nextDeadlineMs() <= nowMs; i++) {
            put(hidden.first().job, 0);
        }
    }

    private void put(Job job, long deadlineMs) {
        remove(job.id());
        Item item = new Item(job, deadlineMs);
        items.put(job.id(), item);
        (deadlineMs == 0 ? visible : hidden).add(item);
    }

    private void remove(long id) {
        Item item = items.remove(id);
        if (item != null) {
            (item.deadlineMs == 0 ? visible : hidden).remove(item);
        }
    }

    @Override
    public long lastTimeMs() {
        return nowMs;
    }

    @Override
    public long nextDeadlineMs() {
        return hidden.isEmpty() ? NO_DEADLINE : hidden.first().deadlineMs;
    }

    @Override
    protected Reply query(String query) {
        return new Reply(NO_JOB, items.size());
    }

    @Override
    public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
        var data = new DataOutputStream(out);
        data.writeLong(nowMs);
        data.writeInt(items.size());
        for (Item item : items.values()) {
            item.job.write(data);
            data.writeLong(item.deadlineMs);
        }
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
        var data = new DataInputStream(in);
        List.copyOf(items.keySet()).forEach(this::remove);
        nowMs = data.readLong();
        for (int left = data.readInt(); left > 0; left--) {
            put(Job.read(data), data.readLong());
        }
    }
}
