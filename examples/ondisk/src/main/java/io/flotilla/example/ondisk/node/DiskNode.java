package io.flotilla.example.ondisk.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.FlotillaException;
import io.flotilla.HostInfo;
import io.flotilla.NodeHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.statemachine.OnDiskStateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A host with a replica of every group. Each request has a hash key, which selects the group. Thread safe. */
public final class DiskNode implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DiskNode.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final Duration LEADER_ROUND = Duration.ofSeconds(2);
    private static final String NAME = "node";

    private final NodeHost host;
    private final List<Long> groups;
    private final Members members;

    /**
     * The identity of a node and its peers.
     *
     * @param deployment the cluster name
     * @param nodeId the id of this node, and of its replica in every group
     * @param peers the Raft addresses ({@code ip:port}) of this node and the initial members, by node id; the same on
     *     all initial members
     * @param groups group ids, in the order in which hash keys select them
     * @param directory the parent of each node's data directories
     * @param insecure allows plaintext on non-loopback addresses
     * @param joins true unless this is an initial member; the node then waits until a member adds it with {@link
     *     #join}
     */
    public record Settings(
            String deployment,
            long nodeId,
            Map<Long, String> peers,
            List<Long> groups,
            Path directory,
            boolean insecure,
            boolean joins) {
        /** @throws IllegalArgumentException if the node is not one of the peers */
        public Settings {
            if (!peers.containsKey(nodeId)) {
                throw new IllegalArgumentException("node " + nodeId + " is not one of the peers "
                        + new TreeMap<>(peers).keySet() + ", so its Raft address is unknown");
            }
        }

        /** Creates the settings of an initial member. */
        public Settings(
                String deployment,
                long nodeId,
                Map<Long, String> peers,
                List<Long> groups,
                Path directory,
                boolean insecure) {
            this(deployment, nodeId, peers, groups, directory, insecure, false);
        }

        /** Returns a replica's configuration for the first start. Later starts use the recorded one. */
        private GroupConfig replica(long group) {
            Map<Long, String> initialMembers = new TreeMap<>();
            peers.keySet().forEach(id -> initialMembers.put(id, nameOf(id)));
            return joins ? GroupConfig.joining(group) : GroupConfig.founding(group, nodeId, initialMembers);
        }
    }

    /** Creates a replica's state machine, with its state in {@code directory}. */
    @FunctionalInterface
    public interface StateMachineOpener {
        OnDiskStateMachine<?> open(Path directory) throws IOException;
    }

    private DiskNode(NodeHost host, String name, List<Long> groups) {
        this.host = host;
        this.groups = groups;
        this.members = new Members(host, name, groups);
    }

    /**
     * Opens the host and starts its replicas. Call {@link #awaitLeaders} before using them.
     *
     * @throws FlotillaException if it cannot start
     */
    public static DiskNode start(Settings settings, StateMachineOpener machines) {
        Map<String, String> addresses = new TreeMap<>();
        settings.peers().forEach((id, address) -> addresses.put(nameOf(id), address));
        String name = nameOf(settings.nodeId());
        var transport = NettyTransport.factory(
                settings.insecure() ? NettyTransportConfig.plaintext() : NettyTransportConfig.loopback());
        NodeHost host = NodeHost.open(NodeHostConfig.builder(
                        settings.deployment(), name, settings.directory().resolve(name), LmdbLogDb.factory(), transport)
                .listenAddress(addresses.getOrDefault(name, ""))
                .addresses(addresses)
                // The state machines declare their blocking calls.
                .engine(EngineConfig.forThisMachine().withApplyWithStep(true))
                .build());
        try {
            for (long group : settings.groups()) {
                StateMachineFactory machine = StateMachineFactory.onDisk((groupId, replicaId) ->
                        machines.open(settings.directory().resolve(groupId + "_" + replicaId)));
                startReplica(host, settings.replica(group), machine);
            }
        } catch (RuntimeException e) {
            host.close();
            throw e;
        }
        return new DiskNode(host, name, settings.groups());
    }

    /** An initial member that was removed restarts as a joining replica. */
    private static void startReplica(NodeHost host, GroupConfig replica, StateMachineFactory machine) {
        try {
            host.startReplica(replica, machine);
        } catch (FlotillaException.InvalidRequest e) {
            long group = replica.groupId();
            host.startReplica(GroupConfig.joining(group), machine);
            boolean isInitialMember = host.info().groups().stream()
                    .anyMatch(info -> info.groupId() == group && info.replicaId() == replica.replicaId());
            if (isInitialMember) {
                throw e; // the replica was not removed: the settings conflict with its stored record
            }
        }
    }

    private static String nameOf(long nodeId) {
        return NAME + nodeId;
    }

    /** Converts a host id to its node id; 0 for an empty host id. */
    public static long nodeOf(String hostId) {
        return hostId.startsWith(NAME) ? Long.parseLong(hostId.substring(NAME.length())) : 0;
    }

    /** Blocks until every group has a leader and can be used here. */
    public void awaitLeaders() throws InterruptedException {
        for (long group : groups) {
            while (!hasLeader(group)) {
                LOG.info("group {} is waiting for a leader: {}", group, host.status());
            }
        }
    }

    private boolean hasLeader(long group) throws InterruptedException {
        try {
            host.ready(group, LEADER_ROUND).get();
            return true;
        } catch (java.util.concurrent.ExecutionException e) {
            if (e.getCause() instanceof FlotillaException.Stopped stopped) {
                throw stopped;
            }
            return false;
        }
    }

    /** The group of a hash key, which is unsigned. */
    public long groupOf(long hashKey) {
        return groups.get((int) Long.remainderUnsigned(hashKey, groups.size()));
    }

    /**
     * Proposes a command. Blocks until it is durable on a majority and applied.
     *
     * @throws IllegalArgumentException if the state machine rejected it; the result's data is the message
     * @throws FlotillaException if it may not have been applied
     */
    public void write(long hashKey, byte[] command) {
        byte[] refusal = join(host.propose(groupOf(hashKey), command, TIMEOUT)).data();
        if (refusal != null) {
            throw new IllegalArgumentException(new String(refusal, UTF_8));
        }
    }

    /**
     * Reads from this node's replica.
     *
     * @param linearizable false allows a stale result
     * @throws FlotillaException if the read fails
     */
    public @Nullable Object read(long hashKey, Object query, boolean linearizable) {
        long group = groupOf(hashKey);
        return linearizable ? join(host.read(group, query, TIMEOUT)) : host.staleRead(group, query);
    }

    /**
     * Makes a node a voter of every group, once it is running and has caught up. Repeat the call to poll. A node that
     * has lost its disk is replaced.
     *
     * @param address its Raft address, {@code ip:port}
     * @return false while the change is in progress
     * @throws HttpFailure if it conflicts with the membership or a pending change
     * @throws FlotillaException if a group has not started the change; retry then
     */
    public boolean join(long nodeId, String address) {
        return members.join(nameOf(nodeId), address);
    }

    /** Removes a node from every group, or cancels its pending addition. Returns and throws as {@link #join} does. */
    public boolean remove(long nodeId) {
        return members.remove(nameOf(nodeId));
    }

    public HostInfo info() {
        return host.info();
    }

    /** Returns the known Raft addresses by node id. */
    public Map<Long, String> addresses() {
        Map<Long, String> addresses = new TreeMap<>();
        host.addresses().forEach((name, address) -> addresses.put(nodeOf(name), address));
        return addresses;
    }

    @Override
    public void close() {
        host.close();
    }

    static <T extends @Nullable Object> T join(CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof FlotillaException known ? known : e;
        }
    }
}
