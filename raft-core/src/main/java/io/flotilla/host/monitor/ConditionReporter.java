package io.flotilla.host.monitor;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.codec.HostMessage;
import io.flotilla.engine.Engine;
import io.flotilla.engine.flow.PeerLink;
import io.flotilla.engine.flow.PeerLinks;
import io.flotilla.engine.identity.AddressBook;
import io.flotilla.engine.identity.PeerLoads;
import io.flotilla.host.replicas.LocalReplicas;
import io.flotilla.model.Membership;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.spi.EngineAgent;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Estimates how long this host's commits would take, compares that with its peers, and announces its
 * {@link HostMessage.Condition}. The estimate uses flush times and round trips, so it does not depend on which groups
 * the host leads. It also announces the bad links, and that this host has replicas. An idle, healthy host sends nothing
 * to the members of its groups. Runs on its own thread.
 */
public final class ConditionReporter implements EngineAgent {
    private static final long PERIOD_NS = 1_000_000_000L;
    private static final long MS = 1_000_000;
    private static final int SAMPLED_GROUPS = 64;

    /** The announcements after the last flush. They let the estimates of all hosts settle. */
    private static final int TRAILING_PERIODS = 3;

    /** The time for a commit of one group, with this host or another voter as its leader. */
    private record Estimate(long ownNs, long peersNs) {}

    private final Engine engine;
    private final LocalReplicas replicas;
    private final PeerLoads loads;
    private final String self;
    private final Slowness slowness = new Slowness();
    private final LinkReporter linkReporter;
    private final AtomicBoolean probing = new AtomicBoolean();
    private volatile List<Problem> problems = List.of();
    private long dueNs;
    private long flushNs;
    private int idlePeriods = TRAILING_PERIODS;

    public ConditionReporter(Engine engine, LocalReplicas replicas) {
        this.engine = engine;
        this.replicas = replicas;
        this.linkReporter = new LinkReporter(engine.network(), engine.workers(), replicas);
        this.loads = engine.network().incarnations().loads();
        this.self = engine.network().hostId();
        this.dueNs = engine.network().clock().nanoTime() + PERIOD_NS;
    }

    @Override
    public String roleName() {
        return "condition";
    }

    @Override
    public long nextDeadlineNs() {
        return dueNs;
    }

    /** One problem if this host is slow. Thread safe. */
    public List<Problem> problems() {
        return problems;
    }

    @Override
    public int doWork() {
        long nowNs = engine.network().clock().nanoTime();
        if (nowNs - dueNs < 0) {
            return 0;
        }
        dueNs = nowNs + PERIOD_NS;
        engine.snapshots().space().reports().expire(nowNs);
        long measuredNs = engine.health().takeShortestFlushNs();
        flushNs = measuredNs == Long.MAX_VALUE ? flushNs : measuredNs;
        boolean active = measuredNs != Long.MAX_VALUE
                || slowness.isSuspect()
                || engine.health().isStoreBlocked()
                || loads.hasLocalLag(nowNs);
        idlePeriods = active ? 0 : Math.min(idlePeriods, TRAILING_PERIODS) + 1;
        Set<String> peers = new TreeSet<>();
        if (idlePeriods <= TRAILING_PERIODS && engine.health().failure() == null) {
            List<Membership> groups = replicas.sample(SAMPLED_GROUPS).stream()
                    .filter(handle -> !handle.isRemoved())
                    .map(ReplicaHandle::membership)
                    .filter(members -> members.voters().containsValue(self))
                    .toList();
            groups.forEach(members -> peers.addAll(otherVoters(members, nowNs)));
            announce(medianEstimate(groups, nowNs), nowNs);
        }
        linkReporter.report(peers, nowNs);
        engine.network().links().probe(peers);
        announceReplicas();
        return 0;
    }

