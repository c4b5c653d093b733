package io.flotilla.example.kv.cluster;

import io.flotilla.FlotillaException;
import io.flotilla.HostInfo;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.example.kv.api.Deployment;
import io.flotilla.example.kv.api.Failure;
import io.flotilla.example.kv.api.MemberChange;
import io.flotilla.example.kv.members.AddressBook;
import io.flotilla.host.placement.MoveProgress;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.spi.Transport;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Adds and removes nodes by editing the cluster's placement configuration. Repeating a request polls it. Thread safe.
 */
public final class PlacedMembers {
    private static final int ATTEMPTS = 5;

    private final NodeHost host;
    private final ClusterConfig config;
    private final AddressBook book;
    private final Executor executor;

    public PlacedMembers(NodeHost host, ClusterConfig config, AddressBook book, Executor executor) {
        this.host = host;
        this.config = config;
        this.book = book;
        this.executor = executor;
    }

    /** Lists the nodes in this node's cached configuration. */
    public Deployment deployment(PlacementConfig known) {
        HostInfo info = host.info();
        Map<String, String> addresses = book.addresses();
        if (!known.hosts().containsKey(info.hostId()) || !host.health().live()) {
            throw new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED,
                    "host " + info.hostId() + " is not an active member; send the request to another node",
                    null);
        }
        return new Deployment(
                info.deployment(),
                known.groups(),
                known.hosts().keySet().stream()
                        .map(id -> new Deployment.Host(id, addresses.getOrDefault(id, ""), isConnected(info, id)))
                        .toList());
    }

    /** Adds a node. The change is done when the node is up and has received its replicas. */
    public CompletableFuture<MemberChange> join(String address, @Nullable String hostId, String zone) {
        return retryOnStaleVersion(ATTEMPTS, current -> {
            String id = hostId != null ? hostId : book.hostAt(address);
            String other = book.hostAt(address);
            HostInfo info = host.info();
            if (id == null) {
                return conflict("no known host is at " + address
                        + "; add host=ID to the request, or start the node with --join");
            }
            if (other != null && !other.equals(id) && current.hosts().containsKey(other) && isConnected(info, other)) {
                return conflict(address + " is the address of " + other + ", which is a member");
            }
            PlacementConfig.Host known = current.hosts().get(id);
            if (known != null
                    && isConnected(info, id)
                    && !address.equals(book.addresses().get(id))) {
                return conflict("host " + id + " is already a member and is running at "
                        + book.addresses().get(id) + "; a host at another address needs another host.id");
            }
            PlacementConfig next = current.withHost(
                    id, known != null ? known.withLeaving(false) : new PlacementConfig.Host(address, zone, false));
            book.put(id, address);
            return storeIfChanged(current, next)
                    .thenCompose(stored -> host.placement()
                            .observe(NodeCalls.POLL_TIMEOUT)
                            .thenApplyAsync(view -> joinResult(stored, view, id), executor)
                            // The configuration already includes the host, so a failed poll must not report the join as
                            // not applied.
                            .exceptionally(failure ->
                                    MemberChange.inProgress("waits for " + id, unknownProgressMessage(failure))));
        });
    }

    private static String unknownProgressMessage(Throwable failure) {
        return "its progress is unknown: " + Failure.unwrap(failure).getMessage();
    }

    private static MemberChange joinResult(PlacementConfig config, ClusterView view, String id) {
        if (!view.hosts().getOrDefault(id, ClusterView.Host.down(Duration.ZERO)).up()) {
            return MemberChange.inProgress("waits for " + id, "it is not connected yet");
        }
        if (!view.hosts().getOrDefault(id, ClusterView.Host.UP).acceptsReplicas()) {
            return MemberChange.inProgress("waits for " + id, "its disk is full or stalled");
        }
        String progress = MoveProgress.describeJoining(config, view, id);
        return progress.isEmpty() ? MemberChange.done() : MemberChange.inProgress("waits for " + id, progress);
    }

    /** Removes a node. The change is done when the node has no replica left. */
    public CompletableFuture<MemberChange> remove(@Nullable String address, @Nullable String hostId) {
        return retryOnStaleVersion(ATTEMPTS, current -> {
            String id = hostId != null || address == null ? hostId : book.hostAt(address);
            PlacementConfig.Host known = id == null ? null : current.hosts().get(id);
            if (id == null || known == null) {
                return CompletableFuture.completedFuture(
                        id != null && book.addresses().containsKey(id)
                                ? MemberChange.done()
                                : MemberChange.unknown("no host is known "
                                        + (hostId == null ? "at " + address : "as " + hostId) + "; known hosts: "
                                        + current.hosts().keySet()));
            }
            PlacementConfig next;
            try {
                next = current.withHost(id, known.withLeaving(true));
            } catch (FlotillaException.InvalidRequest e) {
                return conflict("cannot remove " + id + ": " + e.getMessage());
            }
            book.remember(id);
            return storeIfChanged(current, next)
                    .thenCompose(stored -> host.placement()
                            .observe(NodeCalls.POLL_TIMEOUT)
                            .thenApplyAsync(view -> MoveProgress.describeLeaving(stored, view, id), executor)
                            // The removal is stored, so a failed poll must not report it as not applied.
                            .exceptionally(PlacedMembers::unknownProgressMessage))
                    .thenApply(progress -> MemberChange.inProgress(id + " is leaving", progress));
        });
    }

    /** Cancels the removal of all nodes that are leaving. */
    public CompletableFuture<MemberChange> cancel() {
        return retryOnStaleVersion(ATTEMPTS, current -> {
            Map<String, PlacementConfig.Host> hosts = new TreeMap<>(current.hosts());
            hosts.replaceAll((id, each) -> each.withLeaving(false));
            return storeIfChanged(current, current.withHosts(hosts)).thenApply(stored -> MemberChange.done());
        });
    }

    private CompletableFuture<PlacementConfig> storeIfChanged(PlacementConfig current, PlacementConfig next) {
        return next.equals(current) ? CompletableFuture.completedFuture(current) : config.store(next);
    }

    /** Retries an update if the configuration version was stale, which is common when several nodes join at once. */
    private CompletableFuture<MemberChange> retryOnStaleVersion(
            int attempts, Function<PlacementConfig, CompletableFuture<MemberChange>> change) {
        return config.read()
                .thenComposeAsync(change, executor)
                .exceptionallyCompose(
                        failure -> attempts > 1 && Failure.unwrap(failure) instanceof FlotillaException.ConfigChanged
                                ? retryOnStaleVersion(attempts - 1, change)
                                : CompletableFuture.failedFuture(failure));
    }

    private static CompletableFuture<MemberChange> conflict(String message) {
        return CompletableFuture.completedFuture(MemberChange.conflict(message));
    }

    static boolean isConnected(HostInfo info, String id) {
        Transport.ConnectionInfo connection = info.connections().get(id);
        return id.equals(info.hostId()) || (connection != null && connection.connected());
    }
}
