package io.flotilla.shards.partition;

import io.flotilla.shards.Partition;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.SortKey;
import io.flotilla.shards.format.Names;
import io.flotilla.shards.format.Origin;
import io.flotilla.shards.format.RowKeys;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The {@link Partition} of one command or timer. */
public final class PartitionChanges extends PartitionView.Writable implements Partition {
    /**
     * The exception of a call that was then given to {@link PartitionMachine#compensate}.
     *
     * @param writtenBytes {@link MeasuredWrites#bytes} at that moment
     */
    record Rejection(Exception failure, long writtenBytes) {}

    private final Scope scope;
    private final long hash;
    private final byte[] key;
    private final PartitionMachine application;
    private final byte @Nullable [] sender;
    private boolean mustWait;
    private boolean isTimer;
    private @Nullable Rejection rejection;

    /** @param sender null unless the call applies a message */
    public PartitionChanges(
            PartitionMachine application, Scope scope, long hash, byte[] key, byte @Nullable [] sender) {
        super(scope.store, RowKeys.prefix(hash, key));
        this.scope = scope;
        this.hash = hash;
        this.key = key;
        this.application = application;
        this.sender = sender;
    }

    /**
     * Whether the call must be undone and repeated, even if it has caught the exception: it has tried something that
     * the group has not enabled, or has asked for the date before the leader has committed its clock.
     */
    public boolean mustWait() {
        return mustWait;
    }

    void onRejection(Exception failure) {
        rejection = new Rejection(failure, scope.store.bytes());
    }

    @Nullable
    Rejection rejection() {
        return rejection;
    }

    public void onTimer() {
        isTimer = true;
    }

    /** Below format 4, a call must do what it does in release 0.9. */
    @Override
    HeapEstimate newEstimate(KeyTooLarge.Call call) {
        if (!scope.state.isFormat4()) {
            return new HeapEstimate(Long.MAX_VALUE);
        } else if (isTimer && scope.hidden.totals().postponed.isWaiting(key(), call, scope.entry.timeMs())) {
            throw new KeyTooLarge(call, "an earlier timer has found the key too large for " + call.method);
        }
        return new HeapEstimate(scope.replica.heapBytesPerCall());
    }

    @Override
    public void clear() {
        HeapEstimate heap = newEstimate(KeyTooLarge.Call.CLEAR);
        Counts counts = count(heap);
        if (!heap.fits()) {
            throw new KeyTooLarge(
                    KeyTooLarge.Call.CLEAR,
                    "the key has over " + (counts.timers + counts.terms + counts.rows)
                            + " rows, timers and index terms, which is too many to clear in one call;"
                            + " call clearSome() from further commands or timers until it returns true");
        }
        delete(counts);
        onEmpty();
    }

    private void onEmpty() {
        if (scope.state.isFormat4()) {
            scope.hidden.totals().postponed.forget(key());
        }
    }

    @Override
    public boolean clearSome() {
        HeapEstimate heap =
                new HeapEstimate(Math.min(MeasuredWrites.BYTES_PER_ENTRY, scope.replica.heapBytesPerCall()));
        Counts counts = count(heap);
        // A row with a huge name must not stop the progress.
        delete(heap.fits() || !counts.equals(new Counts(0, 0, 0)) ? counts : new Counts(1, 1, 1));
        if (heap.fits()) {
            onEmpty();
        }
        return heap.fits();
    }

    private record Counts(int timers, int terms, int rows) {}

    private Counts count(HeapEstimate heap) {
        return new Counts(
                countHidden(HiddenKeys.TIMER, heap),
                countHidden(HiddenKeys.TERM, heap),
                heap.add(scope.store, stored(new byte[0]), end(null), 1));
    }

    private void delete(Counts counts) {
        deleteRange(new byte[0], null, counts.rows);
        firstHidden(HiddenKeys.TIMER, counts.timers).forEach(row -> scope.hidden.remove(row.key(), row.value()));
        firstHidden(HiddenKeys.TERM, counts.terms).forEach(row -> scope.hidden.remove(row.key(), row.value()));
    }

    @Override
    public long revision() {
        return scope.revision();
    }

    @Override
    public int applicationVersion() {
        return scope.entry.applicationVersion();
    }

