package io.flotilla.codec;

import io.flotilla.ClusterId;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.StorePoint;
import org.jspecify.annotations.Nullable;

/**
 * The first frame that each side of a connection sends.
 *
 * @param minVersion the oldest protocol version that the sender supports, within 0..65535
 * @param maxVersion the newest one
 * @param deployment the name of the deployment
 * @param hostId the sender
 * @param storeIncarnation of the sender's store
 * @param processIncarnation of the sender's process
 * @param lane what the connection is for
 * @param maxFrameBytes the longest frame that the sender accepts
 * @param features the sender's feature bits, and its {@linkplain #applicationVersion application version}
 * @param targetHostId the host that the sender expects at the other end
 * @param address the sender's advertised {@code host:port}; empty if not given
 * @param store the position of the sender's store; {@link StorePoint#NONE} if not given
 * @param seen the last position that the sender saw of the receiver's store, in any incarnation; {@link
 *     StorePoint#NONE} if none
 * @param cluster the id of the sender's cluster; null if it has none
 * @param clusterFlags {@link #RECEIVER_SURVIVED} and {@link #SENDER_SUPERSEDED}; sent only with a cluster id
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
        StorePoint seen,
        @Nullable ClusterId cluster,
        int clusterFlags) {
    /** Cluster flag: the recovery plan of the sender's generation names the receiver as a survivor. */
    public static final int RECEIVER_SURVIVED = 1;

    /** Cluster flag: the sender has met a later generation, and serves nothing. */
    public static final int SENDER_SUPERSEDED = 2;

    /** Feature: supports membership changes and their log entries, and fetches snapshots. */
    public static final long MEMBERSHIP_CHANGES = 1;

    /**
     * Feature: the sender is joining a cluster, not bootstrapping one. It asks to be accepted even if the
     * receiver knows it under another store incarnation.
     */
    public static final long JOINS = 2;

    /** Feature: answers {@link HostMessage.LeaderLookup} for hosts that have no replica of a group. */
    public static final long LEADER_LOOKUP = 4;

    // Bit 8 is retired and must not be reused: release 0.2 sends shared ReadIndex rounds to hosts that set it.

    /** Feature: checks the expected membership index of a {@link HostRequest.Reconfigure}. */
    public static final long EXPECTED_MEMBERSHIP = 16;

    /** Feature: serves a {@link GroupCall}. Bits 256 to 2048 are those of {@link io.flotilla.model.GroupFeatures}. */
    public static final long CALLS = 32;

    /** Feature: lets idle groups hibernate. Not set by a host that has hibernation turned off. */
    public static final long HIBERNATION = 64;

    /** Feature: serves {@link io.flotilla.HostCalls}. */
    public static final long HOST_CALLS = 128;
    /** Feature: understands the acknowledgement flag that means "the sender is restoring a snapshot". */
    public static final long RESTORING_ACKS = 4096;
    /**
     * Feature: groups that are not hibernating replace their heartbeats with pulses, which are host-level heartbeats
     * ({@link HostMessage.Support}, {@link HostRequest.Echo}).
     */
    public static final long SUPPORT = 8192;
    /**
     * Feature: accepts forwarded session commands up to {@link io.flotilla.config.Limits#MAX_SESSION_PAYLOAD_BYTES}.
     */
    public static final long LONG_SESSION_COMMANDS = 1L << 16;

    /** Feature: serves the host calls of subscriptions ({@link LogFetch}). */
    public static final long SUBSCRIPTIONS = 1L << 17;

    /** Feature: accepts forwarded session entries that may use half of the state disks' reserve. */
    public static final long RESERVE_PROPOSALS = 1L << 19;

    /** Feature: asks for {@link Receipt receipts} for its data frames, and sends them. */
    public static final long FLOW_CONTROL = 1L << 20;

    /** Feature: exchanges {@link io.flotilla.model.Message.LagReport lag reports}. */
    public static final long LAG_REPORTS = 1L << 21;

    /** Feature: tells a member that cannot apply when a quorum needs it, and accepts progress notices from members. */
    public static final long MEMBER_NOTICES = 1L << 24;

    /** Flag: the sender's store has never had a replica, so it is no part of any cluster's quorum. */
    public static final long NEVER_A_MEMBER = 1L << 25;

    /** Feature: reports on each accepted connection that bytes arrive, and expects that on each dialled one. */
    public static final long PROGRESS_REPORTS = 1L << 28;

    /** Feature: tells an initial member which groups it has, with the {@link HostMessage.Bootstrap} messages. */
    public static final long BOOTSTRAP_CHECKS = 1L << 29;

    /** Feature: keeps a cluster id. A client also accepts a further handshake when the server's id changes. */
    public static final long CLUSTER_IDS = 1L << 30;

    /** Flag of a server, for its clients: it belongs to no cluster yet. */
    public static final long UNASSIGNED = 1L << 31;

    /**
     * Bits 32 to 62 of the features hold the application version, so every release stores it and passes it on with
     * them.
     */
    private static final int VERSION_SHIFT = 32;

    /** The only protocol version. */
    public static final int PROTOCOL_VERSION = 1;

    /** Creates a handshake without the optional fields. */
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
                StorePoint.NONE,
                null,
                0);
    }

    /** The highest application version that a host with these features can apply; 0 if it declares none. */
    public static int applicationVersion(long features) {
        return (int) (features >>> VERSION_SHIFT) & Integer.MAX_VALUE;
    }

    /** The group features of this release, together with an application version. */
    public static long groupFeatures(int applicationVersion) {
        return GroupFeatures.known() | (long) applicationVersion << VERSION_SHIFT;
    }

    public boolean wasNeverAMember() {
        return (features & NEVER_A_MEMBER) != 0;
    }

    /** Whether any of the optional trailing fields is set. */
    boolean hasOptionalFields() {
        return !address.isEmpty() || !store.equals(StorePoint.NONE) || !seen.equals(StorePoint.NONE) || cluster != null;
    }

    /** Whether the sender accepts no frames, and only wants to read the answering handshake. */
    public boolean isProbe() {
        return maxFrameBytes == 0;
    }
}
