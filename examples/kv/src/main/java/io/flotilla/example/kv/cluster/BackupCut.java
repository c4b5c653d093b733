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
import java.util.stream.Stream;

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

    /** The groups of one answer, which then fits in a frame even with the longest host id. */
    private static final int PAGE_GROUPS = 3_000;

    /** The leader of each group of which a node has an active voter. */
    record Leaders(Map<Long, String> byGroup) {}

    /** The groups {@code [from, to)}. */
    record Range(long from, long to) {}

    /**
     * The groups that one node captures.
     *
     * @param isPaged whether the answer may have only the first page of their views
     */
    record Part(long backup, List<Long> groups, boolean isPaged) {}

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
                range -> CompletableFuture.completedFuture(range).thenComposeAsync(this::leaders, executor));
        NodeCalls.CUT_PAUSE.register(host.calls(), backup -> pause.begin(backup).thenApply(drained -> Empty.EMPTY));
        NodeCalls.CUT_OPEN.register(
                host.calls(),
                part -> views.capture(part.backup(), part.groups())
                        .thenApply(own -> own.stream()
                                .limit(part.isPaged() ? PAGE_GROUPS : own.size())
                                .toArray(BackupView[]::new)));
        NodeCalls.CUT_VIEWS.register(
                host.calls(),
                part -> CompletableFuture.completedFuture(
                        views.viewsOf(part.backup(), part.groups()).toArray(BackupView[]::new)));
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
                .thenCompose(paused -> all(holders, node -> open(node, backup, requireNonNull(parts.get(node)))))
                .thenCompose(opened -> callAll(holders, NodeCalls.CUT_VERIFY, node -> backup)
                        .thenApply(verified -> opened.stream()
                                .flatMap(List::stream)
                                .sorted(Comparator.comparingLong(BackupView::id))
                                .toList()))
                .whenComplete((views, failure) -> {
                    // If this is lost, the pause and the views end by themselves.
                    var unused = callAll(nodes, NodeCalls.CUT_END, node -> new End(backup, failure == null));
                });
    }

    /** @param groups in ascending order, which is that of the views */
    private CompletableFuture<List<BackupView>> open(String node, long backup, List<Long> groups) {
        return NodeCalls.CUT_OPEN
                .call(host.calls(), node, new Part(backup, groups, true), NodeCalls.TIMEOUT)
                .thenCompose(first -> all(
                                pages(first.length, groups.size()),
                                page -> NodeCalls.CUT_VIEWS.call(
                                        host.calls(),
                                        node,
                                        new Part(backup, groups.subList((int) page.from(), (int) page.to()), true),
                                        NodeCalls.TIMEOUT))
                        .thenApply(rest -> Stream.concat(
                                        Arrays.stream(first), rest.stream().flatMap(Arrays::stream))
                                .toList()));
    }

    private static List<Range> pages(long from, long to) {
        return LongStream.iterate(from, first -> first < to, first -> first + PAGE_GROUPS)
                .mapToObj(first -> new Range(first, Math.min(to, first + PAGE_GROUPS)))
                .toList();
    }

    private <Q, R> CompletableFuture<List<R>> callAll(
            Collection<String> nodes, NodeCall<Q, R> call, Function<String, Q> request) {
        return all(nodes, node -> call.call(host.calls(), node, request.apply(node), NodeCalls.TIMEOUT));
    }

    /** Fails as soon as one call does, so that the pause does not wait for the others. */
    private static <T, R> CompletableFuture<List<R>> all(Collection<T> items, Function<T, CompletableFuture<R>> call) {
        List<CompletableFuture<R>> calls = items.stream().map(call).toList();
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
        nodes.forEach(node -> calls.put(node, leadersOn(node)));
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

    private CompletableFuture<Leaders> leadersOn(String node) {
        return all(
                        pages(0, config.groups()),
                        page -> NodeCalls.CUT_SURVEY.call(host.calls(), node, page, SURVEY_TIMEOUT))
                .thenApply(pages -> {
                    Map<Long, String> byGroup = new TreeMap<>();
                    pages.forEach(page -> byGroup.putAll(page.byGroup()));
                    return new Leaders(byGroup);
                });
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
    private CompletableFuture<Leaders> leaders(Range range) {
        Map<Long, String> leaders = new ConcurrentHashMap<>();
        List<CompletableFuture<?>> reads = new ArrayList<>();
        LongStream.range(range.from(), Math.min(range.to(), config.groups()))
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
