package io.flotilla.host.placement;

import io.flotilla.Problem;
import io.flotilla.config.LeaderBalancing;
import io.flotilla.host.balance.PreferredHosts;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.MembershipEdit;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.Move;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.placement.Planner;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.spi.EngineAgent;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the planner's moves while this host leads the metadata group. Runs on its own thread.
 *
 * <p>A round observes the memberships first and then reads the configuration linearizably. Each move is conditional on
 * the observed membership index. If a later driver has changed the group since the observation, the move fails. If the
 * later driver changed the group before the observation, this driver reads a configuration at least as new as the one
 * that the later driver used. So a deposed driver cannot undo its successor's work. A move that has begun is recorded
 * in the group's own membership, and continues without any driver.
 *
 * <p>A poll visits every replica, so the driver works through a plan's leadership transfers before it polls again. An
 * outdated transfer changes no membership, and its leader refuses it unless the target can serve.
 */
final class PlacementDriver implements EngineAgent {
    private static final Logger LOG = LoggerFactory.getLogger(PlacementDriver.class);

    private static final long TICK_NS = 100_000_000L;
    private static final long IDLE_NS = 1_000_000_000L;
    /** The pause between idle rounds grows by this much per group, because a round visits every replica. */
    private static final long IDLE_NS_PER_GROUP = 200_000L;
    /** A plan's transfers postpone the next round by at most this many idle pauses, because repairs wait for it. */
    private static final int PAUSES_PER_PLAN = 10;

    private record Round(
            RegistryState registry,
            ClusterView view,
            @Nullable PlacementConfig config) {}

    /** Membership changes, and the groups whose changes are in progress. */
    private record Plan(
            long version, List<Move> moves, List<ClusterView.Group> moving, ClusterView view, MoveBudget budget) {}

    /** The leadership transfers of a plan that have not started. */
    private record Backlog(ArrayDeque<Move> moves, int maxTransfers, long expiresNs) {}

    private record Transfer(String toHost, CompletableFuture<?> result) {}

    private final PlacementContext host;
    private final HostPlacement placement;
    private final LeaderBalancing leaders;
    private final RegistryReconciler reconciler;
    private final Reductions reductions;
    private final Obstacles obstacles = new Obstacles();
    private final List<CompletableFuture<?>> inFlight = new ArrayList<>();
    /** The transfers in {@link #inFlight}, whose results are looked at in the next round. */
    private final List<Transfer> transfers = new ArrayList<>();

    private @Nullable CompletableFuture<Round> round;
    /** The moves of the last round, which wait for the sizes of their groups. */
    private @Nullable CompletableFuture<Plan> plan;

    private @Nullable Backlog backlog;

    private long tickAtNs;
    private long roundAtNs;
    private long plannedVersion;

    PlacementDriver(PlacementContext host, HostPlacement placement, RegistryReconciler reconciler) {
        this.reconciler = reconciler;
        this.host = host;
        this.reductions = new Reductions(host);
        this.placement = placement;
        this.leaders = PreferredHosts.guard(host.leaderBalancing());
        tickAtNs = host.network().clock().nanoTime();
        roundAtNs = tickAtNs;
    }

    @Override
    public String roleName() {
        return "placement";
    }

    @Override
    public long nextDeadlineNs() {
        return tickAtNs;
    }

    @Override
    public int doWork() {
        long nowNs = host.network().clock().nanoTime();
        if (nowNs - tickAtNs >= 0) {
            tickAtNs = nowNs + TICK_NS;
            inFlight.removeIf(CompletableFuture::isDone);
            try {
                if (inFlight.isEmpty()) {
                    advance(nowNs);
                }
            } catch (RuntimeException e) {
                LOG.warn("placement skips a round: {}", e.toString());
            }
        }
        return 0;
    }

