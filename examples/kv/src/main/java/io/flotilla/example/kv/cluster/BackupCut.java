package io.flotilla.example.kv.cluster;

import static java.util.Objects.requireNonNull;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.example.kv.api.AdminService.BackupView;
import io.flotilla.example.kv.api.Failure;
import io.flotilla.example.kv.cluster.NodeCall.Empty;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.store.KvQuery;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.LongStream;

/**
 * Captures all groups at one point in time. Any node coordinates, and every node serves the steps. Thread safe.
 *
 * <ol>
 *   <li>Survey: each group is assigned to a node that answers, preferably its leader.
 *   <li>Pause: each of these nodes holds back new writes, and waits for those in flight.
 *   <li>Open: each node captures its groups in one view.
 *   <li>Verify: linearizable reads show that no group has a write beyond its view.
 *   <li>End: writes continue.
 * </ol>
 *
 * <p>Every view is open before any is verified, so all equal the committed state between those two steps. That holds
 * without the pause, which only lets the verification succeed under load. A node that misses its pause, or ends it
 * early, can make the attempt fail, but not leave a hole.
 */
public final class BackupCut {
    /** Long enough for the elections after a node's crash. */
    private static final Duration SURVEY_TIME = Duration.ofSeconds(5);

    private static final Duration SURVEY_TIMEOUT = NodeCalls.POLL_TIMEOUT.plusSeconds(1);
    private static final long SURVEY_PAUSE_MS = 200;

    /** The leader of each group of which a node has an active voter. */
    record Leaders(Map<Long, String> byGroup) {}

    /** The groups that one node captures. */
    record Part(long backup, List<Long> groups) {}

    /** @param isValid false to discard the views */
    record End(long backup, boolean isValid) {}

    private final KvConfig config;
    private final NodeHost host;
    private final Executor executor;

    /** @param executor runs the steps that visit every group */
    public BackupCut(KvConfig config, NodeHost host, BackupViews views, WritePause pause, Executor executor) {
        this.config = config;
        this.host = host;
        this.executor = executor;
        NodeCalls.CUT_SURVEY.register(
                host.calls(),
                request -> CompletableFuture.completedFuture(request).thenComposeAsync(any -> leaders(), executor));
        NodeCalls.CUT_PAUSE.register(host.calls(), backup -> pause.begin(backup).thenApply(drained -> Empty.EMPTY));
        NodeCalls.CUT_OPEN.register(
                host.calls(),
                part -> views.capture(part.backup(), part.groups()).thenApply(own -> own.toArray(BackupView[]::new)));
        NodeCalls.CUT_VERIFY.register(
                host.calls(), backup -> views.verify(backup).thenApply(same -> Empty.EMPTY));
        NodeCalls.CUT_END.register(host.calls(), end -> {
            pause.end(end.backup());
            if (!end.isValid()) {
                views.discard(end.backup());
            }
            return CompletableFuture.completedFuture(Empty.EMPTY);
        });
    }

    /** Makes one attempt, and returns the views in the order of their groups. */
    CompletableFuture<List<BackupView>> take() {
        return survey(System.nanoTime()).thenCompose(this::take).exceptionally(failure -> {
            Throwable cause = Failure.unwrap(failure);
            throw cause instanceof FlotillaException.Unsupported unsupported
                    ? unsupported
                    : new FlotillaException.Unavailable(Outcome.NOT_APPLIED, String.valueOf(cause.getMessage()), cause);
        });
    }

    private CompletableFuture<List<BackupView>> take(Map<String, List<Long>> parts) {
        long backup = BackupViews.newId();
        Set<String> nodes = parts.keySet();
        List<String> holders = nodes.stream()
                .filter(node -> !requireNonNull(parts.get(node)).isEmpty())
                .toList();
        return callAll(nodes, NodeCalls.CUT_PAUSE, node -> backup)
                .thenCompose(paused ->
                        callAll(holders, NodeCalls.CUT_OPEN, node -> new Part(backup, requireNonNull(parts.get(node)))))
                .thenCompose(opened -> callAll(holders, NodeCalls.CUT_VERIFY, node -> backup)
                        .thenApply(verified -> opened.stream()
                                .flatMap(Arrays::stream)
                                .sorted(Comparator.comparingLong(BackupView::id))
                                .toList()))
                .whenComplete((views, failure) -> {
                    // If this is lost, the pause and the views end by themselves.
                    var unused = callAll(nodes, NodeCalls.CUT_END, node -> new End(backup, failure == null));
                });
    }

