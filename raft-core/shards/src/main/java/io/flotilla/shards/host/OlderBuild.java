package io.flotilla.shards.host;

import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.LeaderInfo;
import io.flotilla.NodeHost;
import io.flotilla.ReplicaRole;
import io.flotilla.shards.ShardScheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides for one replica which work its build leaves to a newer one. It declines the leadership in favour of a voter
 * that can lead, if that voter's build is newer, or has a name that this replica has met. A voter that keeps crashing,
 * or is slow, counts only for such a name. Without a voter, this build does the work. Thread safe, and no method
 * blocks.
 */
public final class OlderBuild {
    private static final Duration TRANSFER = Duration.ofSeconds(3);
    /** After transfers have failed for this long, their target counts for as long as unable to lead. */
    private static final long UNABLE_MS = 10_000;
    /** A transfer that takes longer has a target that lags, so a new leader then runs the calls that it knows. */
    private static final long NEW_LEADER_WAIT_MS = 1_500;

    private final long group;
    private final PeerBuilds peers;
    private final ShardScheduler scheduler;
    private final Supplier<@Nullable NodeHost> host;

    /** The last term in which this replica has run a call as the leader. */
    private volatile long servedTerm = -1;
    /** Whether the last review has found a voter to take over. */
    private volatile boolean declines;

    private volatile @Nullable String warning;

    // Guarded by this.
    /** The unknown names for which the replica declines. A peer's build has each, so callers cannot add others. */
    private final Set<String> met = new TreeSet<>();

    private final Map<String, Long> unableUntilMs = new HashMap<>();
    /** By voter: when the first of its failed transfers in this term has ended. */
    private final Map<String, Long> failingSinceMs = new HashMap<>();

    private long term = -1;
    /** An answer from before this term may be from before the voter could lead. */
    private long termSinceMs;

    private boolean transferring;

    /** The voter to which this replica has last handed the leadership; null once it has led again. */
    private @Nullable String handedTo;

    /** @param voter null if none is known to be wanted and to be able to lead */
    private record Successor(@Nullable String voter, Set<String> names, boolean awaitsAnswer) {}

    /** @param host gives null until the host is open */
    OlderBuild(long group, PeerBuilds peers, ShardScheduler scheduler, Supplier<@Nullable NodeHost> host) {
        this.group = group;
        this.peers = peers;
        this.scheduler = scheduler;
        this.host = host;
    }

    /**
     * Whether work must wait: for the voters' answers, or for a newer leader.
     *
     * @param unknown the names in the work that this build does not know; empty before a call
     */
    public boolean mustWait(Set<String> unknown) {
        NodeHost open = host.get();
        try {
            if (open == null) {
                return true;
            }
            LeaderInfo leader = open.leader(group);
            if (!peers.isOwn(leader.hostId())) {
                return !unknown.isEmpty() || declines || mayBeNewer(leader);
            }
            // A leader that has served goes on until its transfer succeeds, so that yielding stops no group.
            return (leader.term() != servedTerm || !unknown.isEmpty()) && leaderMustWait(open, unknown);
        } catch (FlotillaException e) {
            return true; // the replica has stopped
        }
    }

    /** A follower's query can always be repeated on the leader. A leader that drains, or is slow, still leads. */
    private boolean mayBeNewer(LeaderInfo leader) {
        PeerBuilds.Build build = leader.isKnown() ? peers.peer(leader.hostId()).build() : null;
        return build == null || build.isNewer();
    }

    private synchronized boolean leaderMustWait(NodeHost open, Set<String> unknown) {
        GroupInfo info = open.info(group);
        Successor successor = find(open, info, unknown, unknown.isEmpty());
        if (successor.voter != null) {
            if (met.addAll(unknown.stream().filter(successor.names::contains).toList()) || !declines) {
                scheduler.schedule(0, this::review);
            }
        }
        boolean waits = successor.awaitsAnswer
                || (successor.voter != null
                        && (!unknown.isEmpty() || scheduler.nowMs() - termSinceMs < NEW_LEADER_WAIT_MS));
        if (!waits && unknown.isEmpty() && info.replicaRole() == ReplicaRole.LEADER) {
            servedTerm = term;
        }
        return waits;
    }

