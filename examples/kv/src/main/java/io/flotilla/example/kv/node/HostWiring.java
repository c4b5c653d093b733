package io.flotilla.example.kv.node;

import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.LeaderBalancing;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.example.kv.api.HostPort;
import io.flotilla.example.kv.cluster.KvMetrics;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.security.AccessControl;
import io.flotilla.example.kv.security.AllowedHosts;
import io.flotilla.example.kv.security.PortSecurity;
import io.flotilla.example.kv.server.ServerTls;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.spi.LogDbFactory;
import io.flotilla.spi.TransportFactory;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import io.netty.handler.ssl.ClientAuth;
import java.io.IOException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Builds the engine, log store and transport configuration from a node's settings. */
public final class HostWiring {
    /**
     * Appended to the deployment name that hosts compare in their handshake. So nodes that disagree on key tags, and
     * would miss each other's keys, never connect. Certificates and clients use the name without it.
     */
    static final String KEY_TAGS_SUFFIX = "_key.tags";

    private HostWiring() {}

    /** Returns the host configuration for offline commands on a stopped node. */
    public static NodeHostConfig host(KvConfig config) {
        return builder(config, LmdbLogDb.factory(), NettyTransport.factory(transport(config)))
                .build();
    }

    /**
     * Returns the host configuration of a running node. The host balances leaders, and places replicas once the cluster
     * has a configuration.
     */
    public static NodeHostConfig host(
            KvConfig config,
            LogDbFactory logStore,
            TransportFactory transport,
            GroupMachines machines,
            KvMetrics metrics,
            LeaderZone leaderZone) {
        return builder(config, logStore, transport)
                .resolver(machines)
                .joining(!config.isInitialMember())
                .placement(true)
                .leaderBalancing(LeaderBalancing.DEFAULT.withPreferredHosts(leaderZone))
                .metrics(metrics.engine())
                .build();
    }

    /** Returns the configuration of a host that neither listens nor connects. */
    static NodeHostConfig isolatedHost(KvConfig config, LogDbFactory logStore) {
        return builder(config, logStore, (deployment, hostId, listen, clock) -> new NoNetwork(listen))
                .build();
    }

    private static NodeHostConfig.Builder builder(KvConfig config, LogDbFactory logStore, TransportFactory transport) {
        return NodeHostConfig.builder(
                        config.deployment() + (config.keyTags() ? KEY_TAGS_SUFFIX : ""),
                        config.hostId(),
                        config.dataDir().resolve("raft"),
                        logStore,
                        (deployment, hostId, listen, clock) ->
                                transport.create(config.deployment(), hostId, listen, clock))
                .stateDirectory(config.stateDir())
                .allowRollback(config.allowsRollback())
                .listenAddress(config.listen().toString())
                .advertisedAddress(config.advertised())
                .addresses(addresses(config))
                .engine(EngineConfig.DEFAULT
                        .withWorkers(EngineConfig.forThisMachine().stepWorkers(), config.threads())
                        .withMaxBytesInMemory(EngineConfig.forThisMachine().maxBytesInMemory())
                        .withLogBudgetBytes(config.logBudgetBytes())
                        .withApplyWithStep(true));
    }

    /** Returns the initial Raft addresses by host id. */
    public static Map<String, String> addresses(KvConfig config) {
        Map<String, String> addresses = new TreeMap<>();
        // Recorded addresses may have been reassigned. Skip a peer whose address is already used by this node or
        // another peer.
        Set<HostPort> taken = new HashSet<>(Set.of(config.address()));
        config.members().forEach((id, at) -> {
            if (id.equals(config.hostId()) || taken.add(at)) {
                addresses.put(id, at.toString());
            }
        });
        return addresses;
    }

    /** Returns the configuration of an initial member's replica. Replica ids follow the order of the host ids. */
    public static GroupConfig group(KvConfig config, long groupId) {
        Map<Long, String> initialMembers = new TreeMap<>();
        long mine = 0;
        for (String hostId : config.members().keySet()) {
            long replicaId = initialMembers.size() + 1L;
            initialMembers.put(replicaId, hostId);
            mine = hostId.equals(config.hostId()) ? replicaId : mine;
        }
        return GroupConfig.founding(groupId, mine, initialMembers)
                .withElectionTimeoutMs(config.cluster().electionTimeoutMs());
    }

    public static NettyTransportConfig transport(KvConfig config) {
        KvConfig.Tls tls = config.tls();
        if (tls != null) {
            return NettyTransportConfig.mutualTls(tls.ca(), tls.certificate(), tls.key());
        }
        return config.insecure() ? NettyTransportConfig.plaintext() : NettyTransportConfig.loopback();
    }

    /** Returns the security settings of the HTTP port, where client certificates are optional. */
    public static PortSecurity httpSecurity(KvConfig config, AccessControl access) throws IOException {
        return new PortSecurity(
                serverTls(config.clients().https() ? config.tls() : null, ClientAuth.OPTIONAL),
                access,
                AllowedHosts.of(config));
    }

    public static PortSecurity thriftSecurity(KvConfig config, AccessControl access) throws IOException {
        return new PortSecurity(serverTls(config.tls(), ClientAuth.REQUIRE), access);
    }

    private static @Nullable ServerTls serverTls(KvConfig.@Nullable Tls files, ClientAuth clientAuth)
            throws IOException {
        return files == null ? null : new ServerTls(files.ca(), files.certificate(), files.key(), clientAuth);
    }
}
