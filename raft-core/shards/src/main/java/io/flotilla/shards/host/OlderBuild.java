package io.flotilla.shards.host;

import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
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
 * Decides for one replica what becomes of work with a field, an event or a command that its build does not know. While
 * a voter knows the name and can lead, the work waits, and the replica declines the leadership in favour of that
 * voter. Otherwise this build does the work. Thread safe, and no method blocks.
 */
public final class OlderBuild {
    private static final Duration TRANSFER = Duration.ofSeconds(3);
    /** After transfers have failed for this long, their target counts for as long as unable to lead. */
    private static final long UNABLE_MS = 10_000;

    private final long group;
    private final PeerBuilds peers;
    private final ShardScheduler scheduler;
    private final Supplier<@Nullable NodeHost> host;

    // Guarded by this.
    /** The names for which the replica declines. A peer's build has each, so callers cannot add others. */
    private final Set<String> met = new TreeSet<>();

    private final Map<String, Long> unableUntilMs = new HashMap<>();
    /** By voter: when the first of its failed transfers in this term has ended. */
    private final Map<String, Long> failingSinceMs = new HashMap<>();

    private long term = -1;
    /** An answer from before this term may be from before the start of the server that has written the name. */
    private long termSinceMs;

    private boolean transferring;

    /** @param voter null if none is known to have a name and to be able to lead */
    private record Successor(@Nullable String voter, Set<String> names, boolean awaitsAnswer) {}

    /** @param host gives null until the host is open */
    public OlderBuild(long group, PeerBuilds peers, ShardScheduler scheduler, Supplier<@Nullable NodeHost> host) {
        this.group = group;
        this.peers = peers;
        this.scheduler = scheduler;
        this.host = host;
    }

    /** Whether work with these unknown names must wait: for the voters' answers, or for a newer leader. */
    public synchronized boolean mustWait(Set<String> names) {
        NodeHost open = host.get();
        GroupInfo info = open == null ? null : infoOf(open);
        if (open == null || info == null) {
            return true;
        }
        Successor successor = find(info, names);
        if (successor.voter == null) {
            return successor.awaitsAnswer || leaderMayKnow(info, names);
        }
        if (met.addAll(names.stream().filter(successor.names::contains).toList())) {
            peers.watch(this, true);
            scheduler.schedule(0, this::review);
        }
        return true;
    }

    /**
     * A follower's query can always be repeated on the leader. So it is answered here only if the leader has said that
     * it lacks the names too: a leader that has missed a question, or drains, still leads.
     */
    private boolean leaderMayKnow(GroupInfo info, Set<String> names) {
        if (!info.leader().isKnown() || info.leader().replicaId() == info.replicaId()) {
            return false;
        }
        PeerBuilds.Answer answer = peers.answerOf(info.leader().hostId(), termSinceMs);
        return answer == null || answer.failed() || !Collections.disjoint(answer.names(), names);
    }

    /** Hands the leadership over, or ends the declining if no newer voter is left. */
    synchronized void review() {
        NodeHost open = host.get();
        GroupInfo info = open == null ? null : infoOf(open);
        if (open == null || info == null) {
            met.clear();
            peers.watch(this, false);
            return;
        }
        Successor successor = find(info, met);
        String voter = successor.voter;
        if (voter == null && successor.awaitsAnswer) {
            return;
        }
        open.hooks().leadership().setOutdated(group, voter != null);
        if (voter == null) {
            met.clear();
            peers.watch(this, false);
        } else if (info.replicaRole() == ReplicaRole.LEADER && !transferring) {
            transferring = true;
            var unused = open.groups()
                    .transferLeadership(group, voter, TRANSFER)
                    .whenComplete((done, failure) ->
                            onTransferEnded(voter, info.leader().term(), failure != null));
        }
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

    private Successor find(GroupInfo info, Set<String> names) {
        long nowMs = scheduler.nowMs();
        if (info.leader().term() != term) {
            term = info.leader().term();
            termSinceMs = nowMs;
            failingSinceMs.clear();
        }
        unableUntilMs.values().removeIf(untilMs -> untilMs <= nowMs);
        Successor found = new Successor(null, Set.of(), false);
        // Each group begins with another voter, so that the newer servers share the leaderships.
        var voters = new ArrayList<>(info.membership().voters().entrySet());
        Collections.rotate(voters, (int) (group % Math.max(1, voters.size())));
        for (Map.Entry<Long, String> voter : voters) {
            if (voter.getKey() == info.replicaId() || unableUntilMs.containsKey(voter.getValue())) {
                continue;
            }
            // All voters are asked, in case the first one stops.
            PeerBuilds.Answer answer = peers.answerOf(voter.getValue(), termSinceMs);
            if (found.voter != null) {
                continue;
            }
            if (answer == null) {
                found = new Successor(null, Set.of(), true);
            } else if (answer.groups().contains(group) && !Collections.disjoint(answer.names(), names)) {
                found = new Successor(voter.getValue(), answer.names(), false);
            }
        }
        return found;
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