    /** Hands the leadership over, or ends the declining if no newer voter is left. */
    synchronized void review() {
        NodeHost open = host.get();
        GroupInfo info = open == null ? null : infoOf(open);
        if (open == null || info == null) {
            met.clear();
            declines = false;
            warning = null;
            return;
        }
        Successor successor = find(open, info, met, true);
        String voter = successor.voter;
        if (voter == null && successor.awaitsAnswer) {
            return;
        }
        declines = voter != null;
        open.hooks().leadership().setOutdated(group, declines);
        boolean leads = info.replicaRole() == ReplicaRole.LEADER;
        if (voter == null) {
            met.clear();
        }
        if (transferring) {
            return;
        }
        if (leads) {
            handedTo = voter;
        }
        if (leads && voter != null) {
            transfer(open, voter, info);
        } else if (voter == null
                && handedTo != null
                && handedTo.equals(info.leader().hostId())
                && peers.peer(handedTo).isCongested()) {
            transfer(open, open.info().hostId(), info); // the newer voter cannot carry the groups that it got
        }
    }

    private void transfer(NodeHost open, String voter, GroupInfo info) {
        transferring = true;
        var unused = open.groups()
                .transferLeadership(group, voter, TRANSFER)
                .whenComplete(
                        (done, failure) -> onTransferEnded(voter, info.leader().term(), failure != null));
    }

    /** One failure says little against the target, because another transfer may have come first. */
    private synchronized void onTransferEnded(String voter, long fromTerm, boolean failed) {
        transferring = false;
        NodeHost open = host.get();
        GroupInfo info = open == null ? null : infoOf(open);
        long nowMs = scheduler.nowMs();
        if (failed
                && info != null
                && info.leader().term() == fromTerm
                && nowMs - failingSinceMs.computeIfAbsent(voter, first -> nowMs) >= UNABLE_MS) {
            failingSinceMs.remove(voter);
            unableUntilMs.put(voter, nowMs + UNABLE_MS);
        }
    }

    /** Looks for a voter that has one of the names or, with {@code orNewer}, a newer build. */
    private Successor find(NodeHost open, GroupInfo info, Set<String> names, boolean orNewer) {
        long nowMs = scheduler.nowMs();
        if (info.leader().term() != term) {
            term = info.leader().term();
            termSinceMs = nowMs;
            failingSinceMs.clear();
        }
        unableUntilMs.values().removeIf(untilMs -> untilMs <= nowMs);
        Successor found = new Successor(null, Set.of(), false);
        String passedOver = null;
        boolean leads = info.replicaRole() == ReplicaRole.LEADER;
        // Each group begins with another voter, so that the newer servers share the leaderships.
        var voters = new ArrayList<>(info.membership().voters().entrySet());
        Collections.rotate(voters, (int) (group % Math.max(1, voters.size())));
        for (Map.Entry<Long, String> voter : voters) {
            if (voter.getKey() == info.replicaId()) {
                continue;
            }
            // All voters are asked, in case the first one stops.
            PeerBuilds.Peer peer = peers.peer(voter.getValue());
            PeerBuilds.Build build = peer.build();
            // A congested leader may lose the group. A call with one of its names then waits until the link has room.
            boolean hasName = build != null
                    && !Collections.disjoint(build.names(), names)
                    && (leads || !(peer.isCongested() && peer.mayRecover()));
            boolean isNewer = orNewer && build != null && build.isNewer();
            String obstacle =
                    peer.obstacle(open, voter.getKey() == info.leader().replicaId());
            boolean isWanted = hasName || (isNewer && obstacle == null);
            boolean canLead = peer.canLead(group, open) && !unableUntilMs.containsKey(voter.getValue());
            boolean owesAnswer = leads
                    && (((build == null || isWanted) && peer.owesAnswerSince(termSinceMs, open))
                            || (isWanted && canLead && peer.mayRecover()));
            if (found.voter == null && owesAnswer) {
                found = new Successor(null, Set.of(), true);
            } else if (found.voter == null && build != null && isWanted && canLead) {
                found = new Successor(voter.getValue(), build.names(), false);
            } else if (leads && isNewer && peer.answers()) {
                passedOver =
                        "the older build of this server leads group " + group + ", and passes over the newer voter "
                                + voter.getValue() + ": "
                                + (obstacle != null ? obstacle : "it is drained or behind, or its replica differs");
            }
        }
        if (orNewer) {
            warning = found.voter == null ? passedOver : null;
        }
        return found;
    }

    /** Names a newer voter that is up, and that this leader has passed over; null if there is none. */
    @Nullable
    String warning() {
        return warning;
    }

    /** Null if the replica does not run. */
    private @Nullable GroupInfo infoOf(NodeHost open) {
        try {
            return open.info(group);
        } catch (FlotillaException e) {
            return null;
        }
    }
}
