package io.flotilla.example.kv.cluster;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProblemKind;
import io.flotilla.example.kv.api.ClusterStatus;
import io.flotilla.example.kv.api.HostPort;
import io.flotilla.example.kv.api.NodeReport;
import io.flotilla.example.kv.api.Release;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.security.AccessControl;
import io.flotilla.example.kv.store.KvStore;
import io.flotilla.example.kv.store.KvStoreException;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.spi.StoreInfo;
import java.io.File;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** Describes this node to the others and to Prometheus, and drains it on request. Thread safe. */
public final class LocalNode {
    private static final Set<ProblemKind> OF_PLACEMENT =
            Set.of(ProblemKind.MOVE_BLOCKED, ProblemKind.HOST_AVOIDED, ProblemKind.REGISTRY_BLOCKED);

    /** The size of the log store's write-ahead log, which compaction does not free. */
    private static final long FIXED_LOG_BYTES = 8 << 20;

    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(10);

    private final KvConfig config;
    private final NodeHost host;
    private final KvStore store;
    private final KvMetrics metrics;
    private final AccessControl access;
    private final Supplier<String> notReady;
    private volatile String thriftAddress = "";
    private volatile boolean draining;

    public LocalNode(
            KvConfig config,
            NodeHost host,
            KvStore store,
            KvMetrics metrics,
            AccessControl access,
            Supplier<String> notReady) {
        this.config = config;
        this.host = host;
        this.store = store;
        this.metrics = metrics;
        this.access = access;
        this.notReady = notReady;
    }

    /** Starts to answer other nodes, and registers the gauges. */
    public void start(Executor executor) {
        File disk = config.dataDir().toFile();
        NodeCalls.REPORT.register(host.calls(), request -> CompletableFuture.supplyAsync(this::report, executor));
        NodeCalls.DRAIN.register(host.calls(), this::drain);
        metrics.engine().monitor(host);
        metrics.gauge("ready", "1 if /readyz succeeds", () -> notReady.get().isEmpty() ? 1 : 0);
        metrics.gauge(
                "warnings",
                "Warnings that flotilla-kv status shows for this node",
                () -> warnings().size());
        metrics.gauge("state.disk.bytes", "Size of the state on disk", () -> usage().fileBytes());
        metrics.gauge("state.live.bytes", "Part of the state's file that is in use", () -> usage().liveBytes());
        metrics.gauge("disk.free.bytes", "Free space in the data directory", disk::getUsableSpace);
        metrics.gauge("disk.size.bytes", "Size of the data directory's file system", disk::getTotalSpace);
    }

    /** Publishes the Thrift port. Clients reach it under the host name of the Raft address. */
    public void setThriftPort(int port) {
        thriftAddress = new HostPort((config.address().isWildcard() ? config.listen() : config.address()).host(), port)
                .toString();
    }

    private CompletableFuture<List<Long>> drain(boolean undo) {
        draining = !undo;
        if (undo) {
            host.undrain();
            return CompletableFuture.completedFuture(List.of());
        }
        return host.drain(DRAIN_TIMEOUT);
    }

    private NodeReport report() {
        KvStore.Usage state = usage();
        StoreInfo log = host.info().store();
        PlacementConfig known = host.placement().cached();
        long diskBytes = state.fileBytes() + log.fileBytes() + snapshotBytes();
        return new NodeReport(
                Release.VERSION,
                config.advertised(),
                config.cluster().zone(),
                known == null ? 0 : known.version(),
                thriftAddress,
                notReady.get(),
                draining,
                warnings(),
                diskBytes,
                Math.max(0, diskBytes - state.liveBytes() - FIXED_LOG_BYTES),
                metrics.counters());
    }

    /**
     * The total size of the snapshot files, which remain after a restore or a move. A file deleted during the count is
     * skipped.
     */
    private long snapshotBytes() {
        File[] files =
                config.dataDir().resolve("raft").resolve("snapshots").toFile().listFiles();
        return files == null ? 0 : Arrays.stream(files).mapToLong(File::length).sum();
    }

    private KvStore.Usage usage() {
        try {
            return store.usage();
        } catch (KvStoreException e) {
            throw new FlotillaException.Unavailable(Outcome.NOT_APPLIED, String.valueOf(e.getMessage()), e);
        }
    }

    /** Returns this node's warnings, each with its remedy. */
    public List<ClusterStatus.Problem> warnings() {
        List<ClusterStatus.Problem> warnings = new ArrayList<>();
        BiConsumer<String, String> warn = (message, remedy) ->
                warnings.add(new ClusterStatus.Problem("warning", config.hostId() + ": " + message, remedy));
        if (!config.listen().isLoopback() && config.clients().authFile() == null) {
            warn.accept(
                    "HTTP is served beyond loopback without authentication, so anyone who reaches it can read all keys and remove nodes",
                    "set auth.file and http.tls");
        } else if (!config.listen().isLoopback() && !config.clients().https()) {
            warn.accept("tokens cross the network in plaintext", "set http.tls");
        }
        if (config.clients().authFile() != null && config.tls() == null && !thriftAddress.isEmpty()) {
            warn.accept(
                    "Thrift refuses every call, because it identifies clients by certificate",
                    "set tls.*, or omit thrift.port");
        }
        access.warnings().forEach(warning -> warn.accept(warning, AccessControl.WARNING_REMEDY));
        if (!access.problem().isEmpty()) {
            warn.accept(access.problem(), "correct the file; the previous rules stay in effect");
        }
        host.warnings()
                .forEach(message ->
                        warn.accept(message, "replace the node's TLS files; they are reloaded without a restart"));
        host.health().problemValues().stream()
                .filter(problem -> OF_PLACEMENT.contains(problem.kind()))
                .forEach(problem -> warn.accept(problem.text(), "fix the cause; placement then continues by itself"));
        return warnings;
    }
}
