package io.flotilla.example.kv.node;

import io.flotilla.HostCalls;
import io.flotilla.example.kv.cluster.NodeCall.Empty;
import io.flotilla.example.kv.cluster.NodeCalls;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/**
 * Finds leaders that other nodes can reach but this node cannot, by querying them through the other nodes. This
 * distinguishes a network fault of this node, which clients can avoid by using another node, from a leader that is
 * down. Thread safe.
 */
final class HiddenLeaders {
    private static final Duration LEADS_TIMEOUT = Duration.ofMillis(1_500);
    private static final Duration RELAY_TIMEOUT = Duration.ofSeconds(2);
    private static final int MAX_RELAYS = 3;

    private final HostCalls calls;
    private final Set<String> inFlight = ConcurrentHashMap.newKeySet();

    /** For each unresponsive node, the value of {@link #relayOf}. */
    private final Map<String, String> relays = new ConcurrentHashMap<>();

    /** Rotates the choice of relays. Polling thread only. */
    private int round;

    /** @param leads whether this node leads a group that holds keys; must not block */
    HiddenLeaders(HostCalls calls, BooleanSupplier leads) {
        this.calls = calls;
        NodeCalls.LEADS.register(calls, request -> CompletableFuture.completedFuture(leads.getAsBoolean()));
        NodeCalls.RELAY_LEADS.register(calls, node -> NodeCalls.LEADS.call(calls, node, Empty.EMPTY, LEADS_TIMEOUT));
    }

    /**
     * Queries each unresponsive node through a few responsive ones, and drops the results for all other nodes. Does
     * not block.
     */
    void poll(List<String> unresponsive, List<String> responsive) {
        relays.keySet().retainAll(unresponsive);
        round++;
        for (String node : unresponsive) {
            if (inFlight.add(node)) {
                queryThroughRelays(node, responsive);
            }
        }
    }

    /** Starts with the relay that worked last, so that the result is stable; the others take turns. */
    private void queryThroughRelays(String node, List<String> responsive) {
        int last = responsive.indexOf(relayOf(node));
        int first = last >= 0 ? last : round;
        CompletableFuture<String> found = new CompletableFuture<>();
        CompletableFuture<?>[] answers = new CompletableFuture<?>[Math.min(MAX_RELAYS, responsive.size())];
        for (int i = 0; i < answers.length; i++) {
            String relay = responsive.get(Math.floorMod(first + i, responsive.size()));
            answers[i] = NodeCalls.RELAY_LEADS
                    .call(calls, relay, node, RELAY_TIMEOUT)
                    .thenAccept(leads -> found.complete(leads ? relay : ""));
        }
        var unusedAll = CompletableFuture.allOf(answers).whenComplete((all, failure) -> found.complete(""));
        var unused = found.thenAccept(relay -> {
            relays.put(node, relay);
            inFlight.remove(node);
        });
    }

    /** Returns the node through which {@code node} has answered that it leads a group; empty if there is none. */
    String relayOf(String node) {
        return relays.getOrDefault(node, "");
    }
}
