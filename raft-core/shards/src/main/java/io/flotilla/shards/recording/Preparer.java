package io.flotilla.shards.recording;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.format.Delivery;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Recording;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.Settlement;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.partition.CallWatch;
import io.flotilla.shards.partition.HiddenKeys;
import io.flotilla.shards.partition.HiddenTotals;
import io.flotilla.shards.partition.Inbox;
import io.flotilla.shards.partition.Outbox;
import io.flotilla.shards.partition.RecordedTimers;
import io.flotilla.shards.partition.RequestIds;
import io.flotilla.shards.partition.StoredMessage;
import io.flotilla.statemachine.managed.Preparation;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Prepares the commands of one group while its replica leads: runs the application for each command, message, returned
 * message and timer, and puts the recordings in their place. It leaves out the calls that applying would not reach, so
 * that they do not invalidate the {@link Overlay}. Only the apply task uses it.
 */
public final class Preparer {
    /** The most timers of one entry. */
    public static final int MAX_TIMERS = 256;

    private static final byte[] NOTHING = {};

    private final long group;
    private final LeaderMachine application;
    private final CallWatch watch;
    private final CallRunner runner;
    private final LongSupplier wallClockMs;
    private final Overlay overlay = new Overlay();
    private final SlowFailures slowFailures;
    private long term;
    private long lastTicket;

    public Preparer(
            long group, LeaderMachine application, CallWatch watch, RunningCall running, LongSupplier wallClockMs) {
        this.group = group;
        this.application = application;
        this.watch = watch;
        this.runner = new CallRunner(group, watch, running);
        this.wallClockMs = wallClockMs;
        this.slowFailures = new SlowFailures(watch::nowMs);
    }

    /** Throws only if the storage has failed. */
    public void prepare(Preparation batch, ReadView store, ShardState state) {
        if (batch.term() != term) {
            term = batch.term();
            overlay.clear();
        }
        overlay.dropBefore(batch.oldestTicket());
        boolean serves = state.recordsCalls && state.reconciledRepairs == Envelope.repairsOf(term);
        while (batch.next()) {
            try {
                Wire.Reader in = new Wire.Reader(batch.command());
                Opcode opcode = Opcode.of(in.unsignedByte());
                if (opcode == Opcode.RECORDED) { // only this class may write one
                    batch.replace(Opcode.RECORDED.toBytes(), ++lastTicket, 0);
                } else if (serves && opcode != null) {
                    new Work(batch, store, state).prepare(opcode, in);
                }
            } catch (Wire.Malformed e) {
                // applying the command gives its caller this error
            }
        }
    }

    /** A recording in an entry of this term has taken effect. */
    public void onReplayed(long entryTerm, Recording recording) {
        if (entryTerm == term) {
            overlay.onReplayed(recording.ticket());
        }
    }

    public void stop() {
        overlay.clear();
    }

    /** The preparation of one command. */
    private final class Work {
        private final Preparation batch;
        private final ReadView store;
        private final ShardState state;
        private final long firstTicket = ++lastTicket;

        Work(Preparation batch, ReadView store, ShardState state) {
            this.batch = batch;
            this.store = store;
            this.state = state;
        }

        void prepare(Opcode opcode, Wire.Reader in) {
            if (opcode == Opcode.USER || opcode == Opcode.EXTENDED) {
                command(Envelope.readHeader(opcode, in), in.rest());
            } else if (opcode == Opcode.DELIVER) {
                delivery(Delivery.read(in));
            } else if (opcode == Opcode.SETTLE && !state.isHeld()) {
                settlements(Settlement.readAll(in));
            } else if (opcode == Opcode.FIRE) {
                timers((int) Math.min(MAX_TIMERS, in.number(1, Integer.MAX_VALUE)));
            }
        }

        private void command(Envelope.Header header, byte[] payload) {
            long hash = RowKeys.hash(header.key());
            if (header.repairs() != (byte) state.reconciledRepairs || !state.owns(hash)) {
                return;
            }
            byte[] idRow = header.requestId().length == 0 ? null : RequestIds.rowOf(header, hash);
            boolean isRepetition = idRow != null && isUsed(header.key(), idRow);
            EntryDraft draft = newDraft(batch.command().remaining() - payload.length + 1L);
            Recorder partition = newRecorder(header.key(), hash);
            byte[] digest = idRow == null ? NOTHING : RequestIds.digestOf(application.canonicalForm(payload));
            byte[] result = isRepetition
                    ? NOTHING
                    : runner.run(CallWatch.Kind.COMMAND, partition, () -> application.call(payload, partition));
            draft.add(partition, partition.finish(digest, result), Envelope.isFinal(result) ? idRow : null);
            byte[] envelope = new byte[batch.command().remaining() - payload.length];
            batch.command().get(envelope);
            draft.replace(batch, envelope, firstTicket, watch.nowMs());
        }

