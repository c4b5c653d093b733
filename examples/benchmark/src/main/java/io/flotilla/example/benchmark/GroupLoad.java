package io.flotilla.example.benchmark;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The leader and the completion counts of one group under load. Completions are counted per replica, because a replica
 * completes a group's requests in sequence, so each counter has a single writer.
 */
final class GroupLoad {
    private static final int SEQUENCE_BYTES = 8;

    /** The counts of one replica, written by the thread that completes its requests. */
    private static final class Counts {
        /** The number of requests completed since the load began. */
        private long completed;
        /** The number of requests completed in the measured interval. */
        private long measured;
    }

    private final int number;
    private final int payloadBytes;
    private final Content content;
    private final AtomicLong sequence = new AtomicLong();
    private final Counts[] counts = new Counts[Target.REPLICAS];
    private volatile int leader;

    GroupLoad(int number, int payloadBytes, int leader) {
        this(number, payloadBytes, Content.ZEROS, leader);
    }

    GroupLoad(int number, int payloadBytes, Content content, int leader) {
        this.content = content;
        this.number = number;
        this.payloadBytes = payloadBytes;
        this.leader = leader;
        for (int i = 0; i < counts.length; i++) {
            counts[i] = new Counts();
        }
    }

    int number() {
        return number;
    }

    /** Returns the leader's replica; -1 if it is unknown. */
    int leader() {
        return leader;
    }

    void clearLeader() {
        leader = -1;
    }

    /** Sets the leader, and returns whether it changed. */
    boolean updateLeader(int replica) {
        boolean changed = leader != replica;
        leader = replica;
        return changed;
    }

    /** Returns a new payload that starts with a sequence number. */
    byte[] nextPayload() {
        long value = sequence.getAndIncrement();
        byte[] payload = content.create(payloadBytes, value);
        for (int i = 0; i < SEQUENCE_BYTES && i < payloadBytes; i++) {
            payload[i] = (byte) (value >>> (Byte.SIZE * i));
        }
        return payload;
    }

    void recordCompletion(int replica, boolean measured) {
        Counts mine = counts[replica];
        mine.completed++;
        mine.measured += measured ? 1 : 0;
    }

    /** The number of requests completed since the load began. Exact once the load has ended. */
    long completed() {
        long sum = 0;
        for (Counts each : counts) {
            sum += each.completed;
        }
        return sum;
    }

    /** The number of requests completed in the measured interval. Exact once the load has ended. */
    long measured() {
        long sum = 0;
        for (Counts each : counts) {
            sum += each.measured;
        }
        return sum;
    }
}
