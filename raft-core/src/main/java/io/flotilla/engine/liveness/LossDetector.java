package io.flotilla.engine.liveness;

import io.flotilla.codec.HostRequest.Echo;
import io.flotilla.engine.log.PendingWrites;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.engine.worker.Timers;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.raft.Support;
import io.flotilla.replica.Replica;
import io.flotilla.replica.Scheduled.WorkList;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Distinguishes lost messages from delayed ones, for members that get no heartbeats. Owned by the step worker.
 *
 * <p>While a leader waits for an answer from a host, the worker sends that host one {@link Echo} per heartbeat
 * interval, for all groups together. The echo passes through the same queues as entries, and its reply waits for the
 * log store as acknowledgements do. So a message that is unanswered when a later echo has returned was lost. If no echo
 * returns for an election timeout, the host counts as unresponsive. In both cases the leader ends the support agreement
 * and falls back to heartbeats. It resends entries only if the member then rejects an empty append.
 *
 * <p>That timeout grows with the measured round-trip time, because replies that wait in a long queue arrive in bursts.
 */
public final class LossDetector {
    /** The maximum number of echo replies that may wait for a stalled log store. */
    private static final int MAX_WAITING_REPLIES = 1024;

    /** The timeout for a slow host is extended by at most this many election timeouts. */
    private static final int MAX_EXTRA_TIMEOUTS = 3;

    /** A member that has owed an answer since {@code unansweredNs}, and was suspected at {@code suspectedNs}. */
    private record Suspect(Replica leader, long member, long unansweredNs, long suspectedNs) {}

    private static final class Peer {
        final ArrayDeque<Suspect> suspects = new ArrayDeque<>();
        /** When an echo last returned. */
        long repliedNs = Long.MIN_VALUE;
        /** The round-trip time of the last echo that returned. */
        long roundTripNs;
        /**
         * A leader that waits to learn whether its heartbeat was lost; null if no leader has asked in this interval.
         */
        @Nullable
        Replica waitingLeader;

        /** Whether an echo that was sent after {@code timeNs} has returned. */
        boolean hasEchoedSince(long timeNs) {
            return repliedNs - roundTripNs > timeNs;
        }
    }

    private final ActiveReplicas groups;
    private final Timers timers;
    private final Outbound outbound;
    private final PendingWrites writes;
    private final Map<String, Peer> peers = new TreeMap<>();

    private int waitingReplies;

    public LossDetector(ActiveReplicas groups, Timers timers, Outbound outbound, PendingWrites writes) {
        this.groups = groups;
        this.timers = timers;
        this.outbound = outbound;
        this.writes = writes;
    }

    public boolean needsEchoes() {
        for (Peer peer : peers.values()) {
            if (!peer.suspects.isEmpty() || peer.waitingLeader != null) {
                return true;
            }
        }
        return false;
    }

    /** Starts to check for message loss to the member whose response the leader has awaited longest. */
    public void suspectMostOverdueMember(Replica leader) {
        Support support = leader.raft().support();
        long sinceNs = leader.raft().unansweredSinceNs();
        for (long member : leader.raft().membership().members().keySet()) {
            if (support.unansweredSinceNs(member) == sinceNs && leader.setListed(WorkList.SUSPECTED_LOSS, true)) {
                peers.computeIfAbsent(leader.hostOf(member), host -> new Peer())
                        .suspects
                        .add(new Suspect(leader, member, sinceNs, timers.protocolNowNs()));
            }
        }
    }

    /**
     * Whether the leader's last heartbeat to some member was lost, because a later echo has returned first. While that
     * is unknown, this call requests another echo.
     */
    public boolean isRoundLost(Replica leader) {
        for (long member : leader.raft().membership().members().keySet()) {
            if (leader.raft().support().hasUnansweredRound(member)) {
                Peer peer = peers.computeIfAbsent(leader.hostOf(member), host -> new Peer());
                if (peer.hasEchoedSince(leader.roundNs)) {
                    return true;
                }
                peer.waitingLeader = leader;
            }
        }
        return false;
    }

    /** Sends the echoes of one heartbeat interval. */
    public void sendEchoes() {
        long nowNs = timers.protocolNowNs();
        peers.forEach((host, peer) -> {
            while (!peer.suspects.isEmpty() && isAnsweredOrTimedOut(peer.suspects.element(), peer, nowNs)) {
                resolveSuspect(peer.suspects.remove());
            }
            Replica leader = peer.suspects.isEmpty() ? peer.waitingLeader : peer.suspects.element().leader;
            peer.waitingLeader = null;
            if (leader != null) {
                outbound.send(host, new Echo(nowNs, leader.key().groupId(), false));
            }
        });
    }

    private boolean isAnsweredOrTimedOut(Suspect suspect, Peer peer, long nowNs) {
        long timeoutNs = suspect.leader.electionTimeoutNs();
        long extraNs = Math.min(2 * peer.roundTripNs, MAX_EXTRA_TIMEOUTS * timeoutNs);
        long waitingSinceNs = Math.max(suspect.unansweredNs, peer.repliedNs + extraNs);
        return !isUnanswered(suspect) || nowNs - timers.backlogNs() - waitingSinceNs >= timeoutNs;
    }

    /**
     * Whether some member not in {@code except} is on a slow host: one whose last echo returned recently, but took at
     * least half an election timeout.
     */
    public boolean hasSlowMember(Replica leader, List<Long> except) {
        long timeoutNs = leader.electionTimeoutNs();
        for (Map.Entry<String, Peer> each : peers.entrySet()) {
            Peer peer = each.getValue();
            if (peer.roundTripNs >= timeoutNs / 2
                    && timers.protocolNowNs() - peer.repliedNs < (1 + MAX_EXTRA_TIMEOUTS) * timeoutNs) {
                long member = leader.memberOn(each.getKey());
                if (member != 0 && !except.contains(member)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean isUnanswered(Suspect suspect) {
        return suspect.leader.isActive()
                && suspect.leader.raft().support().unansweredSinceNs(suspect.member) == suspect.unansweredNs;
    }

    public void onEcho(Echo echo, String host) {
        groups.process(); // first handles the messages that arrived before the echo
        Peer peer = peers.get(host);
        if (!echo.isReply()) {
            reply(echo, host);
        } else if (peer != null && echo.requestId() <= timers.protocolNowNs()) {
            peer.repliedNs = timers.protocolNowNs();
            peer.roundTripNs = Math.max(0, peer.repliedNs - echo.requestId());
            while (!peer.suspects.isEmpty() && peer.suspects.element().suspectedNs <= echo.requestId()) {
                resolveSuspect(peer.suspects.remove());
            }
        }
    }

    private void reply(Echo echo, String host) {
        if (waitingReplies < MAX_WAITING_REPLIES) {
            waitingReplies++;
            writes.whenAllDurable(() -> {
                waitingReplies--;
                outbound.send(host, new Echo(echo.requestId(), echo.groupId(), true));
            });
        }
    }

    private void resolveSuspect(Suspect suspect) {
        Replica leader = suspect.leader;
        leader.setListed(WorkList.SUSPECTED_LOSS, false);
        if (isUnanswered(suspect)) {
            long nowNs = timers.protocolNowNs();
            leader.raft().support().setLiveness(suspect.member, Support.Liveness.SILENT, nowNs, nowNs);
            groups.input(leader, new LocalInput.ResponseOverdue(suspect.member));
        } else if (leader.isActive()) {
            groups.reschedule(leader);
        }
    }
}
