package io.flotilla.example.kv.demo;

import io.flotilla.example.kv.api.KeyGroups;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * Writes every record with closed-loop clients. A write with an unknown outcome is retried on the next node, which is
 * safe because it is idempotent. Latency is measured from the first attempt to the acknowledgement.
 */
final class Load {
    private static final long GIVE_UP_NS = TimeUnit.SECONDS.toNanos(60);
    private static final long PAUSE_NS = 20_000_000;
    private static final int OK = 200;
    private static final int BAD_REQUEST = 400;
    private static final int TOO_MANY_REQUESTS = 429;
    private static final int SERVER_ERROR = 500;

    private final Records records;
    private final List<NodeProcess> nodes;
    private final int groups;
    private final AtomicInteger next = new AtomicInteger();
    private final AtomicInteger acked = new AtomicInteger();
    private final AtomicInteger failed = new AtomicInteger();
    private final AtomicInteger retried = new AtomicInteger();
    private final Histogram latencyUs = new ConcurrentHistogram(TimeUnit.MINUTES.toMicros(2), 3);
    /** By group: when a write that was sent after the kill was first acknowledged; 0 for not yet. */
    private final AtomicLongArray firstAckAfterKillNs;

    /**
     * By group: the time of the last acknowledgement (0 for none), and the longest gap between two acknowledgements.
     */
    private final AtomicLongArray lastAckNs;

    private final AtomicLongArray longestPauseNs;

    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean ended;
    private volatile long killedAtNs;
    private long intervalNs;
    private volatile String lastError = "";

    Load(Records records, List<NodeProcess> nodes, int groups, int clients) {
        this.records = records;
        this.nodes = nodes;
        this.groups = groups;
        this.firstAckAfterKillNs = new AtomicLongArray(groups);
        this.lastAckNs = new AtomicLongArray(groups);
        this.longestPauseNs = new AtomicLongArray(groups);
        for (int i = 0; i < clients; i++) {
            int client = i;
            threads.add(new Thread(() -> write(client), "client-" + client));
        }
    }

    /** Limits the clients to this many writes a second in total. Call it before {@link #start}. */
    Load withRateLimit(int perSecond) {
        intervalNs = TimeUnit.SECONDS.toNanos(threads.size()) / perSecond;
        return this;
    }

    void start() {
        threads.forEach(thread -> {
            thread.setDaemon(true);
            thread.start();
        });
    }

    /** Stops starting writes. Those in flight finish. */
    void end() {
        ended = true;
    }

    /** Returns the number of records that were started, counting from record 0. */
    int started() {
        return Math.min(next.get(), records.count());
    }

    /** Returns the longest gap between two acknowledgements in any group. */
    long longestPauseMs() {
        long worst = 0;
        for (int group = 0; group < groups; group++) {
            worst = Math.max(worst, longestPauseNs.get(group));
        }
        return TimeUnit.NANOSECONDS.toMillis(worst);
    }

    /** Records the time of the kill. */
    void onKill() {
        killedAtNs = System.nanoTime();
    }

    boolean isDone() {
        return threads.stream().noneMatch(Thread::isAlive);
    }

    int acked() {
        return acked.get();
    }

    /** The number of records whose write was refused or timed out. */
    int failed() {
        return failed.get();
    }

    /** The number of writes that had to be sent again. */
    int retried() {
        return retried.get();
    }

    Histogram latencyUs() {
        return latencyUs;
    }

    /**
     * Returns the longest time from the kill to a group's next acknowledgement; -1 if no group was written after it.
     */
    long longestUnavailableMs() {
        long worst = -1;
        for (int group = 0; group < groups; group++) {
            long at = firstAckAfterKillNs.get(group);
            if (at != 0) {
                worst = Math.max(worst, TimeUnit.NANOSECONDS.toMillis(at - killedAtNs));
            }
        }
        return worst;
    }

    private void write(int client) {
        List<NodeClient> connections = new ArrayList<>();
        nodes.forEach(node -> connections.add(new NodeClient(node.httpPort())));
        int at = client % nodes.size();
        for (int number = nextRecordNumber(); number < records.count(); number = nextRecordNumber()) {
            long dueNs = System.nanoTime() + intervalNs;
            at = write(number, connections, at);
            LockSupport.parkNanos(dueNs - System.nanoTime());
        }
        connections.forEach(NodeClient::close);
    }

    private int nextRecordNumber() {
        return ended ? records.count() : next.getAndIncrement();
    }

    private void noteAck(int group, long nowNs) {
        long before = lastAckNs.getAndSet(group, nowNs);
        if (before != 0) {
            longestPauseNs.accumulateAndGet(group, nowNs - before, Math::max);
        }
    }

    /** Writes one record with retries. Returns the index of the last node used. */
    private int write(int number, List<NodeClient> connections, int from) {
        String key = records.key(number);
        byte[] value = records.value(number);
        int group = (int) KeyGroups.groupOf(key.getBytes(StandardCharsets.UTF_8), groups);
        long firstSentNs = System.nanoTime();
        int at = from;
        while (true) {
            long sentNs = System.nanoTime();
            int status = send(connections.get(at), key, value);
            if (status == OK) {
                long now = System.nanoTime();
                latencyUs.recordValue(Math.min(
                        TimeUnit.NANOSECONDS.toMicros(now - firstSentNs), latencyUs.getHighestTrackableValue()));
                acked.incrementAndGet();
                noteAck(group, now);
                long killed = killedAtNs;
                if (killed != 0 && sentNs - killed >= 0) {
                    firstAckAfterKillNs.compareAndSet(group, 0, now);
                }
                return at;
            }
            if (isRefused(status) || System.nanoTime() - firstSentNs > GIVE_UP_NS) {
                failed.incrementAndGet();
                return at;
            }
            retried.incrementAndGet();
            at = (at + 1) % nodes.size();
            LockSupport.parkNanos(PAUSE_NS);
        }
    }

    /** Returns the HTTP status, or 0 if there was no response. */
    private int send(NodeClient node, String key, byte[] value) {
        try {
            NodeClient.Reply reply = node.put(key, value);
            if (reply.status() != OK) {
                lastError = reply.text();
            }
            return reply.status();
        } catch (IOException e) {
            lastError = e.toString();
            return 0;
        }
    }

    /** The last failure of any request; empty if there was none. */
    String lastError() {
        return lastError;
    }

    /** Whether a retry cannot succeed. */
    private static boolean isRefused(int status) {
        return status >= BAD_REQUEST && status < SERVER_ERROR && status != TOO_MANY_REQUESTS;
    }
}