    @Override
    public void setTimer(String name, Duration delay) {
        setTimer(name, delay, new byte[0]);
    }

    /** @param message only a group that records its calls stores it */
    void setTimer(String name, Duration delay, byte[] message) {
        byte[] row = named(HiddenKeys.TIMER, "the name of a timer", name);
        // At least 1 ms, so that a timer which sets itself again waits for another entry.
        long delayMs = Math.max(1, CallLimits.delayMs(delay) + scope.replica.roundingMs());
        byte[] value = scope.state.recordsCalls ? new StoredTimer(0, 0, 0, message, "").encode() : new byte[Long.BYTES];
        HiddenKeys.setDeadline(value, scope.entry.timeMs() + delayMs);
        scope.hidden.removeTimer(row);
        scope.hidden.add(row, value);
    }

    @Override
    public boolean cancelTimer(String name) {
        return scope.hidden.removeTimer(named(HiddenKeys.TIMER, "the name of a timer", name));
    }

    @Override
    public Instant now() {
        requireFormat3("dates");
        Instant now = scope.now();
        if (now == null) {
            throw undo("the group's leader has not committed its clock yet");
        }
        return now;
    }

    @Override
    public void index(String term) {
        putTerm(named(HiddenKeys.TERM, "an index term", term), new byte[0]);
    }

    @Override
    public void index(String term, SortKey sortKey) {
        requireFormat3("sort keys");
        if (sortKey == null) {
            throw new OutsideLimits("a sort key must not be null");
        }
        putTerm(named(HiddenKeys.TERM, "an index term", term), sortKey.bytes());
    }

    private void putTerm(byte[] row, byte[] sortKey) {
        byte[] old = scope.store.get(row);
        if (!Arrays.equals(old, sortKey)) {
            if (old != null) {
                scope.hidden.remove(row, old);
            }
            scope.hidden.add(row, sortKey);
        }
    }

    @Override
    public boolean unindex(String term) {
        return scope.hidden.remove(named(HiddenKeys.TERM, "an index term", term));
    }

    @Override
    public void emit(byte[] event) {
        requireFeatures();
        CallLimits.checkEvent(event);
        Origin id = scope.nextOrigin();
        scope.hidden.add(
                HiddenKeys.row(hash, key, HiddenKeys.EVENT, HiddenKeys.arrival(id.index(), id.ordinal())),
                EventTable.value(id, scope.state.history, revision(), event));
    }

    @Override
    public void send(byte[] to, byte[] message, int applicationVersion) {
        requireFormat3("messages");
        CallLimits.checkMessage(to, message);
        if (applicationVersion < 0 || applicationVersion > applicationVersion()) {
            throw new OutsideLimits(
                    "a message needs application version " + applicationVersion + ", but its sender's group requires "
                            + applicationVersion() + "; send it only from that version on");
        }
        try {
            application.checkMessage(ByteBuffer.wrap(message).asReadOnlyBuffer(), applicationVersion);
        } catch (Exception e) {
            // The exception's own text could differ between replicas.
            throw new OutsideLimits("the receiver could not decode the message, because of "
                    + e.getClass().getName() + "; check the codec");
        }
        Origin id = scope.nextOrigin();
        scope.hidden.add(
                HiddenKeys.row(hash, key, HiddenKeys.MESSAGE, HiddenKeys.arrival(id.index(), id.ordinal())),
                StoredMessage.pending(id, to, applicationVersion, message).encode());
    }

    @Override
    public byte @Nullable [] sender() {
        return sender == null ? null : sender.clone();
    }

    private byte[] named(byte kind, String what, String name) {
        requireFeatures();
        if (name == null && scope.state.isFormat3()) {
            throw new OutsideLimits(what + " must not be null");
        }
        return HiddenKeys.row(hash, key, kind, Names.encode(what, name, OutsideLimits::new));
    }

    private void requireFeatures() {
        if (!scope.state.hasFeatures()) {
            throw undo("this group has not enabled timers, events and index terms");
        }
    }

    private void requireFormat3(String feature) {
        if (!scope.state.isFormat3()) {
            throw undo("this group has not enabled " + feature);
        }
    }

    private MustWait undo(String reason) {
        mustWait = true;
        return new MustWait(reason);
    }
}