    /** A peer that shares no group with this host would otherwise take it for a client, and refer no lookup to it. */
    private void announceReplicas() {
        AddressBook addresses = engine.network().addresses();
        if (replicas.sample(1).isEmpty() || addresses.ownAddress().isEmpty()) {
            return;
        }
        HostMessage referral = new HostMessage.Referral(self, addresses.ownAddress());
        new TreeMap<>(engine.network().connections()).forEach((peer, connection) -> {
            if (connection.connected() && !addresses.isMember(peer)) {
                engine.workers().send(peer, referral);
            }
        });
    }

    private void announce(Estimate estimate, long nowNs) {
        slowness.compare(estimate.ownNs, estimate.peersNs);
        if (!slowness.isSlow()) {
            problems = List.of();
        } else if (problems.isEmpty()) {
            problems = List.of(Problem.of(
                    ProblemKind.HOST_SLOW,
                    "this host is slow: its commits took about " + estimate.ownNs / MS
                            + " ms, and those of its peers " + estimate.peersNs / MS + " ms; check its disk ("
                            + flushNs / MS
                            + " ms per flush) and its distance from them"));
        }
        if (slowness.isSuspect() && flushNs > estimate.peersNs && probing.compareAndSet(false, true)) {
            engine.probeStore(() -> probing.set(false));
        }
        HostMessage.Condition condition = new HostMessage.Condition(
                flushNs,
                estimate.ownNs,
                slowness.isSlow(),
                loads.hasLocalLag(nowNs),
                engine.health().isStoreBlocked());
        loads.onCondition(self, condition, nowNs);
        engine.workers().broadcast(condition);
    }

    private Estimate medianEstimate(List<Membership> groups, long nowNs) {
        List<Estimate> sorted = groups.stream()
                .flatMap(members -> estimate(members, nowNs).stream())
                .sorted(Comparator.comparingLong(Estimate::ownNs).thenComparingLong(Estimate::peersNs))
                .toList();
        return sorted.isEmpty() ? new Estimate(0, 0) : sorted.get(sorted.size() / 2);
    }

    /** A leader waits for its own flush, and for the fastest majority. Empty if a responsive voter is not measured. */
    private Optional<Estimate> estimate(Membership members, long nowNs) {
        List<Long> responsesNs = new ArrayList<>();
        List<Long> commitsNs = new ArrayList<>();
        for (String host : otherVoters(members, nowNs)) {
            HostMessage.Condition peer = loads.lastCondition(host);
            long roundTripNs = roundTripNs(host);
            if (peer == null || roundTripNs == 0) {
                return Optional.empty();
            }
            responsesNs.add(roundTripNs + peer.flushNs());
            commitsNs.add(peer.commitNs() > 0 ? peer.commitNs() : Long.MAX_VALUE);
        }
        // A witness gets an entry only after a second voter has it, so it does not speed up a commit.
        int needed = members.voters().size() / 2;
        Collections.sort(responsesNs);
        Collections.sort(commitsNs);
        // A peer's estimate may come from its other groups. It is fast in this group only if a majority is.
        long peersNs = commitsNs.size() > needed ? commitsNs.get(needed) : Long.MAX_VALUE;
        return needed == 0 || responsesNs.size() < needed
                ? Optional.empty()
                : Optional.of(new Estimate(Math.max(flushNs, responsesNs.get(needed - 1)), peersNs));
    }

    /**
     * The shortest recent round trip, which ignores ordinary queues but takes seconds to rise. Flow control keeps such
     * queues far below an election timeout, so a longer round trip counts at once. Zero if it is unknown.
     */
    private long roundTripNs(String host) {
        PeerLink link = engine.network().links().link(host);
        long shortestNs = link.roundTripNs();
        long lastNs = link.lastRoundTripNs();
        return shortestNs > 0 && lastNs > engine.network().links().timings().electionTimeoutNs() ? lastNs : shortestNs;
    }

    /** The hosts of the other voters that are not silent. */
    private List<String> otherVoters(Membership members, long nowNs) {
        PeerLinks links = engine.network().links();
        return members.voters().values().stream()
                .filter(host -> !host.equals(self)
                        && !links.isSilent(host, links.timings().attemptTimeoutNs(), nowNs))
                .toList();
    }
}
