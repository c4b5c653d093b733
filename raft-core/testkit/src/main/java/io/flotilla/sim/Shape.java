package io.flotilla.sim;

import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.Limits;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The configuration of a world: a value for every {@link Setting}. Immutable. */
public final class Shape {
    /** User code that takes longer has its thread replaced. */
    public static final int STUCK_MS = 3_000;

    private final long[] values;

    private Shape(long[] values) {
        this.values = values;
    }

    /** Three hosts, one group, a few clients and a reliable network. */
    public static Shape plain() {
        long[] values = new long[Setting.values().length];
        Arrays.fill(values, 0);
        Shape shape = new Shape(values);
        return shape.with(Setting.HOSTS, 3)
                .with(Setting.VOTERS, 3)
                .with(Setting.GROUPS, 1)
                .with(Setting.TCP, 1)
                .with(Setting.ELECTION_MS, 500)
                .with(Setting.HEARTBEAT_MS, 50)
                .with(Setting.STEP_WORKERS, 1)
                .with(Setting.APPLY_WORKERS, 1)
                .with(Setting.CACHED_BYTES, 1 << 16)
                .with(Setting.INFLIGHT_MESSAGES, 64)
                .with(Setting.GROUP_LIMIT_KB, 65_536)
                .with(Setting.HOST_LIMIT_KB, 262_144)
                .with(Setting.CLIENTS, 4)
                .with(Setting.THINK_US, 50_000)
                .with(Setting.BURST, 1)
                .with(Setting.KEYS, 4)
                .with(Setting.PAYLOAD_BYTES, 16)
                .with(Setting.TIMEOUT_MS, 3000)
                .with(Setting.CPU_US, 20)
                .with(Setting.DISK_US, 500)
                .with(Setting.NET_US, 200)
                .with(Setting.CONNECTION_TIMEOUT_MS, 1000)
                .with(Setting.SOCKET_KB, 5 << 10)
                .with(Setting.SEND_QUEUE_KB, 64 << 10)
                .with(Setting.EVENTS, 20_000);
    }

    public long get(Setting setting) {
        return values[place(setting)];
    }

    @SuppressWarnings("EnumOrdinal") // an array of values by setting, read on every event
    private static int place(Setting setting) {
        return setting.ordinal();
    }

    public int number(Setting setting) {
        return (int) get(setting);
    }

    /** True if the setting is on. */
    public boolean is(Setting setting) {
        return get(setting) != 0;
    }

    /**
     * Returns a copy with one setting changed.
     *
     * @throws IllegalArgumentException if the value is out of range
     */
    public Shape with(Setting setting, long value) {
        if (value < setting.min() || value > setting.max()) {
            throw new IllegalArgumentException(
                    setting.word() + " must be within " + setting.min() + ".." + setting.max() + ", not " + value);
        }
        long[] copy = values.clone();
        copy[place(setting)] = value;
        return new Shape(copy);
    }

    /** The engine configuration of its hosts. */
    EngineConfig engine() {
        return EngineConfig.DEFAULT
                .withStepWorkers(number(Setting.STEP_WORKERS))
                .withApplyWorkers(number(Setting.APPLY_WORKERS))
                .withReadWorkers(number(Setting.APPLY_WORKERS))
                .withHostOnEventLoop(false)
                .withApplyWithStep(is(Setting.APPLY_WITH_STEP))
                .withHeartbeatIntervalMs(number(Setting.HEARTBEAT_MS))
                .withMaxInflightBytes(Limits.MAX_FRAME_BYTES)
                .withMaxInflightMessages(number(Setting.INFLIGHT_MESSAGES))
                .withCachedBytesPerGroup(number(Setting.CACHED_BYTES))
                .withStuckAfterMs(STUCK_MS)
                .withMaxBytesInMemory(get(Setting.HOST_LIMIT_KB) << 10);
    }

    /**
     * Whether memberships change: never with on-disk state machines, and with automatic snapshots only if witnesses
     * are on.
     */
    public boolean changesMembers() {
        return is(Setting.CHANGES)
                && !is(Setting.FOUNDING)
                && get(Setting.MACHINE) != Setting.ON_DISK
                && (get(Setting.SNAPSHOT_BYTES) == 0 || is(Setting.WITNESSES));
    }

    /** A replica's configuration. {@code founders} are the initial members, or null for a joining replica. */
    GroupConfig group(long group, long replica, @Nullable Map<Long, String> founders) {
        GroupConfig config = (founders == null
                        ? GroupConfig.restart(group, replica)
                        : GroupConfig.founding(group, replica, founders))
                .withElectionTimeoutMs(number(Setting.ELECTION_MS))
                .withMaxUncommittedBytes(get(Setting.GROUP_LIMIT_KB) << 10);
        if (changesMembers() && !is(Setting.SNAPSHOT_BYTES)) {
            return config.withSnapshotAfter(Long.MAX_VALUE, Long.MAX_VALUE);
        }
        long bytes = get(Setting.SNAPSHOT_BYTES);
        return bytes == 0 ? config : config.withSnapshotAfter(config.snapshotAfterEntries(), bytes);
    }

    /** A group's initial members, as replica id to host id. */
    public Map<Long, String> founders(long group) {
        Map<Long, String> founders = new TreeMap<>();
        for (long replica = 1; replica <= get(Setting.VOTERS); replica++) {
            founders.put(replica, SimHost.nameOf((int) ((group + replica) % get(Setting.HOSTS))));
        }
        return founders;
    }

    /** The number of hosts that join each group as witnesses. */
    public long witnesses() {
        long possible = Math.min(get(Setting.VOTERS), get(Setting.HOSTS) - get(Setting.VOTERS));
        return changesMembers() ? Math.min(get(Setting.WITNESSES), possible) : 0;
    }

    /** Whether a host joins the group only as a witness. These hosts follow those of the initial members. */
    public boolean isWitness(long group, int hostIndex) {
        return Math.floorMod(hostIndex - group - get(Setting.VOTERS) - 1, get(Setting.HOSTS)) < witnesses();
    }
}
