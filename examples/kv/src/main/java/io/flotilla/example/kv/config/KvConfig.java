package io.flotilla.example.kv.config;

import io.flotilla.example.kv.api.HostPort;
import io.flotilla.example.kv.api.KeyGroups;
import io.flotilla.model.internal.AdvertisedAddress;
import java.nio.file.Path;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a node, checked together by {@link KvConfigReader}.
 *
 * @param hostId name of this host, one of {@code members}
 * @param address Raft address advertised to peers; with a wildcard, peers use their own {@code members} setting
 * @param listen Raft listen address
 * @param deployment cluster name, the same on every node
 * @param members Raft address of each host; identical on all initial members, whose replica ids follow the name order
 * @param isInitialMember true for an initial member, false for a host that joins
 * @param join the first of the seeds to join through; null if none is given
 * @param hasJoined true if a cluster accepted this host at an earlier start, so no join request is sent
 * @param groups number of Raft groups, fixed at bootstrap
 * @param keyTags whether keys with the same tag share a group, fixed at bootstrap
 * @param dataDir data directory
 * @param httpPort HTTP port on the interface of {@code listen}; 0 for any free port
 * @param httpMaxBodyBytes maximum size of a request body
 * @param thriftPort Thrift port on the same interface; 0 for any free port, {@link #NO_PORT} to disable
 * @param threads size of each thread pool: HTTP, Thrift, apply and read
 * @param tls PEM files for mutual TLS between nodes, and with Thrift clients; null for plaintext
 * @param insecure allows plaintext on non-loopback addresses
 * @param logBudgetBytes disk space for the applied Raft log of all groups; 0 for the automatic budget
 * @param allowsRollback whether the node keeps its data readable by release 0.13
 */
public record KvConfig(
        String hostId,
        HostPort address,
        HostPort listen,
        String deployment,
        SortedMap<String, HostPort> members,
        boolean isInitialMember,
        @Nullable HostPort join,
        boolean hasJoined,
        int groups,
        boolean keyTags,
        Path dataDir,
        int httpPort,
        int httpMaxBodyBytes,
        int thriftPort,
        int threads,
        @Nullable Tls tls,
        boolean insecure,
        ClusterSettings cluster,
        ClientSettings clients,
        long logBudgetBytes,
        boolean allowsRollback) {
    /** The port number that disables a server. */
    public static final int NO_PORT = -1;

    /** A placeholder for a cluster name that is not set, and must be fetched from the {@code --join} target. */
    public static final String ANY_DEPLOYMENT = "";

    /** A placeholder for a group count that is not set, and must be fetched from the {@code --join} target. */
    public static final int ANY_GROUPS = 0;

    /** PEM files: the CA certificate, and this host's certificate and key. */
    public record Tls(Path ca, Path certificate, Path key) {}

    /** Whether this node joins a cluster and has not fetched its name, members and group count yet. */
    public boolean needsClusterInfo() {
        return join != null && !isInitialMember && members.size() == 1;
    }

    /** Whether a new cluster with this node waits for {@code flotilla-kv init}, because it is beyond loopback. */
    public boolean needsInit() {
        return !listen.isLoopback()
                || !members.values().stream().allMatch(HostPort::isLoopback)
                || !cluster.seeds().stream().allMatch(HostPort::isLoopback);
    }

    /** Returns these settings with the name, members and group count of the cluster to join. */
    public KvConfig withClusterInfo(String name, SortedMap<String, HostPort> hosts, int groupCount, boolean tags) {
        return with(name, hosts, groupCount, tags, isInitialMember);
    }

    /** Returns these settings for an initial member. */
    public KvConfig bootstrapping(String name, SortedMap<String, HostPort> hosts, int groupCount) {
        return with(name, hosts, groupCount, keyTags, true);
    }

    private KvConfig with(
            String name, SortedMap<String, HostPort> hosts, int groupCount, boolean tags, boolean initial) {
        return new KvConfig(
                hostId,
                address,
                listen,
                name,
                hosts,
                initial,
                join,
                hasJoined,
                groupCount,
                tags,
                dataDir,
                httpPort,
                httpMaxBodyBytes,
                thriftPort,
                threads,
                tls,
                insecure,
                cluster,
                clients,
                logBudgetBytes,
                allowsRollback);
    }

    /**
     * Returns the Raft address to advertise: empty for a wildcard or a link-local address, which mean nothing
     * elsewhere.
     */
    public String advertised() {
        return AdvertisedAddress.problem(address.toString()) == null ? address.toString() : "";
    }

    /** Returns the directory of the state machines. */
    public Path stateDir() {
        return dataDir.resolve("kv");
    }

    /**
     * Returns the identity that the store records. A store refuses to open for another cluster, node or group count.
     */
    public String identity() {
        return "deployment=" + deployment + " host=" + hostId + " groups=" + groups + (keyTags ? " key.tags=true" : "");
    }

    public KeyGroups keyGroups() {
        return new KeyGroups(groups, keyTags);
    }
}
