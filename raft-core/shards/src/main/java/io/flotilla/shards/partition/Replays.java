package io.flotilla.shards.partition;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.shards.PartitionCommand;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.SortKey;
import io.flotilla.shards.format.Delivery;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.RecordedEntry;
import io.flotilla.shards.format.RecordedReads;
import io.flotilla.shards.format.Recording;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.Wire;
import io.flotilla.statemachine.Result;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies the recordings of one entry, and calls no application code.
 *
 * <p><b>Safety.</b> A call sees nothing of the replicated state but the rows of its partition. Its recording takes
 * effect only if those rows are what the call has read, and only after the checks that a command, message or timer gets
 * in any group: ownership, repair count, request id, receipt and deadline. So the entry does what the call could have
 * done at this place in the log. That holds for a failure too. Otherwise the call waits, and is prepared again. Nothing
 * here depends on which leader has made a recording, or on what that leader has assumed.
 */
public final class Replays implements Calls {
    /** What the replay of one recording has done. */
    public sealed interface Outcome {
        /** The call has no recording, or its reads are outdated. Nothing has changed, and it is prepared again. */
        record Waits() implements Outcome {}

        /** @param result in its envelope. Only an answer has changed anything */
        @SuppressWarnings("ArrayRecordComponent") // it is never compared
        record Ended(byte[] result) implements Outcome {}
    }

    /** Stands for the application where {@link PartitionChanges} would let it check a message. */
    private static final PartitionMachine NO_APPLICATION = new PartitionMachine() {
        @Override
        public Result update(PartitionCommand command, WriteView partition) {
            throw new UnsupportedOperationException("a replay runs no command");
        }

        @Override
        public byte[] lookup(byte[] query, ReadView partition) {
            throw new UnsupportedOperationException("a replay runs no query");
        }
    };

    private static final String TOO_LARGE_TO_DELETE = "the id has too many rows, timers and index terms to delete in"
            + " one call; remove some of them in other calls first";

    private final RecordedEntry entry;
    private final CallWatch watch;
    private final ParkedMessages parked;
    private final Consumer<Recording> onReplayed;

    /**
     * No state depends on the last three arguments.
     *
     * @param onReplayed gets each recording that has taken effect as it was made
     */
    public Replays(RecordedEntry entry, CallWatch watch, ParkedMessages parked, Consumer<Recording> onReplayed) {
        this.entry = entry;
        this.watch = watch;
        this.parked = parked;
        this.onReplayed = onReplayed;
    }

    @Override
    public CallWatch watch() {
        return watch;
    }

    @Override
    public @Nullable Result update(Scope scope, Envelope.Header header, long hash, byte[] payload) {
        Recording recording = entry.at(0);
        if (recording == null) {
            return null;
        }
        Supplier<@Nullable Result> command = () ->
                replay(scope, hash, header.key(), 0) instanceof Outcome.Ended ended ? Result.of(ended.result()) : null;
        if (header.requestId().length == 0) {
            return command.get();
        }
        Wire.require(recording.commandDigest().length == HiddenKeys.DIGEST_BYTES, "its digest has a wrong length");
        return RequestIds.once(scope, header, hash, recording.commandDigest(), command);
    }

    @Override
    public Delivery.Verdict receive(Scope scope, long hash, Delivery.Item message, int position) {
        if (!(replay(scope, hash, message.to(), position) instanceof Outcome.Ended ended)) {
            return Delivery.Verdict.WAIT;
        }
        byte[] result = ended.result();
        if (Envelope.isAnswer(result)) {
            return Delivery.Verdict.DONE;
        }
        return new Delivery.Verdict(Envelope.isFinal(result), Envelope.reasonOf(result));
    }

    @Override
    public void giveBack(Scope scope, byte[] row, byte[] value, String reason, int position) {
        if (!(replay(scope, RowKeys.hashOf(row), HiddenKeys.routingKey(row), position)
                instanceof Outcome.Ended ended)) {
            return;
        }
        byte[] result = ended.result();
        if (Envelope.isFinal(result)) {
            boolean awaitsHandler = scope.state.isFormat5() && UnhandledReturns.isLackOfHandler(result);
            scope.hidden.endReturn(row, value, Envelope.isAnswer(result) ? null : reason, awaitsHandler);
        } else {
            parked.park(HiddenKeys.outboxEntry(row, value), Envelope.reasonOf(result));
        }
    }

    /** Applies the recording at a position of the entry. */
    public Outcome replay(Scope scope, long hash, byte[] key, int position) {
        Recording recording = entry.at(position);
        if (recording == null || !recording.hasRun()) {
            return new Outcome.Waits();
        }
        PartitionChanges partition = new PartitionChanges(NO_APPLICATION, scope, hash, key, null);
        scope.hidden.setSavepoint();
        try {
            if (!RecordedReads.match(recording, partition)) {
                return new Outcome.Waits();
            } else if (Envelope.isAnswer(recording.result())) {
                change(new Wire.Reader(recording.changes()), partition);
            }
        } catch (OutsideLimits | Wire.Malformed e) { // every replica throws these alike
            scope.hidden.rollbackToSavepoint();
            return new Outcome.Ended(
                    Envelope.error(e instanceof KeyTooLarge ? TOO_LARGE_TO_DELETE : String.valueOf(e.getMessage())));
        }
        onReplayed.accept(recording);
        return new Outcome.Ended(recording.result());
    }

    private static void change(Wire.Reader in, PartitionChanges partition) {
        while (in.hasMore()) {
            switch (Recording.Change.read(in)) {
                case PUT -> partition.put(in.bytes(), in.bytes());
                case DELETE -> partition.delete(in.bytes());
                case CLEAR -> partition.clear();
                case SET_TIMER -> partition.setTimer(nameIn(in), Duration.ofMillis(in.number()), in.key());
                case CANCEL_TIMER -> partition.cancelTimer(nameIn(in));
                case INDEX -> index(partition, nameIn(in), in.key());
                case UNINDEX -> partition.unindex(nameIn(in));
                case EMIT -> partition.emit(in.bytes());
                case SEND -> partition.send(in.key(), in.bytes(), 0);
            }
        }
    }

    private static void index(PartitionChanges partition, String term, byte[] sortKey) {
        if (sortKey.length == 0) {
            partition.index(term);
        } else {
            partition.index(term, SortKey.of(sortKey));
        }
    }

    private static String nameIn(Wire.Reader in) {
        return new String(in.key(), UTF_8);
    }
}
