package io.flotilla.host.recovery;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.FlotillaException;
import io.flotilla.host.calls.Deadline;
import io.flotilla.host.calls.HostService;
import io.flotilla.host.calls.ServiceCodec;
import io.flotilla.host.replicas.Copies;
import io.flotilla.host.replicas.CurrentMembers;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.request.Futures;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Tells a host that has lost its disk how many groups of a peer still wait for its replicas. Thread safe. */
final class AwaitedReplicas {
    /** The request is the caller's host id, and the answer the number of groups. */
    private static final HostService<String, Long> SERVICE = new HostService<>(
            "flotilla.member.awaited",
            new ServiceCodec<>(hostId -> hostId.getBytes(UTF_8), in -> new String(ServiceCodec.remaining(in), UTF_8)),
            ServiceCodec.LONG);

    private final RecoveryContext host;

    AwaitedReplicas(RecoveryContext host) {
        this.host = host;
        // It visits every replica, which takes too long for a step worker.
        host.hostCalls()
                .register(
                        SERVICE,
                        hostId -> CompletableFuture.supplyAsync(() -> count(hostId), host.engine()::runOnPool));
    }

    CompletableFuture<Long> ask(String peer) {
        return host.hostCalls()
                .call(peer, SERVICE, host.hostId(), host.requests().attemptTimeout())
                .exceptionallyCompose(
                        cause -> Futures.toFlotillaException(cause) instanceof FlotillaException.Unsupported
                                ? countInView(peer)
                                : CompletableFuture.failedFuture(cause));
    }

    /** A peer of release 0.6 reports its groups only to placement, and only once this host knows the configuration. */
    private CompletableFuture<Long> countInView(String peer) {
        Placement placement = host.copies().placement().get();
        if (placement == null) {
            return CompletableFuture.completedFuture(0L);
        }
        Duration timeout = host.requests().attemptTimeout();
        return placement
                .read(timeout)
                .thenCompose(config -> config == null || !config.hosts().containsKey(peer)
                        ? CompletableFuture.completedFuture(0L)
                        : placement.observe(timeout).thenApply(view -> count(view, config, peer)))
                .exceptionallyCompose(
                        cause -> Futures.toFlotillaException(cause) instanceof FlotillaException.UnknownGroup
                                ? CompletableFuture.completedFuture(0L)
                                : CompletableFuture.failedFuture(cause));
    }

    private long count(ClusterView view, PlacementConfig config, String peer) {
        ClusterView.Host reporter = view.hosts().get(peer);
        if (reporter == null || !reporter.up()) {
            throw Deadline.notYet(peer + " has not reported its groups");
        }
        return view.groups().stream()
                .filter(group -> group.replicas().stream()
                        .filter(replica -> replica.hostId().equals(host.hostId()))
                        .findFirst()
                        .map(own -> own.lost() || own.isJoining())
                        .orElseGet(() -> mayBePlaced(group.groupId(), host.hostId())
                                && group.replicas().size() < config.replicasOf(group.groupId())))
                .count();
    }

    /** Failed and stopped replicas do not count, because their memberships stay outdated. */
    private long count(String hostId) {
        long starting = host.lifecycle().slots.unstarted().stream()
                .filter(entry -> awaits(entry.group.groupId(), CurrentMembers.ofStopped(entry), hostId))
                .count();
        return starting
                + host.replicas().all().stream()
                        .filter(handle -> !handle.isRemoved()
                                && !handle.status().hasFailed()
                                && awaits(handle.config().groupId(), CurrentMembers.ofRunning(handle), hostId))
                        .count();
    }

    private boolean awaits(long groupId, List<Membership> memberships, String hostId) {
        return memberships.stream().anyMatch(membership -> awaits(groupId, membership, hostId));
    }

    private boolean awaits(long groupId, Membership membership, String hostId) {
        Copies copies = host.copies();
        if (!membership.hasHost(hostId)) {
            return mayBeAdded(groupId, membership, hostId);
        }
        return membership.members().values().stream()
                .filter(member -> member.hostId().equals(hostId))
                .anyMatch(member -> member.role() != MemberRole.LEARNER
                        ? copies.isLost(groupId, member)
                        : member.target() != MemberRole.LEARNER
                                && (!copies.isPlaced(groupId) || copies.missingVoters(groupId, membership) > 0));
    }

    /** Placement may remove a lost member in one change, and add its host again in the next. */
    private boolean mayBeAdded(long groupId, Membership membership, String hostId) {
        PlacementConfig config = host.copies().config();
        return config != null
                && mayBePlaced(groupId, hostId)
                && membership.voters().size() == membership.members().size()
                && membership.voters().containsValue(host.hostId())
                && membership.voters().size() < config.replicasOf(groupId);
    }

    private boolean mayBePlaced(long groupId, String hostId) {
        PlacementConfig config = host.copies().config();
        PlacementConfig.Host placed = config == null ? null : config.hosts().get(hostId);
        return config != null
                && placed != null
                && !placed.leaving()
                && config.pins().getOrDefault(groupId, List.of(hostId)).contains(hostId)
                && host.copies().isPlaced(groupId);
    }
}
