package io.flotilla.host.balance;

import io.flotilla.FlotillaException;
import io.flotilla.codec.HostMessage;
import io.flotilla.config.LeaderBalancing;
import io.flotilla.engine.Engine;
import io.flotilla.engine.identity.PeerLoads;
import io.flotilla.host.calls.GroupCalls;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.host.replicas.LocalReplicas;
import io.flotilla.model.Membership;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.Backoff;
import io.flotilla.request.TransferRequest;
import io.flotilla.spi.EngineAgent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Evens out leaderships. Each host announces how many groups it leads, and transfers a leadership only to a preferred
 * host or to a host that leads at least two groups fewer. A balanced cluster therefore moves nothing. Under
 * placement, only the {@link LeaderEviction} runs. Runs on its own thread.
 */
public final class LeaderBalancer implements EngineAgent {
    /**
     * The interval at which the leader count is announced. It is shorter than any balancing interval, so that the
     * counts include the previous round's transfers.
     */
    private static final long ANNOUNCE_NS = 400_000_000L;

    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(5);

    /** A leadership transfer. {@code blockedWrites} completes with true if the transfer started and then failed. */
    private record Transfer(String toHost, CompletableFuture<Boolean> blockedWrites) {}

    private final LeaderBalancing settings;
    private final Engine engine;
    private final PeerLoads loads;
    private final LocalReplicas replicas;
    private final RequestIntake requests;
    private final String self;
    private final boolean balancesAlone;
    private final Supplier<@Nullable PlacementConfig> placement;
    private final LeaderEviction eviction;
    private final List<Transfer> transfers = new ArrayList<>();
    private final Backoff failedTargets = new Backoff(Duration.ofSeconds(2), Duration.ofSeconds(60));
    private long announceAtNs;
    private long roundAtNs;
    /**
     * The position in the list of led groups at which the next round continues. Rotating prevents failing transfers
     * from using up every round.
     */
    private int offset;

    /**
     * Creates a balancer.
     *
     * @param configured null if only placement balances leaders
     * @param placement the configuration of placement, if it has one
     */
    public LeaderBalancer(
            @Nullable LeaderBalancing configured,
            Engine engine,
            LocalReplicas replicas,
            RequestIntake requests,
            Supplier<@Nullable PlacementConfig> placement) {
        this.placement = placement;
        this.balancesAlone = configured != null;
        this.settings = PreferredHosts.guard(Objects.requireNonNullElse(configured, LeaderBalancing.DEFAULT));
        this.eviction = new LeaderEviction(settings, engine.network(), requests);
        this.engine = engine;
        this.loads = engine.network().incarnations().loads();
        this.replicas = replicas;
        this.requests = requests;
        this.self = engine.network().hostId();
        this.announceAtNs = requests.nowNs();
        this.roundAtNs = announceAtNs + settings.interval().toNanos();
    }

    @Override
    public String roleName() {
        return "balancer";
    }

    @Override
    public long nextDeadlineNs() {
        return announceAtNs;
    }

    @Override
    public int doWork() {
        long nowNs = requests.nowNs();
        if (nowNs - announceAtNs < 0) {
            return 0;
        }
        announceAtNs = nowNs + ANNOUNCE_NS;
        if (!engine.health().acceptsLeaders()) {
            return 0;
        }
        PlacementConfig config = placement.get();
        if (config == null && balancesAlone) {
            runAlone(nowNs);
        } else if (config != null && config.balancing().maxTransfers() > 0 && eviction.isDue(nowNs)) {
            eviction.run(
                    List.copyOf(replicas.all()),
                    group -> config.manages(group) || group == Placement.METADATA_GROUP,
                    host -> config.hosts().containsKey(host),
                    nowNs);
        }
        return 0;
    }

    static boolean leads(ReplicaHandle handle) {
        return handle.leader().replicaId() == handle.config().replicaId();
    }

    private void runAlone(long nowNs) {
        Collection<ReplicaHandle> all = replicas.all();
        List<ReplicaHandle> led = all.stream().filter(LeaderBalancer::leads).toList();
        if (engine.describeStuckCalls().isEmpty()) { // a host that sends no count is given no leaderships
            announce(led.size());
        }
        if (eviction.isDue(nowNs)) {
            eviction.run(List.copyOf(all), group -> true, loads.leaderCounts(nowNs)::containsKey, nowNs);
        }
        removeFinished(nowNs);
        if (nowNs - roundAtNs >= 0 && transfers.isEmpty()) {
            roundAtNs = nowNs + settings.interval().toNanos();
            Map<String, Integer> counts = loads.leaderCounts(nowNs);
            counts.keySet().removeIf(host -> failedTargets.isPaused(host, nowNs) || hasJustReturned(host));
            balance(led, counts);
        }
    }

    /** A peer forgets all announcements when it reconnects. It must not learn the count before the slowness. */
    private void announce(int leaders) {
        HostMessage.Condition condition = loads.lastCondition(self);
        if (condition != null && condition.slow()) {
            engine.workers().broadcast(condition);
        }
        engine.workers().broadcast(new HostMessage.LeaderCount(leaders));
    }

    /**
     * Whether the host has missed announcements in a silence that is not judged yet, so its link may turn out to be
     * bad.
     */
    private boolean hasJustReturned(String host) {
        return engine.network().links().silences(host).pendingNs() > 3 * ANNOUNCE_NS;
    }

    private void removeFinished(long nowNs) {
        transfers.removeIf(transfer -> {
            boolean done = transfer.blockedWrites.isDone();
            if (done && transfer.blockedWrites.join()) {
                failedTargets.onFailure(transfer.toHost, "a leadership transfer failed", nowNs);
            }
            return done;
        });
    }

    private void balance(List<ReplicaHandle> led, Map<String, Integer> counts) {
        for (int seen = 0; seen < led.size() && transfers.size() < settings.maxTransfers(); seen++) {
            offset = (offset + 1) % led.size();
            long groupId = led.get(offset).config().groupId();
            Membership membership = led.get(offset).membership();
            String target =
                    membership.isChanging() ? null : target(groupId, membership, led.size() - transfers.size(), counts);
            if (target != null) {
                counts.merge(target, 1, Integer::sum);
                TransferRequest request = TransferRequest.optional(
                        groupId, GroupCalls.voterOn(membership, target), TRANSFER_TIMEOUT.toNanos());
                transfers.add(new Transfer(
                        target,
                        requests.submit(request)
                                .handle((nothing, cause) -> cause instanceof FlotillaException.LeadershipLost
                                        || cause instanceof FlotillaException.DeadlineExceeded)));
            }
        }
    }

    private @Nullable String target(long groupId, Membership membership, int ownCount, Map<String, Integer> counts) {
        List<String> candidates = settings.candidates(
                groupId,
                membership.voters().values().stream()
                        .filter(host -> host.equals(self)
                                || (counts.containsKey(host)
                                        && eviction.reachesAsMany(host, membership, requests.nowNs())))
                        .toList(),
                host -> loads.isSlow(host, requests.nowNs()));
        return candidates.stream()
                .filter(host -> !host.equals(self))
                .min(Comparator.comparingInt(host -> counts.getOrDefault(host, 0)))
                .filter(host -> !candidates.contains(self) || counts.getOrDefault(host, 0) <= ownCount - 2)
                .orElse(null);
    }
}
