package io.flotilla.model;

/**
 * The replicated state of a group's optional features. It is part of the {@link Membership}, so it changes through
 * membership entries and is included in snapshots.
 *
 * @param supported the recorded feature bits. Some are recorded only when the group first uses their feature
 * @param leaseMs the duration of the leader lease in milliseconds; 0 if lease reads are off
 * @param destroyed whether this is the group's last membership: once it is committed, all replicas are deleted
 * @param compression how the leader compresses new entries
 * @param applicationVersion the version of the application that the group requires; 0 if it requires none
 * @param name the {@linkplain io.flotilla.NamedGroups name} that the group has had from its start; empty for none
 */
public record GroupFeatures(
        long supported, int leaseMs, boolean destroyed, Compression compression, int applicationVersion, String name) {
    /** Feature bit: client sessions. Hosts announce the same bits in their handshake. */
    public static final long SESSIONS = 1L << 8;
    /** Feature bit: leader leases. */
    public static final long LEASES = 1L << 9;
    /** Feature bit: witnesses. */
    public static final long WITNESSES = 1L << 10;
    /** Feature bit: destroying a group. */
    public static final long DESTROY = 1L << 11;
    /** Feature bit: group time and timers. It is recorded only for groups that use them. */
    public static final long TIME = 1L << 14;
    /** Feature bit: group creation and the group registry. It is recorded only for the metadata group. */
    public static final long REGISTRY = 1L << 18;
    /** Feature bit: compression. It is recorded only for groups that use it. */
    public static final long COMPRESSION = 1L << 15;
    /** Feature bit: application versions. It is recorded only for groups that require one. */
    public static final long APPLICATION_VERSIONS = 1L << 22;

    /**
     * Feature bit: commands, queries and results above the frame size. It is recorded at a group's first such command.
     */
    public static final long LARGE_COMMANDS = 1L << 23;

    /**
     * Feature bit: the state format 3 of the shards. It is recorded only for groups that use it. Earlier releases
     * cannot read such a membership, so a member that is rolled back stops before it applies a later entry.
     */
    public static final long SHARD_MESSAGES = 1L << 26;

    /** Feature bit: the state format 4 of the shards. It works as {@link #SHARD_MESSAGES} does. */
    public static final long SHARD_FORMAT_4 = 1L << 27;

    /** Feature bit: the state format 5 of the shards. It works as {@link #SHARD_MESSAGES} does. */
    public static final long SHARD_FORMAT_5 = 1L << 63;

    /**
     * Feature bit: names. It is recorded for each named group, and for the metadata group before the first one. Release
     * 0.12 cannot read such a membership.
     */
    public static final long NAMES = 1L << 29;

    /**
     * Feature bit: the log may have packed blocks, and steps that raise the revisions of the shards. Hosts announce it
     * by their protocol level, not by this bit. Release 0.13 cannot read such a membership, so exports and answers to
     * other hosts omit it.
     */
    public static final long RUNS = 1L << 32;

    /** The longest lease. An election can be delayed by this long. */
    public static final int MAX_LEASE_MS = 60_000;
    /** The state of a group that has used no optional feature. */
    public static final GroupFeatures NONE = new GroupFeatures(0, 0, false);

    /**
     * @throws IllegalArgumentException if {@code leaseMs} is out of range, {@code applicationVersion} is negative, or
     *     that version or the name lacks its feature bit
     */
    public GroupFeatures {
        if (leaseMs < 0 || leaseMs > MAX_LEASE_MS) {
            throw new IllegalArgumentException("a lease must be 0 to " + MAX_LEASE_MS + " ms, not " + leaseMs);
        }
        if (applicationVersion < 0 || (applicationVersion > 0 && (supported & APPLICATION_VERSIONS) == 0)) {
            throw new IllegalArgumentException(
                    "an application version must be 0, or positive and have its feature bit, not "
                            + applicationVersion);
        }
        if (!name.isEmpty() && (supported & NAMES) == 0) {
            throw new IllegalArgumentException("a name needs its feature bit");
        }
    }

    /** Creates the state of a group without a name. */
    public GroupFeatures(long supported, int leaseMs, boolean destroyed, Compression compression, int version) {
        this(supported, leaseMs, destroyed, compression, version, "");
    }

    /**
     * Returns the features with which a group starts. A named one has sessions at once, because all hosts support them.
     *
     * @param name empty for none
     * @param version 0 for none
     */
    public static GroupFeatures initial(String name, int version) {
        long bits = (name.isEmpty() ? 0 : NAMES | SESSIONS) | (version == 0 ? 0 : APPLICATION_VERSIONS);
        return new GroupFeatures(bits, 0, false, Compression.NONE, version, name);
    }

    /** Returns a copy with further feature bits, for a group that goes on. */
    public GroupFeatures with(long bits) {
        return new GroupFeatures(supported | bits, leaseMs, false, compression, applicationVersion, name);
    }

    /** Returns a copy without {@link #RUNS}, for a use that does not include the log. */
    public GroupFeatures withoutRuns() {
        return new GroupFeatures(supported & ~RUNS, leaseMs, destroyed, compression, applicationVersion, name);
    }

    /** Creates the state of a group that requires no application version. */
    public GroupFeatures(long supported, int leaseMs, boolean destroyed, Compression compression) {
        this(supported, leaseMs, destroyed, compression, 0);
    }

    /** Creates the state of a group without compression. */
    public GroupFeatures(long supported, int leaseMs, boolean destroyed) {
        this(supported, leaseMs, destroyed, Compression.NONE);
    }

    /** Returns the feature bits of this release. */
    public static long known() {
        return SESSIONS
                | LEASES
                | WITNESSES
                | DESTROY
                | TIME
                | COMPRESSION
                | REGISTRY
                | APPLICATION_VERSIONS
                | LARGE_COMMANDS
                | SHARD_MESSAGES
                | SHARD_FORMAT_4
                | SHARD_FORMAT_5;
    }

    /** Returns whether all of {@code bits} are recorded. */
    public boolean supports(long bits) {
        return (supported & bits) == bits;
    }
}
