package io.flotilla.example.kv.cluster;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.example.kv.api.Failure;
import io.flotilla.model.GroupFeatures;
import io.flotilla.placement.PlacementConfig;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** Refuses TTLs, transactions and watches until all nodes run release 0.4. Thread safe. */
public final class UpgradeGate {
    private static final long RECHECK_NS = 200_000_000L;

    private final NodeHost host;
    private final Duration timeout;

    /** By group: the request that enables group time. A failed one is replaced. */
    private final Map<Long, CompletableFuture<?>> enabled = new ConcurrentHashMap<>();

    private volatile Check last = new Check(List.of(), System.nanoTime() - RECHECK_NS);

    private record Check(List<String> outdated, long atNs) {}

    public UpgradeGate(NodeHost host, Duration timeout) {
        this.host = host;
        this.timeout = timeout;
    }

    /** The members that ran an older release when they last connected. */
    List<String> outdatedNodes() {
        long nowNs = System.nanoTime();
        if (nowNs - last.atNs >= RECHECK_NS) {
            last = new Check(
                    host.addresses().keySet().stream()
                            .filter(node -> host.calls().lacksFeature(node, GroupFeatures.TIME) && isMember(node))
                            .toList(),
                    nowNs);
        }
        return last.outdated;
    }

    private boolean isMember(String node) {
        PlacementConfig config = host.placement().cached();
        return config != null
                ? config.hosts().containsKey(node)
                : host.info().groups().stream()
                        .anyMatch(group -> group.membership().voters().containsValue(node));
    }

    /** @throws FlotillaException.Unsupported if a member is known to run an older release */
    public void requireUpgradedNodes() {
        List<String> outdated = outdatedNodes();
        if (!outdated.isEmpty()) {
            throw new FlotillaException.Unsupported(
                    "TTLs, transactions and watches need release 0.4 on every node; upgrade "
                            + String.join(", ", outdated));
        }
    }

    /**
     * Completes once the group can apply TTLs and transactions. Group time is recorded in the membership, which keeps
     * older releases out of the group from then on. A failure has the outcome NOT_APPLIED.
     */
    CompletableFuture<?> prepare(long group) {
        CompletableFuture<?> known = enabled.get(group);
        if (known != null && !known.isCompletedExceptionally()) {
            return known;
        }
        CompletableFuture<?> request = CompletableFuture.runAsync(this::requireUpgradedNodes, Runnable::run)
                .thenCompose(nothing -> host.groups().enableTime(group, timeout))
                .exceptionally(failure -> {
                    Throwable cause = Failure.unwrap(failure);
                    throw cause instanceof FlotillaException.Unsupported unsupported
                            ? unsupported
                            : new FlotillaException.Unavailable(
                                    Outcome.NOT_APPLIED,
                                    "group " + group + " is unavailable: " + cause.getMessage(),
                                    cause);
                });
        enabled.put(group, request);
        return request;
    }
}
