package io.flotilla.host.bootstrap;

import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.Outcome;
import io.flotilla.ReplicaResolver;
import io.flotilla.engine.HostNetwork;
import io.flotilla.host.calls.Deadline;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.request.Futures;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Tells a group that does not exist from one whose replicas are down or starting. A leader lookup cannot, because it
 * finds only replicas that run. Thread safe.
 *
 * @param registry null on a host without placement
 */
public record MissingGroups(
        HostNetwork network,
        RequestIntake requests,
        GroupCreator creator,
        @Nullable GroupRegistry registry,
        @Nullable ReplicaResolver resolver) {
    /** The error for a group without a running replica: {@code Unavailable}, unless it is known to be absent. */
    public CompletableFuture<FlotillaException> explain(long groupId) {
        // This comes first, because the creation could end after the registry has answered.
        if (resolver != null && resolver.expects(groupId)) {
            return CompletableFuture.completedFuture(notRunning(groupId, "the cluster is starting"));
        }
        Duration timeout = Duration.ofNanos(requests.timings().responseTimeoutNs() * 3 / 4);
        GroupRegistry groups = registry;
        CompletableFuture<FlotillaException> answer = groups == null
                ? askHosts(groupId, timeout)
                : groups.isEnabled(timeout)
                        .thenCompose(enabled -> enabled
                                ? groups.state(groupId, timeout).thenApply(state -> errorFor(groupId, state))
                                : askHosts(groupId, timeout));
        return answer.exceptionally(cause -> notRunning(
                groupId, "it may exist: " + Futures.toFlotillaException(cause).getMessage()));
    }

    private static FlotillaException errorFor(long groupId, GroupState state) {
        return switch (state) {
            case ABSENT -> absent(groupId);
            case DESTROYED -> new FlotillaException.GroupDestroyed(Outcome.NOT_APPLIED, groupId);
            case CREATING, ACTIVE, FAILED -> notRunning(groupId, "the registry has it as " + state);
        };
    }

    private CompletableFuture<FlotillaException> askHosts(long groupId, Duration timeout) {
        Set<String> hosts = new TreeSet<>(network.addresses().addresses().keySet());
        hosts.removeIf(host -> !network.addresses().isServer(host));
        hosts.add(network.hostId());
        return creator.probe(groupId, 0, hosts, new Deadline(requests, timeout)).thenApply(answers -> {
            if (answers.count(BootstrapService.Status.NONE) == hosts.size()) {
                return absent(groupId);
            }
            return notRunning(
                    groupId,
                    answers.failures().isEmpty() ? "a host has a record of it" : "it may exist: " + answers.failures());
        });
    }

    private static FlotillaException absent(long groupId) {
        return FlotillaException.UnknownGroup.remote(
                "the cluster has no group " + groupId + "; check the id, or create the group");
    }

    private static FlotillaException notRunning(long groupId, String evidence) {
        return new FlotillaException.Unavailable(
                Outcome.NOT_APPLIED,
                "no running replica of group " + groupId + " was found, but " + evidence
                        + "; check the id, and start the hosts that are down",
                null);
    }
}