        private void delivery(Delivery attempt) {
            if (attempt.items().stream().allMatch(item -> item.kind() == Delivery.Kind.RELEASE)
                    || !Inbox.mayTake(attempt, group, state.reconciledRepairs, HiddenTotals.read(store))) {
                return;
            }
            byte[] stripped = attempt.withoutPayloads().encode();
            EntryDraft draft = newDraft((long) stripped.length + attempt.items().size());
            Set<ByteBuffer> waitingPairs = new HashSet<>();
            for (Delivery.Item item : attempt.items()) {
                long hash = item.kind() == Delivery.Kind.MESSAGE ? RowKeys.hash(item.to()) : -1;
                byte[] receipt = hash < 0 || !state.owns(hash) ? null : Inbox.receiptOf(item, hash);
                if (receipt == null
                        || !draft.hasRoom(watch.nowMs())
                        || isUsed(item.to(), receipt)
                        || (!waitingPairs.isEmpty() && waitingPairs.contains(Inbox.pairOf(item)))) {
                    draft.skip();
                    continue;
                }
                Recorder partition = newRecorder(item.to(), hash);
                if (!record(draft, CallWatch.Kind.MESSAGE, partition, receipt, () -> {
                    application.receive(item.payload(), partition);
                    return NOTHING;
                })) {
                    waitingPairs.add(Inbox.pairOf(item));
                }
            }
            draft.replace(batch, stripped, firstTicket, watch.nowMs());
        }

        private void settlements(List<Settlement> all) {
            if (all.stream().allMatch(each -> each.refusal().isEmpty())) {
                return;
            }
            byte[] command = Settlement.encode(all);
            EntryDraft draft = newDraft((long) command.length + all.size());
            for (Settlement each : all) {
                byte[] row = each.row();
                byte[] value = each.refusal().isEmpty() || each.released() || !draft.hasRoom(watch.nowMs())
                        ? null
                        : Outbox.valueOf(each, store, state);
                if (value == null || overlay.concerns(HiddenKeys.routingKey(row), row)) {
                    draft.skip();
                    continue;
                }
                StoredMessage message = StoredMessage.decode(value);
                Recorder partition = newRecorder(HiddenKeys.routingKey(row), RowKeys.hashOf(row));
                record(draft, CallWatch.Kind.MESSAGE, partition, row, () -> {
                    application.takeBack(
                            message.payload(), message.to(), Envelope.rejectionOf(each.refusal()), partition);
                    return NOTHING;
                });
            }
            draft.replace(batch, command, firstTicket, watch.nowMs());
        }

        private void timers(int limit) {
            DueTimers due = new DueTimers(store, overlay, batch.timeMs(), limit);
            EntryDraft draft = newDraft(DueTimers.maxCommandBytes(limit));
            for (DueTimers.Step step = due.next(); step != null && draft.hasRoom(watch.nowMs()); step = due.next()) {
                RecordedTimers.Due timer = step.timer();
                due.list(timer);
                if (!step.runs()) {
                    draft.skip();
                    continue;
                }
                Recorder partition = newRecorder(timer.key(), RowKeys.hashOf(timer.row()));
                if (!record(draft, CallWatch.Kind.TIMER, partition, timer.row(), () -> {
                    application.fire(timer.message(), partition);
                    return NOTHING;
                })) {
                    due.onFailed(timer);
                }
            }
            draft.replace(batch, due.command(), firstTicket, watch.nowMs());
        }

        /** Returns whether the entry has the call, with a final result. */
        private boolean record(
                EntryDraft draft, CallWatch.Kind kind, Recorder partition, byte[] hiddenRow, CallRunner.Call call) {
            byte[] result = kind == CallWatch.Kind.MESSAGE
                    ? slowFailures.resultOf(hiddenRow, () -> runner.run(kind, partition, call))
                    : runner.run(kind, partition, call);
            boolean isFinal = Envelope.isFinal(result);
            return draft.add(partition, partition.finish(NOTHING, result), isFinal ? hiddenRow : null) && isFinal;
        }

        /** Whether a request id or a receipt is stored or pending. */
        private boolean isUsed(byte[] key, byte[] hiddenRow) {
            return overlay.concerns(key, hiddenRow) || store.get(hiddenRow) != null;
        }

        private EntryDraft newDraft(long otherBytes) {
            return new EntryDraft(overlay, otherBytes, watch.nowMs());
        }

        private Recorder newRecorder(byte[] key, long hash) {
            return new Recorder(store, overlay.of(key), key, hash, ++lastTicket, wallClockMs.getAsLong());
        }
    }
}
