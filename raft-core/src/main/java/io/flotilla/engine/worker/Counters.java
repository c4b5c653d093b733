package io.flotilla.engine.worker;

import io.flotilla.raft.RaftObserver;
import io.flotilla.raft.RoleKind;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/** A step worker's counters since its start. Written by the worker, read by any thread. */
public final class Counters implements RaftObserver {
    private final AtomicLong readRounds = new AtomicLong();
    private final AtomicLong campaigns = new AtomicLong();
    private final AtomicLong leaderChanges = new AtomicLong();
    private final AtomicLong ignored = new AtomicLong();
    private final AtomicLong logBytes = new AtomicLong();
    private final AtomicLong writeBatches = new AtomicLong();
    private final AtomicLong snapshots = new AtomicLong();
    private final AtomicLong steps = new AtomicLong();
    private final AtomicLong deferredInputs = new AtomicLong();
    private final AtomicLong deferredAppends = new AtomicLong();
    private final AtomicLong messages = new AtomicLong();
    private final AtomicLong sentBytes = new AtomicLong();
    private volatile int suspended;
    private final Gauges load = new Gauges();

    /** The gauges of the worker's pending work. */
    public Gauges gauges() {
        return load;
    }

    /** The number of ReadIndex rounds that this worker's leaders have started. */
    public long readRounds() {
        return readRounds.get();
    }

    /** The number of elections and pre-votes that this worker's replicas have started. */
    public long campaigns() {
        return campaigns.get();
    }

    /** The number of leader, role or term changes that this worker's replicas have seen. */
    public long leaderChanges() {
        return leaderChanges.get();
    }

    /** The number of messages and inputs that the protocol ignored. */
    public long ignored() {
        return ignored.get();
    }

    /** The number of batches handed to the log writer. */
    public long writeBatches() {
        return writeBatches.get();
    }

    /** The number of snapshots that were taken and recorded. */
    public long snapshots() {
        return snapshots.get();
    }

    public void onSnapshot() {
        increment(snapshots);
    }

    public void onLogBytes(long bytes) {
        logBytes.lazySet(logBytes.get() + bytes);
    }

    @Override
    public void onStep() {
        increment(steps);
    }

    void onDeferredInput() {
        increment(deferredInputs);
    }

    void onDeferredAppend() {
        increment(deferredAppends);
    }

    /** Sets the number of messages that the worker has sent, of any kind. */
    public void setMessages(long count) {
        messages.lazySet(count);
    }

    public void setSentBytes(long bytes) {
        sentBytes.lazySet(bytes);
    }

    public void onWriteBatch() {
        increment(writeBatches);
    }

    @Override
    public void onLeadership(RoleKind role, long term, long leader) {
        increment(leaderChanges);
    }

    @Override
    public void onCampaign(long term, boolean preVote) {
        increment(campaigns);
    }

    @Override
    public void onReadRound(long sequence) {
        increment(readRounds);
    }

    @Override
    public void onIgnored(Object input, String reason) {
        increment(ignored);
    }

    /** There is one writer, so no atomic increment is needed. */
    private static void increment(AtomicLong counter) {
        counter.lazySet(counter.get() + 1);
    }

    public void setSuspended(int replicas) {
        suspended = replicas;
    }

    /** Adds the counters to {@code totals}, by name. */
    public void addTo(Map<String, Long> totals) {
        totals.merge("read_rounds", readRounds(), Long::sum);
        totals.merge("log_bytes", logBytes.get(), Long::sum);
        totals.merge("campaigns", campaigns(), Long::sum);
        totals.merge("leader_changes", leaderChanges(), Long::sum);
        totals.merge("inputs_ignored", ignored(), Long::sum);
        totals.merge("write_batches", writeBatches(), Long::sum);
        totals.merge("protocol_steps", steps.get(), Long::sum);
        totals.merge("deferred_inputs", deferredInputs.get(), Long::sum);
        totals.merge("deferred_appends", deferredAppends.get(), Long::sum);
        totals.merge("messages_sent", messages.get(), Long::sum);
        totals.merge("sent_bytes", sentBytes.get(), Long::sum);
        totals.merge("snapshots", snapshots(), Long::sum);
        totals.merge("replicas_asleep", (long) suspended, Long::sum);
    }
}
