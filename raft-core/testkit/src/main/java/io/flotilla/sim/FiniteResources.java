package io.flotilla.sim;

import java.util.EnumSet;
import java.util.stream.Collectors;

/**
 * Draws the speed of a world's links, disks and state machines, and its steady load.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
public final class FiniteResources {
    /** The election timeout is at least this many times the duration of a vote, as the manual requires. */
    private static final int VOTES_PER_ELECTION_TIMEOUT = 4;

    private static final int HEARTBEATS_PER_ELECTION_TIMEOUT = 10;

    /** The approximate size of a heartbeat, and of its response. */
    private static final int HEARTBEAT_BYTES = 70;

    private FiniteResources() {}

    /**
     * Returns {@code shape} with a round trip of 0.2 to 250 ms, a flush time of 0.2 to 50 ms, limited bandwidths and
     * slow state machines. Timeouts are raised if they are too short for that.
     */
    public static Shape draw(SeededNumbers numbers, Shape shape) {
        long roundTripUs = numbers.pick(200, 2_000, 20_000, 80_000, 250_000);
        long flushUs = numbers.pick(200, 2_000, 10_000, 50_000);
        long linkKbit = numbers.pick(5_000, 20_000, 100_000, 1_000_000);
        long leastElectionMs = Math.max(
                VOTES_PER_ELECTION_TIMEOUT * (roundTripUs + 4 * flushUs) / 1000,
                HEARTBEATS_PER_ELECTION_TIMEOUT * heartbeatBytesPerHost(shape) * Byte.SIZE / linkKbit);
        long electionMs = Math.max(shape.get(Setting.ELECTION_MS), leastElectionMs);
        Shape drawn = shape.with(Setting.ROUND_TRIP_US, roundTripUs)
                .with(Setting.FLUSH_US, flushUs)
                .with(Setting.ELECTION_MS, electionMs)
                .with(
                        Setting.HEARTBEAT_MS,
                        Math.max(shape.get(Setting.HEARTBEAT_MS), electionMs / HEARTBEATS_PER_ELECTION_TIMEOUT))
                .with(Setting.TIMEOUT_MS, Math.max(shape.get(Setting.TIMEOUT_MS), electionMs))
                .with(Setting.LINK_KBIT, linkKbit)
                .with(Setting.SOCKET_KB, numbers.pick(256, 5 << 10))
                .with(Setting.SEND_QUEUE_KB, numbers.pick(1 << 10, 64 << 10))
                .with(Setting.DISK_KB_PER_S, numbers.pick(20_000, 125_000, 1_000_000))
                .with(Setting.UPDATE_US, numbers.pick(0, 0, 10, 250))
                .with(Setting.SYNC_US, numbers.pick(0, 0, 100))
                .with(Setting.SNAPSHOT_KB_PER_S, numbers.pick(0, 0, 1_000, 10_000))
                .with(Setting.STEADY_LOAD, numbers.pick(0, 10, 50));
        return drawn.with(Setting.PAYLOAD_BYTES, Math.min(shape.get(Setting.PAYLOAD_BYTES), maxCommandBytes(drawn)));
    }

    /**
     * What a host with its share of the leaders sends if every group exchanges one round of heartbeats. The manual
     * requires that its link carries this in a heartbeat interval.
     */
    private static long heartbeatBytesPerHost(Shape shape) {
        long voters = shape.get(Setting.VOTERS);
        return 2 * HEARTBEAT_BYTES * shape.get(Setting.GROUPS) * (voters - 1) / voters;
    }

    /**
     * The largest command that reaches all hosts in a quarter of an election timeout. No heartbeat overtakes a frame.
     */
    public static long maxCommandBytes(Shape shape) {
        long bytesPerTimeout = shape.get(Setting.LINK_KBIT) * shape.get(Setting.ELECTION_MS) / Byte.SIZE;
        return shape.is(Setting.LINK_KBIT) ? bytesPerTimeout / 4 / shape.get(Setting.HOSTS) : Long.MAX_VALUE;
    }

    /** Lists the values that {@link #draw} chooses, for a failure report. */
    public static String describe(Shape shape) {
        return EnumSet.range(Setting.ROUND_TRIP_US, Setting.STEADY_LOAD).stream()
                .map(setting -> setting.word() + " " + shape.get(setting))
                .collect(Collectors.joining(", "));
    }
}