    /** Fails as soon as one call does, so that the pause does not wait for the others. */
    private <Q, R> CompletableFuture<List<R>> callAll(
            Collection<String> nodes, NodeCall<Q, R> call, Function<String, Q> request) {
        List<CompletableFuture<R>> calls = nodes.stream()
                .map(node -> call.call(host.calls(), node, request.apply(node), NodeCalls.TIMEOUT))
                .toList();
        CompletableFuture<List<R>> all = NodeCalls.all(calls)
                .thenApply(done -> calls.stream().map(CompletableFuture::join).toList());
        for (CompletableFuture<R> each : calls) {
            var unused = each.whenComplete((answer, failure) -> {
                if (failure != null) {
                    all.completeExceptionally(failure);
                }
            });
        }
        return all;
    }

    /** Returns the groups of each node that answers. Nothing is paused while a group has no leader. */
    private CompletableFuture<Map<String, List<Long>>> survey(long startNs) {
        Set<String> nodes = new TreeSet<>(host.addresses().keySet());
        nodes.add(config.hostId());
        Map<String, CompletableFuture<Leaders>> calls = new TreeMap<>();
        nodes.forEach(
                node -> calls.put(node, NodeCalls.CUT_SURVEY.call(host.calls(), node, Empty.EMPTY, SURVEY_TIMEOUT)));
        return NodeCalls.all(calls.values())
                .handleAsync((all, failure) -> assign(answers(calls)), executor)
                .exceptionallyCompose(failure -> Failure.unwrap(failure) instanceof FlotillaException.Unavailable
                                && System.nanoTime() - startNs < SURVEY_TIME.toNanos()
                        ? CompletableFuture.runAsync(
                                        () -> {},
                                        CompletableFuture.delayedExecutor(
                                                SURVEY_PAUSE_MS, TimeUnit.MILLISECONDS, Runnable::run))
                                .thenCompose(later -> survey(startNs))
                        : CompletableFuture.failedFuture(failure));
    }

    private static Map<String, Leaders> answers(Map<String, CompletableFuture<Leaders>> calls) {
        Map<String, Leaders> answers = new TreeMap<>();
        calls.forEach((node, call) -> {
            Throwable failure = NodeCalls.failure(call);
            if (failure instanceof FlotillaException.Unsupported) {
                throw new FlotillaException.Unsupported(
                        "node " + node + " cannot pause its writes: it is still starting");
            }
            if (failure == null) {
                answers.put(node, call.join());
            }
        });
        return answers;
    }

    /** A follower serves a group whose leadership was moving while the nodes answered. */
    private Map<String, List<Long>> assign(Map<String, Leaders> answers) {
        Map<Long, String> holders = new TreeMap<>();
        answers.forEach((node, known) -> known.byGroup().forEach((group, leader) -> {
            if (leader.equals(node) || (answers.containsKey(leader) && !holders.containsKey(group))) {
                holders.put(group, node);
            }
        }));
        if (holders.size() < config.groups()) {
            long first = LongStream.range(0, config.groups())
                    .filter(group -> !holders.containsKey(group))
                    .findFirst()
                    .orElseThrow();
            throw new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED,
                    (config.groups() - holders.size()) + " groups have no leader that answers, such as group " + first
                            + "; see flotilla-kv status",
                    null);
        }
        Map<String, List<Long>> parts = new TreeMap<>();
        answers.keySet().forEach(node -> parts.put(node, new ArrayList<>()));
        holders.forEach((group, node) -> requireNonNull(parts.get(node)).add(group));
        return parts;
    }

    /** Confirms each of this node's leaderships with a read, which also wakes an idle group before the pause. */
    private CompletableFuture<Leaders> leaders() {
        Map<Long, String> leaders = new ConcurrentHashMap<>();
        List<CompletableFuture<?>> reads = new ArrayList<>();
        LongStream.range(0, config.groups())
                .filter(host.reads()::hasActiveVoter)
                .forEach(group -> {
                    String leader = host.leader(group).hostId();
                    if (leader.equals(config.hostId())) {
                        reads.add(host.read(group, new KvQuery.ReadProgress(), NodeCalls.POLL_TIMEOUT)
                                .thenRun(() -> leaders.put(group, leader)));
                    } else {
                        leaders.put(group, leader);
                    }
                });
        return NodeCalls.all(reads).handle((all, failure) -> new Leaders(new TreeMap<>(leaders)));
    }
}
