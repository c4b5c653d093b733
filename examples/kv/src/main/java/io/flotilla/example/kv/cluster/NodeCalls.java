package io.flotilla.example.kv.cluster;

import io.flotilla.NodeHost;
import io.flotilla.example.kv.api.Failure;
import io.flotilla.example.kv.api.Json;
import io.flotilla.example.kv.api.NodeReport;
import io.flotilla.placement.ClusterView;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The requests that nodes send each other over the Raft connections. */
final class NodeCalls {
    /** Response: a {@link NodeReport} as JSON. */
    static final String REPORT = "kv.report";
    /** Makes the node bootstrap the metadata group. */
    static final String BOOTSTRAP = "kv.bootstrap";
    /** Makes the node read the configuration. */
    static final String REFRESH = "kv.refresh";
    /** Request: one byte, 1 to undo. Response: the groups that the node still leads, as JSON. */
    static final String DRAIN = "kv.drain";
    /** Request: the group. Response: a view as JSON. */
    static final String OPEN_BACKUP = "kv.backup.open";
    /** Request: the id of the view, then the last key read. Response: a page. */
    static final String READ_BACKUP = "kv.backup.read";

    /** Reads a replica's history of changes; see {@link ClusterChanges}. */
    static final String CHANGES = "kv.changes";

    static final Duration TIMEOUT = Duration.ofSeconds(5);
    /** The timeout of status requests. A slower node is reported as down. */
    static final Duration POLL_TIMEOUT = Duration.ofSeconds(2);

    /**
     * The timeout for nodes that already appear down. It is long enough to learn that a node runs release 0.2 or
     * earlier.
     */
    private static final Duration DOWN_TIMEOUT = Duration.ofMillis(300);

    private NodeCalls() {}

    /** Asks each node for its report. Completes when all have answered or failed. */
    static CompletableFuture<Map<String, CompletableFuture<NodeReport>>> reports(
            NodeHost host, Collection<String> nodes) {
        return reports(host, nodes, node -> POLL_TIMEOUT);
    }

    /** As {@link #reports(NodeHost, Collection)}, without waiting a second time for the nodes that are down in the view. */
    static CompletableFuture<Map<String, CompletableFuture<NodeReport>>> reports(NodeHost host, ClusterView view) {
        return reports(
                host,
                view.hosts().keySet(),
                node -> view.hosts().getOrDefault(node, ClusterView.Host.UP).up() ? POLL_TIMEOUT : DOWN_TIMEOUT);
    }

    private static CompletableFuture<Map<String, CompletableFuture<NodeReport>>> reports(
            NodeHost host, Collection<String> nodes, Function<String, Duration> timeout) {
        Map<String, CompletableFuture<NodeReport>> reports = new TreeMap<>();
        nodes.forEach(node -> reports.put(
                node,
                host.calls()
                        .call(node, REPORT, new byte[0], timeout.apply(node))
                        .thenApply(bytes -> Json.read(bytes, NodeReport.class))));
        return all(reports.values()).handle((all, failure) -> reports);
    }

    static CompletableFuture<Void> all(Collection<? extends CompletableFuture<?>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new));
    }

    /** The failure of a future that is done, unwrapped; null if it succeeded. */
    static @Nullable Throwable failure(CompletableFuture<?> done) {
        return done.handle((value, thrown) -> thrown == null ? null : Failure.unwrap(thrown))
                .join();
    }
}
