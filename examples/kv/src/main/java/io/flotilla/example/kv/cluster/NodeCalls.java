package io.flotilla.example.kv.cluster;

import io.flotilla.NodeHost;
import io.flotilla.example.kv.api.AdminService.BackupView;
import io.flotilla.example.kv.api.Failure;
import io.flotilla.example.kv.api.Json;
import io.flotilla.example.kv.api.NodeReport;
import io.flotilla.example.kv.cluster.NodeCall.Codec;
import io.flotilla.example.kv.cluster.NodeCall.Empty;
import io.flotilla.example.kv.store.Changes;
import io.flotilla.example.kv.watch.ChangeQuery;
import io.flotilla.placement.ClusterView;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The requests that nodes send each other over the Raft connections. Rolling upgrades depend on their names and
 * formats, so these never change.
 */
public final class NodeCalls {
    /** Tests whether the node responds. */
    public static final NodeCall<Empty, Empty> PING = new NodeCall<>("kv.ping", Codec.EMPTY, Codec.EMPTY);

    /** Returns whether the node leads a group that holds keys. */
    public static final NodeCall<Empty, Boolean> LEADS = new NodeCall<>("kv.leads", Codec.EMPTY, Codec.BOOLEAN);

    /** Request: a node's id. Response: that node's response to {@link #LEADS}. */
    public static final NodeCall<String, Boolean> RELAY_LEADS =
            new NodeCall<>("kv.leads.relay", Codec.TEXT, Codec.BOOLEAN);

    static final NodeCall<Empty, NodeReport> REPORT =
            new NodeCall<>("kv.report", Codec.EMPTY, Codec.json(NodeReport.class));

    /** Makes the node bootstrap the metadata group. */
    static final NodeCall<Empty, Empty> BOOTSTRAP = new NodeCall<>("kv.bootstrap", Codec.EMPTY, Codec.EMPTY);

    /** Makes the node read the configuration. */
    static final NodeCall<Empty, Empty> REFRESH = new NodeCall<>("kv.refresh", Codec.EMPTY, Codec.EMPTY);

    /** Request: true to undo. Response: the groups that the node still leads. */
    static final NodeCall<Boolean, List<Long>> DRAIN = new NodeCall<>(
            "kv.drain", Codec.BOOLEAN, new Codec<>(Json::bytes, bytes -> List.of(Json.read(bytes, Long[].class))));

    /** Request: the group. */
    static final NodeCall<Long, BackupView> OPEN_BACKUP =
            new NodeCall<>("kv.backup.open", Codec.LONG, Codec.json(BackupView.class));

    /** Response: an encoded page, which the caller passes on to its client. */
    static final NodeCall<PageRequest, byte[]> READ_BACKUP =
            new NodeCall<>("kv.backup.read", new Codec<>(PageRequest::encode, PageRequest::decode), Codec.BYTES);

    /** Request: a backup's id. Keeps the node's part of it from expiring. */
    static final NodeCall<Long, Empty> KEEP_BACKUP = new NodeCall<>("kv.backup.keep", Codec.LONG, Codec.EMPTY);

    // The steps of a BackupCut, in order. Each but the first names the backup's id.
    static final NodeCall<BackupCut.Range, BackupCut.Leaders> CUT_SURVEY = new NodeCall<>(
            "kv.cut.survey",
            new Codec<>(
                    Json::bytes,
                    bytes -> bytes.length == 0
                            ? new BackupCut.Range(0, Long.MAX_VALUE)
                            : Json.read(bytes, BackupCut.Range.class)),
            Codec.json(BackupCut.Leaders.class));
    static final NodeCall<Long, Empty> CUT_PAUSE = new NodeCall<>("kv.cut.pause", Codec.LONG, Codec.EMPTY);
    static final NodeCall<BackupCut.Part, BackupView[]> CUT_OPEN =
            new NodeCall<>("kv.cut.open", Codec.json(BackupCut.Part.class), Codec.json(BackupView[].class));
    static final NodeCall<BackupCut.Part, BackupView[]> CUT_VIEWS =
            new NodeCall<>("kv.cut.views", Codec.json(BackupCut.Part.class), Codec.json(BackupView[].class));
    static final NodeCall<Long, Empty> CUT_VERIFY = new NodeCall<>("kv.cut.verify", Codec.LONG, Codec.EMPTY);
    static final NodeCall<BackupCut.End, Empty> CUT_END =
            new NodeCall<>("kv.cut.end", Codec.json(BackupCut.End.class), Codec.EMPTY);

    /**
     * Reads a replica's history; see {@link ClusterChanges}. The response is empty if the replica lacks the changes.
     */
    static final NodeCall<ChangeQuery, Optional<Changes>> CHANGES = new NodeCall<>(
            "kv.changes",
            new Codec<>(ChangeQuery::encode, ChangeQuery::decode),
            new Codec<>(
                    changes -> changes.map(Changes::encode).orElse(new byte[0]),
                    bytes -> bytes.length == 0 ? Optional.empty() : Optional.of(Changes.decode(bytes))));

    static final Duration TIMEOUT = Duration.ofSeconds(5);
    /** The timeout of status requests. A slower node is reported as down. */
    static final Duration POLL_TIMEOUT = Duration.ofSeconds(2);

    /** The timeout for nodes that already appear down. It is long enough to learn that a node is starting. */
    private static final Duration DOWN_TIMEOUT = Duration.ofMillis(300);

    /** The id of a backup's view, and the last key read from it. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record PageRequest(long view, byte[] after) {
        byte[] encode() {
            return ByteBuffer.allocate(Long.BYTES + after.length)
                    .putLong(view)
                    .put(after)
                    .array();
        }

        static PageRequest decode(byte[] bytes) {
            return new PageRequest(
                    ByteBuffer.wrap(bytes).getLong(), Arrays.copyOfRange(bytes, Long.BYTES, bytes.length));
        }
    }

    private NodeCalls() {}

    /** Asks each node for its report. Completes when all have answered or failed. */
    static CompletableFuture<Map<String, CompletableFuture<NodeReport>>> reports(
            NodeHost host, Collection<String> nodes) {
        return reports(host, nodes, node -> POLL_TIMEOUT);
    }

    /**
     * As {@link #reports(NodeHost, Collection)}, without waiting a second time for the nodes that are down in the view.
     */
    static CompletableFuture<Map<String, CompletableFuture<NodeReport>>> reports(NodeHost host, ClusterView view) {
        return reports(
                host,
                view.hosts().keySet(),
                node -> view.hosts().getOrDefault(node, ClusterView.Host.UP).up() ? POLL_TIMEOUT : DOWN_TIMEOUT);
    }

    private static CompletableFuture<Map<String, CompletableFuture<NodeReport>>> reports(
            NodeHost host, Collection<String> nodes, Function<String, Duration> timeout) {
        Map<String, CompletableFuture<NodeReport>> reports = new TreeMap<>();
        nodes.forEach(node -> reports.put(node, REPORT.call(host.calls(), node, Empty.EMPTY, timeout.apply(node))));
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
