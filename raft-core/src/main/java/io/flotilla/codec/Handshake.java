package io.flotilla.codec;

import io.flotilla.model.StorePoint;

/**
 * How a host opens a connection, and how the other answers.
 *
 * @param minVersion oldest protocol version that the sender speaks, within 0..65535
 * @param maxVersion newest one
 * @param deployment name of the deployment
 * @param hostId name of the sender
 * @param storeIncarnation of the sender's store
 * @param processIncarnation of the sender's process
 * @param lane what the connection is for
 * @param maxFrameBytes longest frame that the sender takes
 * @param features bit set of what the sender can do beyond version 1
 * @param targetHostId whom the sender believes to speak to
 * @param address where the sender can be reached, {@code host:port}; empty if it does not say so
 * @param store how far the sender's store has come; {@link StorePoint#NONE} if it does not say so
 * @param seen how far the sender has seen a store of the receiver come, the present one or another; {@link StorePoint#NONE} if it never did
 */
public record Handshake(
        int minVersion,
        int maxVersion,
        String deployment,
        String hostId,
        long storeIncarnation,
        long processIncarnation,
        Lane lane,
        int maxFrameBytes,
        long features,
        String targetHostId,
        String address,
        StorePoint store,
        StorePoint seen) {
    /** Feature: knows changes of the membership and what they write into logs, and fetches snapshots. */
    public static final long MEMBERSHIP_CHANGES = 1;

    /** Feature: this store holds no founding replicas of its host, and asks to be let in though the host was met with another store. */
    public static final long JOINS = 2;

    /** Feature: says where a group is led to hosts that have no replica of it ({@link HostMessage.LeaderLookup}). */
    public static final long LEADER_LOOKUP = 4;

    // Bit 8 is retired and must not be reused: release a3cde04 sends shared ReadIndex rounds to hosts that set it.

    /** Feature: checks the expected membership index of a {@link HostRequest.Reconfigure}. */
    public static final long EXPECTED_MEMBERSHIP = 16;

    /** Feature: serves a {@link GroupCall}. Bits 256 to 2048 are those of {@link io.flotilla.model.GroupFeatures}. */
    public static final long CALLS = 32;

    /** Feature: lets idle groups hibernate. Not set by a host that has hibernation turned off. */
    public static final long HIBERNATION = 64;

    /** Feature: serves {@link io.flotilla.HostCalls}. */
    public static final long HOST_CALLS = 128;
    /** Feature: reads the flag by which an acknowledgement says that its sender is restoring a snapshot. */
    public static final long RESTORING_ACKS = 4096;
    /** Feature: awake groups rely on pulses in place of heartbeats ({@link HostMessage.Support}, {@link HostRequest.Echo}). */
    public static final long SUPPORT = 8192;
    /** Feature: accepts forwarded session commands up to {@link io.flotilla.config.Limits#MAX_SESSION_PAYLOAD_BYTES}. */
    public static final long LONG_SESSION_COMMANDS = 1L << 16;

    /** The one protocol version there is. */
    public static final int PROTOCOL_VERSION = 1;

    /** A handshake that says nothing of addresses and of how far stores had come. */
    public Handshake(
            int minVersion,
            int maxVersion,
            String deployment,
            String hostId,
            long storeIncarnation,
            long processIncarnation,
            Lane lane,
            int maxFrameBytes,
            long features,
            String targetHostId) {
        this(
                minVersion,
                maxVersion,
                deployment,
                hostId,
                storeIncarnation,
                processIncarnation,
                lane,
                maxFrameBytes,
                features,
                targetHostId,
                "",
                StorePoint.NONE,
                StorePoint.NONE);
    }

    /** True if it says more than version 1 began with. */
    boolean hasMore() {
        return !address.isEmpty() || !store.equals(StorePoint.NONE) || !seen.equals(StorePoint.NONE);
    }
}
