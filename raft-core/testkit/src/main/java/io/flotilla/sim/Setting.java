package io.flotilla.sim;

import org.jspecify.annotations.Nullable;

/** The parameters of a simulated world, each with its range. Units are in the names. */
public enum Setting {
    HOSTS(1, 9),
    VOTERS(1, 7),
    GROUPS(1, 128),
    /** 0 in memory, 1 in memory with concurrent reads, 2 on disk. */
    MACHINE(0, 2),
    /** 1: the network has TCP semantics. 0: individual messages can be lost, duplicated and reordered. */
    TCP(0, 1),
    ELECTION_MS(50, 60_000),
    HEARTBEAT_MS(5, 10_000),
    STEP_WORKERS(1, 4),
    APPLY_WORKERS(1, 4),
    APPLY_WITH_STEP(0, 1),
    /** 1: callers' futures are completed on a separate executor. */
    EXECUTOR(0, 1),
    CACHED_BYTES(0, 1 << 20),
    INFLIGHT_MESSAGES(1, 256),
    /** The limits on unapplied proposals, per group and per host. */
    GROUP_LIMIT_KB(1024, 65_536),
    HOST_LIMIT_KB(2048, 262_144),
    /** 1: after each start of a host, the simulator calls {@code ready} for its replicas. */
    ASKS_READY(0, 1),
    /** 1: hosts can be wiped during bootstrap. A group may then never form, so the run has no recovery phase. */
    FOUNDING(0, 1),
    CLIENTS(0, 64),
    THINK_US(0, 60_000_000),
    /** The most concurrent requests of one client. */
    BURST(1, 64),
    KEYS(1, 16),
    /** The padding of commands. If it is large, only a few commands get it. */
    PAYLOAD_BYTES(0, 400_000),
    TIMEOUT_MS(10, 60_000),
    /** The longest delay between waking a thread and running it. */
    CPU_US(0, 100_000),
    /** The longest time of a write and its fsync, without faults. */
    DISK_US(1, 1_000_000),
    /** The mean network latency, without faults. */
    NET_US(1, 1_000_000),
    /** How long a connection survives without progress. */
    CONNECTION_TIMEOUT_MS(10, 60_000),
    /** The largest clock drift, in parts per million. */
    CLOCK_PPM(0, 100_000),
    /** The bytes of log after which in-memory state machines take a snapshot; 0 for the default. */
    SNAPSHOT_BYTES(0, 1 << 30),
    /** 1: members are added, removed and replaced. */
    CHANGES(0, 1),
    /** The number of events in the fault-injection phase. */
    EVENTS(1, 1_000_000_000),
    /** 1: most proposals use client sessions, and some are repeated through other hosts. */
    SESSIONS(0, 1),
    /** The longest leader lease; 0 for no lease reads. Leases are safe with a {@link #CLOCK_PPM} of up to 50,000. */
    LEASE_MS(0, 60_000),
    /** Witnesses per group. Needs {@link #CHANGES}, and for each witness one voter and one spare host. */
    WITNESSES(0, 2),
    /** The round trip of every link, in addition to {@link #NET_US} each way. */
    ROUND_TRIP_US(0, 2_000_000),
    /** The bandwidth of each host's full-duplex line, which its connections share, in kbit/s; 0 for no limit. */
    LINK_KBIT(0, 100_000_000),
    /** On a limited line, the undelivered bytes that a socket holds. Control frames cannot overtake them. */
    SOCKET_KB(1, 65_536),
    /** On a limited line, the bytes that wait for a connection's socket. Further frames are dropped. */
    SEND_QUEUE_KB(1024, 65_536),
    /** The time for which each commit of the log blocks, in addition to {@link #DISK_US}. */
    FLUSH_US(0, 1_000_000),
    /** The bandwidth of the log's disk, which reads and writes share, in kB/s; 0 for no limit. */
    DISK_KB_PER_S(0, 100_000_000),
    /** The time that {@code update} takes for each command. */
    UPDATE_US(0, 1_000_000),
    /** The time that {@code sync} takes for each command since the previous one. */
    SYNC_US(0, 1_000_000),
    /** The rate at which a state machine saves and restores a snapshot, in kB/s; 0 for no limit. */
    SNAPSHOT_KB_PER_S(0, 100_000_000),
    /** Requests per second that arrive at a steady rate, whether or not earlier ones have completed. */
    STEADY_LOAD(0, 100_000),
    /**
     * 1: replicas defer inputs as on a host with thousands of busy groups, so followers apply in larger, later batches.
     */
    DEFERRAL(0, 1);

    /** The value of {@link #MACHINE} for on-disk state machines. */
    public static final long ON_DISK = 2;

    private static final Setting[] ALL = values();

    private final long min;
    private final long max;

    Setting(long min, long max) {
        this.min = min;
        this.max = max;
    }

    public long min() {
        return min;
    }

    public long max() {
        return max;
    }

    /** The setting of that name in a scenario file; null for none. */
    static @Nullable Setting named(String word) {
        for (Setting setting : ALL) {
            if (setting.word().equals(word)) {
                return setting;
            }
        }
        return null;
    }

    /** Its name in a scenario file. */
    public String word() {
        return name().toLowerCase(java.util.Locale.ROOT).replace('_', '-');
    }
}