    private void advance(long nowNs) {
        ReplicaHandle metadata = host.replicas().get(Placement.METADATA_GROUP);
        CompletableFuture<Round> finished = round;
        round = null;
        Plan sized = plan == null ? null : plan.join();
        plan = null;
        // A failed transfer shows that the plan is outdated.
        Backlog rest =
                transfers.stream().anyMatch(transfer -> transfer.result.isCompletedExceptionally()) ? null : backlog;
        backlog = null;
        transfers.stream()
                .filter(transfer -> transfer.result.isCompletedExceptionally())
                .forEach(transfer -> obstacles.onTransferFailed(transfer.toHost, nowNs));
        transfers.clear();
        if (metadata == null
                || !metadata.status().isActive()
                || metadata.leader().replicaId() != metadata.config().replicaId()) {
            obstacles.clear();
            reconciler.onNotLeader();
            placement.publishProblems(List.of());
            if (placement.beginRefreshIfDue(nowNs)) {
                inFlight.add(placement.read(timeout()));
            }
        } else if (sized != null && sized.version == placement.version()) {
            startMovesWithinBudget(sized);
            scheduleRound(sized.view, nowNs);
        } else if (finished != null) {
            planAndStartMoves(finished.join(), nowNs);
        } else if (reconciler.takeChanged()
                || nowNs - (rest == null ? roundAtNs : rest.expiresNs) >= 0
                || plannedVersion != placement.version()) {
            roundAtNs = nowNs + IDLE_NS;
            plannedVersion = placement.version();
            long version = plannedVersion;
            round = placement
                    .readRegistry(timeout())
                    .thenCompose(registry -> placement
                            .pollHosts(version, timeout())
                            .thenCompose(view ->
                                    placement.read(timeout()).thenApply(config -> new Round(registry, view, config))));
            inFlight.add(round);
        } else if (rest != null) {
            startTransfers(rest);
        }
    }

    private void planAndStartMoves(Round observed, long nowNs) {
        PlacementConfig config = observed.config;
        if (config == null
                || !observed.view.hosts().keySet().containsAll(config.hosts().keySet())) {
            return;
        }
        ClusterView view = obstacles.update(config, observed.view, nowNs);
        List<Move> moves = obstacles.sortMoves(Planner.plan(config, view, leaders), view, nowNs);
        Set<Long> planned = new TreeSet<>();
        moves.stream().filter(move -> move.reason() != Move.Reason.LEADER).forEach(move -> planned.add(move.groupId()));
        Departures departures = new Departures(config, observed.registry, view);
        List<Problem> problems = new ArrayList<>(obstacles.describe(config, view, departures, planned, nowNs));
        problems.addAll(reductions.update(nowNs));
        if (config.registry()) {
            problems.addAll(reconciler.reconcile(config, observed.registry, view));
        }
        placement.publishProblems(List.copyOf(problems));
        replaceBlockedLeaders(config, view);
        startMoves(moves, planned, config, view);
        // A view taken before a host was marked as leaving may lack a group that has since been created on that
        // host.
        if (config.version() == plannedVersion) {
            dropHosts(config, departures.droppableHosts());
        }
        scheduleRound(view, nowNs);
    }

    private void startMoves(List<Move> moves, Set<Long> planned, PlacementConfig config, ClusterView view) {
        PlacementConfig.Balancing limits = config.balancing();
        // Moves that are stuck, or are about to be replaced, must not count against the limits on concurrent moves.
        List<ClusterView.Group> moving = view.groups().stream()
                .filter(group -> group.isMoving()
                        && !planned.contains(group.groupId())
                        && Obstacles.moveProblem(group, view) == null)
                .toList();
        if (planned.isEmpty()) {
            if (moving.isEmpty()) {
                long expiresNs = host.network().clock().nanoTime() + PAUSES_PER_PLAN * idlePauseNs(view);
                startTransfers(new Backlog(new ArrayDeque<>(moves), limits.maxTransfers(), expiresNs));
            }
        } else if (moving.size() < limits.maxMoves()) {
            Map<Long, ClusterView.Group> groups = new TreeMap<>();
            view.groups().forEach(group -> groups.put(group.groupId(), group));
            List<ClusterView.Group> measured = new ArrayList<>(moving);
            moves.forEach(move -> measured.add(Objects.requireNonNull(groups.get(move.groupId()))));
            plan = ReplicaSizes.fetch(host, measured)
                    .thenApply(sizes -> new Plan(config.version(), moves, moving, view, new MoveBudget(limits, sizes)));
            inFlight.add(plan);
        }
    }

