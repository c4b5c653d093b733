package io.flotilla.example.kv.node;

import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.model.AdvertisedAddress;
import io.flotilla.spi.TransportFactory;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.util.Map;
import java.util.TreeMap;

/** Builds the engine, log store and transport configuration from a node's settings. */
public final class HostWiring {
    private HostWiring() {}

    /** Everything the node's host needs. */
    public static NodeHostConfig host(KvConfig config) {
        return host(config, NettyTransport.factory(transport(config)));
    }

    /** The same with a transport that {@link #transport} describes. */
    public static NodeHostConfig host(KvConfig config, TransportFactory transport) {
        return NodeHostConfig.builder(
                        config.deployment(),
                        config.hostId(),
                        config.dataDir().resolve("raft"),
                        LmdbLogDb.factory(),
                        transport)
                .listenAddress(config.listen().toString())
                .advertisedAddress(advertised(config.address().toString()))
                .addresses(addresses(config))
                .engine(EngineConfig.DEFAULT
                        .withWorkers(EngineConfig.forThisMachine().stepWorkers(), config.threads())
                        .withApplyWithStep(true))
                .build();
    }

    /** Empty for all interfaces, and for a link-local address, whose scope means something on this machine alone. */
    private static String advertised(String address) {
        return AdvertisedAddress.problem(address) == null ? address : "";
    }

    /** Where the node finds the others at first, by hostId. */
    public static Map<String, String> addresses(KvConfig config) {
        Map<String, String> addresses = new TreeMap<>();
        config.members().forEach((id, at) -> addresses.put(id, at.toString()));
        return addresses;
    }

    /** A founder's replica of a group: every host is a founder, and replica ids follow the order of the host names. */
    static GroupConfig group(KvConfig config, long groupId) {
        Map<Long, String> founders = new TreeMap<>();
        long mine = 0;
        for (String hostId : config.members().keySet()) {
            long replicaId = founders.size() + 1L;
            founders.put(replicaId, hostId);
            mine = hostId.equals(config.hostId()) ? replicaId : mine;
        }
        return GroupConfig.founding(groupId, mine, founders);
    }

    /** How the node's host reaches the others. */
    public static NettyTransportConfig transport(KvConfig config) {
        KvConfig.Tls tls = config.tls();
        if (tls != null) {
            return NettyTransportConfig.mutualTls(tls.ca(), tls.certificate(), tls.key());
        }
        return config.insecure() ? NettyTransportConfig.plaintext() : NettyTransportConfig.loopback();
    }
}
