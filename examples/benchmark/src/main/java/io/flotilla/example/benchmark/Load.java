package io.flotilla.example.benchmark;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * A closed loop: each group has a fixed number of {@link Slot}s with one outstanding request each, and a completion
 * issues the next request. Requests go to the leader's replica. After an error, a slot pauses and looks up the leader
 * again.
 */
final class Load implements AutoCloseable {
    private static final int RETRY_MS = 20;
    /** All leaders are refreshed after this many timer ticks, even without errors. */
    private static final int LEADER_REFRESH_TICKS = 25;

    private static final int RAMP_STEP_MS = 100;

    private final Target target;
    private final GroupLoad[] groups;
    private final boolean reading;
    private final Latencies latencies = new Latencies();
    private final LongAdder errors = new LongAdder();
    private final AtomicLong leaderChanges = new AtomicLong();
    private final AtomicInteger openSlots = new AtomicInteger();
    /** Slots that wait for a leader. */
    private final Queue<Slot> parked = new ConcurrentLinkedQueue<>();

    /** Resumes parked slots and refreshes the leaders. */
    private final Thread timer = new Thread(this::runTimer, "load-timer");

    private volatile boolean measuring;
    private volatile boolean stopped;
    private volatile @Nullable Throwable lastError;

    Load(Target target, int groupCount, int payloadBytes, boolean reading) {
        this(target, groupCount, payloadBytes, Content.ZEROS, reading);
    }

    Load(Target target, int groupCount, int payloadBytes, Content content, boolean reading) {
        this.target = target;
        this.reading = reading;
        groups = new GroupLoad[groupCount];
        for (int g = 0; g < groupCount; g++) {
            groups[g] = new GroupLoad(g, payloadBytes, content, target.leader(g));
        }
    }

    /**
     * Raises the outstanding requests per group to {@code window} over about {@code rampMs}, because the full load on a
     * cold JVM causes elections. Blocks.
     */
    void rampUp(int window, long rampMs) throws InterruptedException {
        timer.setDaemon(true);
        timer.start();
        int steps = (int) Math.min(window, Math.max(1, rampMs / RAMP_STEP_MS));
        int opened = 0;
        for (int step = 1; step <= steps; step++) {
            for (int upTo = (int) ((long) window * step / steps); opened < upTo; opened++) {
                for (GroupLoad group : groups) {
                    openSlots.incrementAndGet();
                    new Slot(this, group).issue();
                }
            }
            Thread.sleep(rampMs / steps);
        }
    }

    /** Starts or ends the measured interval. Requests that complete within it are counted. */
    void setMeasuring(boolean on) {
        measuring = on;
    }

    /** Stops issuing requests. Returns the number of slots whose request is still outstanding after {@code waitMs}. */
    int stop(long waitMs) throws InterruptedException {
        stopped = true;
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMs);
        while (openSlots.get() > 0 && System.nanoTime() < deadline) {
            unpark();
            Thread.sleep(1);
        }
        return openSlots.get();
    }

    @Override
    public void close() {
        stopped = true;
        timer.interrupt();
    }

    Target target() {
        return target;
    }

    boolean isReading() {
        return reading;
    }

    boolean isStopped() {
        return stopped;
    }

    /** The number of requests that failed since the load began. */
    long errors() {
        return errors.sum();
    }

    /** Returns the number of observed leader changes. */
    long leaderChanges() {
        return leaderChanges.get();
    }

    /** Returns the latest failure; empty if there was none. */
    String lastError() {
        Throwable error = lastError;
        return error == null ? "" : error.toString();
    }

    GroupLoad group(int number) {
        return groups[number];
    }

    int groupCount() {
        return groups.length;
    }

    /** The latencies that were measured since the last call, in microseconds. */
    Histogram latencies() {
        return latencies.take();
    }

    void onCompleted(GroupLoad group, int replica, long latencyNs) {
        boolean measured = measuring;
        group.recordCompletion(replica, measured);
        if (measured) {
            latencies.record(latencyNs);
        }
    }

    void onFailed(Throwable error) {
        errors.increment();
        lastError = error;
    }

    void park(Slot slot) {
        parked.add(slot);
    }

    void slotEnded() {
        openSlots.decrementAndGet();
    }

    private void runTimer() {
        try {
            for (long turn = 1; !stopped; turn++) {
                Thread.sleep(RETRY_MS);
                unpark();
                if (turn % LEADER_REFRESH_TICKS == 0) {
                    refreshLeaders();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            onFailed(e);
        }
    }

    private void unpark() {
        for (int left = parked.size(); left > 0; left--) {
            Slot slot = parked.poll();
            if (slot == null) {
                return;
            }
            if (slot.group().leader() < 0) {
                refreshLeader(slot.group());
            }
            slot.issue();
        }
    }

    private void refreshLeaders() {
        for (GroupLoad group : groups) {
            refreshLeader(group);
        }
    }

    private void refreshLeader(GroupLoad group) {
        int leader = target.leader(group.number());
        if (leader >= 0 && group.updateLeader(leader)) {
            leaderChanges.incrementAndGet();
        }
    }
}