    private void startTransfers(Backlog rest) {
        while (!rest.moves.isEmpty() && inFlight.size() < rest.maxTransfers) {
            Move move = rest.moves.remove();
            String target = move.to().get(0);
            trackTransfer(target, host.calls().transferIfResponsive(move.groupId(), target, timeout()));
        }
        backlog = rest.moves.isEmpty() ? null : rest;
    }

    private void startMovesWithinBudget(Plan sized) {
        for (ClusterView.Group group : sized.moving) {
            sized.budget.add(
                    group.groupId(),
                    group.replicas().stream()
                            .filter(ClusterView.Replica::isMoving)
                            .map(ClusterView.Replica::hostId)
                            .distinct()
                            .toList());
        }
        for (Move move : sized.moves) {
            List<String> working = move.changedHosts().stream()
                    .filter(id -> sized.view
                            .hosts()
                            .getOrDefault(id, ClusterView.Host.UP)
                            .up())
                    .toList();
            if (!reductions.isRefused(move.groupId()) && sized.budget.tryAdd(move.groupId(), working)) {
                inFlight.add(reductions
                        .permits(move, sized.view)
                        .thenCompose(
                                permitted -> permitted ? reconfigure(move) : CompletableFuture.completedFuture(null)));
            }
        }
    }

    private void scheduleRound(ClusterView view, long nowNs) {
        roundAtNs = inFlight.isEmpty() ? nowNs + idlePauseNs(view) : nowNs;
    }

    private static long idlePauseNs(ClusterView view) {
        return IDLE_NS + IDLE_NS_PER_GROUP * view.groups().size();
    }

    /** Transfers leadership away from leaders that block a move, for example because they cannot take a snapshot. */
    private void replaceBlockedLeaders(PlacementConfig config, ClusterView view) {
        for (ClusterView.Group group : view.groups()) {
            boolean managed = config.manages(group.groupId()) || group.groupId() == Placement.METADATA_GROUP;
            String successor = managed && group.isMoving() ? Obstacles.successorOfBlockedLeader(group, view) : null;
            if (successor != null
                    && transfers.size() < Math.max(1, config.balancing().maxTransfers())) {
                trackTransfer(successor, host.calls().transfer(group.groupId(), successor, timeout()));
            }
        }
    }

    private void trackTransfer(String toHost, CompletableFuture<?> result) {
        transfers.add(new Transfer(toHost, result));
        inFlight.add(result);
    }

    private CompletableFuture<Membership> reconfigure(Move move) {
        LOG.info(
                "moving group {} from {} to {} ({})",
                move.groupId() == Placement.METADATA_GROUP ? "metadata" : move.groupId(),
                move.from(),
                move.to(),
                move.reason());
        SortedMap<String, MemberSpec> target = new TreeMap<>();
        move.to().forEach(id -> target.put(id, MemberSpec.voter("")));
        // Run the change on the leader, because the plan uses the leader's view of lost members, which the local
        // replica may not share. A timeout leaves the change pending, and the next round sees it.
        return host.calls()
                .changeOnLeader(move.groupId(), new MembershipEdit.Replace(target, move.membershipIndex()), timeout());
    }

    private void dropHosts(PlacementConfig config, Set<String> empty) {
        if (!empty.isEmpty()) {
            Map<String, PlacementConfig.Host> remaining = new TreeMap<>(config.hosts());
            remaining.keySet().removeAll(empty);
            inFlight.add(placement.replace(config.withHosts(remaining), timeout()));
        }
    }

    private Duration timeout() {
        return host.requests().attemptTimeout();
    }
}
