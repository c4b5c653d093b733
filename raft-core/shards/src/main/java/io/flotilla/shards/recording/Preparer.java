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
import io.flotilla.shards.mailbox.Inbox;
import io.flotilla.shards.mailbox.Outbox;
import io.flotilla.shards.mailbox.ReleaseLog;
import io.flotilla.shards.partition.CallWatch;
import io.flotilla.shards.partition.HiddenKeys;
import io.flotilla.shards.partition.HiddenTotals;
import io.flotilla.shards.partition.RequestIds;
import io.flotilla.shards.partition.StoredMessage;
import io.flotilla.shards.recording.FinishedCalls.Input;
import io.flotilla.shards.timers.RecordedTimers;
import io.flotilla.statemachine.managed.Preparation;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Prepares the commands of one group while its replica leads: runs the application for each command, message, returned
 * message and timer, and puts the recordings in their place. It leaves out the calls that applying would not reach, so
 * that they do not invalidate the {@link Overlay}. Only the apply task uses it.
 *
 * <p>If a handler is slow, {@link SlowCalls} ends the batch in the task's place. The entry then has no recording for
 * that call, so the call waits and is prepared again, until {@link FinishedCalls} has its result.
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
    private final SlowCalls slowCalls;
    private final FinishedCalls finished;
    private final TimerOrder timerOrder;
    private final RefusedCommands refused;
    private final KeyTurns turns;
    private final Runnable onSlowTimer;
    private long term;
    private long lastTicket;
    /** Up to where the last entry of this term that shortens the {@link ReleaseLog} does so. It may be pending. */
    private long forgottenFence;

    /** @param onSlowTimer is called when a slow timer has ended an entry, so that further timers may be due */
    public Preparer(
            long group,
            LeaderMachine application,
            CallWatch watch,
            HandlerHost host,
            Runnable onSlowTimer,
            LongSupplier wallClockMs) {
        this.group = group;
        this.application = application;
        this.watch = watch;
        this.slowCalls = host.slowCalls();
        this.refused = new RefusedCommands(watch::nowMs);
        this.turns = new KeyTurns(watch::nowMs);
        this.finished = new FinishedCalls(slowCalls, watch::nowMs, turns, refused);
        this.timerOrder = new TimerOrder(slowCalls, finished);
        this.onSlowTimer = onSlowTimer;
        this.runner = new CallRunner(group, watch, host, finished);
        this.wallClockMs = wallClockMs;
        this.slowFailures = new SlowFailures(watch::nowMs);
    }

    /** Throws only if the storage has failed. */
    public void prepare(Preparation batch, ReadView store, ShardState state) {
        if (batch.term() != term) {
            term = batch.term();
            forgottenFence = 0;
            refused.clear();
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
            // An expression, so that the compiler demands a case for each new opcode.
            Runnable work = switch (opcode) {
                case USER, EXTENDED -> () -> command(Envelope.readHeader(opcode, in), in.rest());
                case DELIVER -> () -> delivery(Delivery.read(in));
                case SETTLE -> state.isHeld() ? this::leaveAsProposed : () -> settlements(Settlement.readAll(in));
                case FORGET_RELEASES -> () -> forgottenFence = in.number();
                case FIRE -> () -> timers((int) Math.min(MAX_TIMERS, in.number(1, Integer.MAX_VALUE)));
                // These commands run no application code.
                case DELIVERED,
                        EXPECT,
                        BEGIN,
                        CANCEL,
                        GIVE,
                        TAKE,
                        DROP,
                        RETIRE,
                        FENCE,
                        RESOLVE,
                        ENABLE,
                        UPGRADE,
                        HOLD,
                        ACKNOWLEDGE,
                        SET_CLOCK,
                        RAISE_FORMAT,
                        MARK_SIZE,
                        RECORD_CALLS,
                        HANDLED,
                        SKIP,
                        RENEW -> this::leaveAsProposed;
                // A caller may not propose these to a group with keys.
                case LIST,
                        STATE,
                        REPORT,
                        PAGE,
                        FIND,
                        EVENTS,
                        TOTALS,
                        RECEIVER,
                        KEY,
                        BACKLOG,
                        SEARCH,
                        RECORDED,
                        RESIZE,
                        ACCEPT_LOSS,
                        REPLACE,
                        RECONCILE,
                        SURVIVORS -> this::leaveAsProposed;
            };
            work.run();
        }

        private void leaveAsProposed() {}

        private void command(Envelope.Header header, byte[] payload) {
            long hash = RowKeys.hash(header.key());
            if (header.repairs() != (byte) state.reconciledRepairs || !state.owns(hash)) {
                return;
            }
            byte[] idRow = header.requestId().length == 0 ? null : RequestIds.rowOf(header, hash);
            boolean isRepetition = idRow != null && isUsed(header.key(), idRow);
            byte[] envelope = new byte[batch.command().remaining() - payload.length];
            batch.command().get(envelope);
            Draft draft = new Draft(envelope.length + 1L, () -> envelope);
            byte[] digest = idRow == null ? NOTHING : RequestIds.digestOf(application.canonicalForm(payload));
            Recorder partition = newRecorder(header.key(), hash);
            Preparation.Position position = batch.position();
            if (!refused.tryTake(position, header.key(), payload)) {
                draft.entry.skip();
            } else if (isRepetition) {
                draft.entry.add(partition, partition.finish(digest, NOTHING), null);
            } else {
                long session = position == null ? 0 : position.session();
                Input input = new Input(term, CallWatch.Kind.COMMAND, header.key(), idRow, payload, session, null);
                draft.record(input, partition, digest, own -> application.call(payload, own));
            }
            draft.end();
        }

        private void delivery(Delivery attempt) {
            if (attempt.items().stream().allMatch(item -> item.kind() == Delivery.Kind.RELEASE) || !mayTake(attempt)) {
                return;
            }
            byte[] stripped = attempt.withoutPayloads().encode();
            Draft draft = new Draft((long) stripped.length + attempt.items().size(), () -> stripped);
            Set<ByteBuffer> waitingPairs = new HashSet<>();
            Set<ByteBuffer> unconfirmedPairs = new HashSet<>();
            for (Delivery.Item item : attempt.items()) {
                long hash = item.kind() == Delivery.Kind.MESSAGE ? RowKeys.hash(item.to()) : -1;
                byte[] receipt = hash < 0 || !state.owns(hash) ? null : Inbox.receiptOf(item, hash);
                if (receipt == null
                        || !draft.hasRoom()
                        || isUsed(item.to(), receipt)
                        || (!waitingPairs.isEmpty() && waitingPairs.contains(Inbox.pairOf(item)))) {
                    if (item.kind() != Delivery.Kind.RELEASE && (receipt == null || store.get(receipt) == null)) {
                        unconfirmedPairs.add(Inbox.pairOf(item));
                    }
                    draft.entry.skip();
                    continue;
                }
                Recorder partition = newRecorder(item.to(), hash);
                // Alone, a message keeps the order of its pair only if the earlier ones are stored.
                Delivery alone = unconfirmedPairs.add(Inbox.pairOf(item))
                        ? new Delivery(attempt.group(), attempt.repairs(), attempt.fence(), List.of(item))
                        : null;
                Input input = new Input(term, CallWatch.Kind.MESSAGE, item.to(), receipt, item.payload(), 0, alone);
                if (!draft.record(input, partition, NOTHING, own -> {
                    application.receive(item.payload(), own);
                    return NOTHING;
                })) {
                    waitingPairs.add(Inbox.pairOf(item));
                }
            }
            draft.end();
        }

        private boolean mayTake(Delivery attempt) {
            HiddenTotals totals = HiddenTotals.read(store);
            return Inbox.mayTake(attempt, group, state.reconciledRepairs, totals)
                    && attempt.fence() >= ReleaseLog.startInFormat4(store, totals.fence)
                    && attempt.fence() >= Math.min(forgottenFence, totals.fence);
        }

        private void settlements(List<Settlement> all) {
            if (all.stream().allMatch(each -> each.refusal().isEmpty())) {
                return;
            }
            byte[] command = Settlement.encode(all);
            Draft draft = new Draft((long) command.length + all.size(), () -> command);
            for (Settlement each : all) {
                byte[] row = each.row();
                byte[] value = each.refusal().isEmpty() || each.released() || !draft.hasRoom()
                        ? null
                        : Outbox.valueOf(each, store, state);
                if (value == null || overlay.concerns(HiddenKeys.routingKey(row), row)) {
                    draft.entry.skip();
                    continue;
                }
                StoredMessage message = StoredMessage.decode(value);
                Recorder partition = newRecorder(HiddenKeys.routingKey(row), RowKeys.hashOf(row));
                Input input = new Input(term, CallWatch.Kind.MESSAGE, partition.key(), row, value);
                draft.record(input, partition, NOTHING, own -> {
                    application.takeBack(message.payload(), message.to(), Envelope.rejectionOf(each.refusal()), own);
                    return NOTHING;
                });
            }
            draft.end();
        }

        private void timers(int limit) {
            long nowMs = batch.timeMs();
            // One decision for each key, so that none of its timers passes an earlier one.
            Map<ByteBuffer, Boolean> waits = new HashMap<>();
            List<RecordedTimers.Due> found = RecordedTimers.due(
                    store, nowMs, limit, key -> waits.computeIfAbsent(ByteBuffer.wrap(key), any -> timersWait(key)));
            DueTimers due = new DueTimers(store, overlay, nowMs, limit, timerOrder.arrange(found, term));
            Draft draft = new Draft(DueTimers.maxCommandBytes(limit), due::command);
            for (DueTimers.Step step = due.next(); step != null && draft.hasRoom(); step = due.next()) {
                RecordedTimers.Due timer = step.timer();
                if (waits.getOrDefault(ByteBuffer.wrap(timer.key()), false)) {
                    continue;
                }
                due.list(timer);
                if (!step.runs()) {
                    draft.entry.skip();
                    continue;
                }
                Recorder partition = newRecorder(timer.key(), RowKeys.hashOf(timer.row()));
                Input input = new Input(term, CallWatch.Kind.TIMER, timer.key(), timer.row(), timer.message());
                if (!draft.record(input, partition, NOTHING, own -> {
                    application.fire(timer.message(), own);
                    return NOTHING;
                })) {
                    due.onFailed(timer);
                } else if (turns.yields(timer.key())) {
                    waits.put(ByteBuffer.wrap(timer.key()), true);
                }
            }
            timerOrder.onEntry(false);
            draft.end();
        }

        private boolean timersWait(byte[] key) {
            boolean isRunning = slowCalls.turnOf(key, false) instanceof SlowCalls.Turn.Waits;
            FinishedCalls.Finished result = finished.holds(key, term) ? finished.of(key, term) : null;
            return result == null
                    ? isRunning || turns.yields(key)
                    : result.input().kind() != CallWatch.Kind.TIMER;
        }

        /** Whether a request id or a receipt is stored or pending. */
        private boolean isUsed(byte[] key, byte[] hiddenRow) {
            return overlay.concerns(key, hiddenRow) || store.get(hiddenRow) != null;
        }

        private Recorder newRecorder(byte[] key, long hash) {
            return new Recorder(store, overlay.of(key), key, hash, ++lastTicket, wallClockMs.getAsLong());
        }

        /** The entry that replaces the command. Items that it lacks at its end have no recording, and so wait. */
        private final class Draft {
            final EntryDraft entry;
            private final Supplier<byte[]> command;

            Draft(long otherBytes, Supplier<byte[]> command) {
                this.entry = new EntryDraft(overlay, otherBytes, watch.nowMs());
                this.command = command;
            }

            boolean hasRoom() {
                return entry.hasRoom(watch.nowMs());
            }

            /** Adds one item. Returns whether the entry has the call, with a final result. */
            boolean record(Input input, Recorder partition, byte[] digest, CallRunner.Call call) {
                // In this order, because a call stores its result before it frees its key.
                SlowCalls.Turn turn = slowCalls.turnOf(input.key(), false);
                FinishedCalls.Finished earlier = finished.of(input.key(), term);
                if (earlier != null && earlier.input().isSame(input)) {
                    finished.remove(earlier);
                    earlier.partition().takePlaceOf(partition);
                    if (input.kind() != CallWatch.Kind.COMMAND) {
                        turns.yieldToCommands(input.key(), refused.awaitedForMs(input.key()));
                    }
                    return add(input, earlier.partition(), digest, earlier.result());
                } else if (finished.holds(input.key(), term)
                        || turn instanceof SlowCalls.Turn.Waits
                        || hasHadTurn(input)) {
                    onRefused(input);
                    entry.skip();
                    return false;
                } else if (turn instanceof SlowCalls.Turn.Fails hung) {
                    return add(input, partition, digest, Envelope.failure(hung.reason()));
                }
                if (earlier != null) {
                    finished.remove(earlier); // this call may change what that one has read, or replace its timer
                }
                long startMs = watch.nowMs();
                Supplier<byte[]> run = () -> runner.run(input, partition, call, () -> endWithout(input, startMs));
                byte[] row = input.kind() == CallWatch.Kind.MESSAGE ? input.hiddenRow() : null;
                byte[] result = row == null ? run.get() : slowFailures.resultOf(row, run);
                turns.onRun(input, batch.position(), watch.nowMs() - startMs);
                return add(input, partition, digest, result);
            }

            private boolean hasHadTurn(Input input) {
                return input.kind() == CallWatch.Kind.COMMAND
                        ? turns.refuses(input.key(), batch.position(), refused.repeatsWithinMs(input.session()))
                        : turns.yields(input.key());
            }

            void end() {
                entry.replace(batch, command.get(), firstTicket, watch.nowMs());
            }

            private boolean add(Input input, Recorder partition, byte[] digest, byte[] result) {
                if (Envelope.isRefusal(result)) { // as behind a slow handler, so that its client repeats it in order
                    onRefused(input);
                    entry.skip();
                    return false;
                }
                boolean isFinal = Envelope.isFinal(result);
                return entry.add(partition, partition.finish(digest, result), isFinal ? input.hiddenRow() : null)
                        && isFinal;
            }

            private void onRefused(Input input) {
                if (input.kind() == CallWatch.Kind.COMMAND) {
                    refused.add(batch.position(), input.key(), input.payload());
                }
            }

            /** Runs on the watchdog's thread, while the task's thread is in the handler. */
            private void endWithout(Input input, long startMs) {
                turns.onRun(input, batch.position(), watch.nowMs() - startMs);
                overlay.freeze(input.key());
                onRefused(input);
                end();
                if (input.kind() == CallWatch.Kind.TIMER) {
                    timerOrder.onEntry(true);
                    onSlowTimer.run();
                }
            }
        }
    }
}
