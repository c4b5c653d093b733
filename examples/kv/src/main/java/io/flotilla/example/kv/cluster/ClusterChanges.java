package io.flotilla.example.kv.cluster;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.example.kv.api.Failure;
import io.flotilla.example.kv.api.HistoryGoneException;
import io.flotilla.example.kv.store.ChangeHistory;
import io.flotilla.example.kv.store.Changes;
import io.flotilla.example.kv.watch.ChangeQuery;
import io.flotilla.example.kv.watch.ChangeSource;
import io.flotilla.placement.PlacementConfig;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Reads changes from the histories of other nodes, and serves this node's. A request is an encoded {@link ChangeQuery}.
 * The response is encoded {@link Changes}, or empty if the node lacks them. Thread safe.
 */
public final class ClusterChanges implements ChangeSource {
    /** How long a node that does not answer, or that lags, is retried before its history counts as gone. */
    private static final long SEARCH_NS = 3_000_000_000L;

    private static final Executor AFTER_PAUSE =
            CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS, Runnable::run);

    private final NodeHost host;
    private final KeyReads reads;
    private final ClusterId clusterId;
    private final ChangeHistory history;
    private final int groups;

    /** By group: the node that last had changes, which is asked first. */
    private final Map<Integer, String> sources = new ConcurrentHashMap<>();

    /** The nodes whose last call failed, which are asked last. */
    private final Set<String> failing = ConcurrentHashMap.newKeySet();

    public ClusterChanges(NodeHost host, KeyReads reads, ClusterId clusterId, ChangeHistory history, int groups) {
        this.host = host;
        this.reads = reads;
        this.clusterId = clusterId;
        this.history = history;
        this.groups = groups;
        NodeCalls.CHANGES.register(host.calls(), this::serve);
    }

    private CompletableFuture<Optional<Changes>> serve(ChangeQuery query) {
        if (query.group() < 0 || query.group() >= groups) {
            throw new FlotillaException.InvalidRequest("there is no group " + query.group());
        }
        ChangeHistory.Group replica = history.ofReplica(query.group());
        return replica.whenAdvanced(query.after())
                .completeOnTimeout(false, query.waitMs(), TimeUnit.MILLISECONDS)
                .thenApply(advanced -> Optional.ofNullable(query.readFrom(replica)));
    }

    @Override
    public CompletableFuture<Long> clusterId() {
        return clusterId.get();
    }

    @Override
    public boolean isLocal(int group) {
        return reads.isLocal(group);
    }

    @Override
    public CompletableFuture<Long> confirmedPosition(int group) {
        return reads.appliedPosition(group);
    }

    @Override
    public CompletableFuture<Changes> fetch(ChangeQuery query) {
        Search search = new Search(query);
        search.startRound();
        return search.result;
    }

    /** Asks one node after the other for changes. */
    private final class Search {
        private final ChangeQuery query;
        private final long startNs = System.nanoTime();
        private final CompletableFuture<Changes> result = new CompletableFuture<>();
        private final ArrayDeque<String> candidates = new ArrayDeque<>();

        // What this round has found: a node that did not answer, and a node that may deliver the changes later.
        private boolean anyUnreachable;
        private boolean anyDelayed;

        Search(ChangeQuery query) {
            this.query = query;
        }

        void startRound() {
            PlacementConfig config = host.placement().cached();
            List<String> nodes = new ArrayList<>((config != null ? config.hosts() : host.addresses()).keySet());
            Collections.rotate(nodes, query.group()); // spreads the groups over their replicas
            String source = sources.get(query.group());
            Set<String> avoided = Set.copyOf(failing);
            nodes.sort(Comparator.comparingInt(node -> avoided.contains(node) ? 2 : node.equals(source) ? 0 : 1));
            candidates.addAll(nodes);
            anyUnreachable = false;
            anyDelayed = false;
            askNext();
        }

        private void askNext() {
            String node = candidates.poll();
            if (result.isDone()) {
                return;
            }
            if (node == null) {
                finishRound();
                return;
            }
            var unused = NodeCalls.CHANGES
                    .call(host.calls(), node, query, NodeCalls.POLL_TIMEOUT.plusMillis(query.waitMs()))
                    .thenAccept(response -> onResponse(node, response))
                    .whenComplete((nothing, failure) -> {
                        if (failure != null) {
                            failing.add(node);
                            anyUnreachable = true;
                            anyDelayed |= Failure.unwrap(failure) instanceof FlotillaException.Busy;
                        }
                        askNext();
                    });
        }

        private void onResponse(String node, Optional<Changes> response) {
            failing.remove(node);
            if (response.isEmpty()) {
                return;
            }
            Changes changes = response.get();
            if (changes.through() > query.after() || query.waitMs() > 0) {
                sources.put(query.group(), node);
                result.complete(changes);
            } else {
                anyDelayed = true;
            }
        }

        private void finishRound() {
            if ((anyUnreachable || anyDelayed) && System.nanoTime() - startNs < SEARCH_NS) {
                var unused = CompletableFuture.runAsync(this::startRound, AFTER_PAUSE)
                        .exceptionally(failure -> {
                            result.completeExceptionally(failure);
                            return null;
                        });
            } else if (anyDelayed) {
                result.completeExceptionally(new FlotillaException.Unavailable(
                        Outcome.NOT_APPLIED,
                        "the replicas with the history of group " + query.group() + " are lagging or busy; try again",
                        null));
            } else {
                // A node that is cut off must not claim that the history is gone.
                var unused = confirmedPosition(query.group())
                        .whenComplete((index, failure) -> result.completeExceptionally(
                                failure != null ? failure : new HistoryGoneException(query.group(), query.after())));
            }
        }
    }
}
