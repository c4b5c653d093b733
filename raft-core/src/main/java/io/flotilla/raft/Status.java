package io.flotilla.raft;

import java.util.ArrayList;
import java.util.List;

/** Finds why a replica makes no progress. */
final class Status {
    private static final long NANOS_PER_MS = 1_000_000;

    private Status() {}

    /** Empty if nothing hinders the replica. */
    static List<Obstacle> of(Raft raft, long nowNs) {
        Role role = raft.role();
        if (role instanceof Leader leader) {
            return ofLeader(raft, leader, nowNs);
        }
        if (role instanceof Contender contender) {
            return List.of(new Obstacle.Election(
                    role.kind() != RoleKind.CANDIDATE,
                    raft.term(),
                    contender.tally().missingVoters()));
        }
        if (!raft.canCampaign()
                && role.kind() != RoleKind.LEARNER
                && !raft.replicas().isWitness(raft.selfId())) {
            return List.of(new Obstacle.NotAVoter());
        }
        if (raft.leaderId() == 0) {
            return List.of(new Obstacle.NoLeader(raft.term()));
        }
        RaftLog log = raft.log();
        return log.applyTo() < log.commit()
                ? List.of(new Obstacle.AwaitingStore(log.commit(), log.durableIndex(), log.lastIndex()))
                : List.of();
    }

    /** See {@link Serving#awaitedIndex}. */
    static long awaitedIndex(Raft raft, long nowNs) {
        RaftLog log = raft.log();
        if (!(raft.role() instanceof Leader leader)) {
            return raft.leaderId() == 0 ? Serving.FAULT : log.applyTo() < log.commit() ? log.applyTo() : Long.MAX_VALUE;
        }
        long lowest = hasSingleCopy(raft, leader, nowNs)
                ? Serving.FAULT
                : log.commit() < log.lastIndex() ? log.commit() : Long.MAX_VALUE;
        for (Progress member : leader.replication().progresses()) {
            if (member == null) {
                continue;
            }
            if (isSilent(raft, member, nowNs) || member.isRestoring() || member.state() == Progress.State.SNAPSHOT) {
                return Serving.FAULT;
            }
            if (!new Serving(raft).keepsUp(member.applyLagNs(), raft.applyLagNs)) {
                lowest = Math.min(lowest, 0);
            } else if (member.state() != Progress.State.REPLICATE) {
                lowest = Math.min(lowest, member.match());
            }
        }
        return lowest;
    }

    private static boolean hasSingleCopy(Raft raft, Leader leader, long nowNs) {
        return !raft.membership().witnesses().isEmpty()
                && WitnessFeed.highestIndexWithTwoCopies(raft, leader.replication(), nowNs) < 0;
    }

    private static boolean isSilent(Raft raft, Progress progress, long nowNs) {
        return !progress.wasHeardSince(
                nowNs - raft.config().electionTimeoutNs() + 1, raft.log().lastIndex());
    }

    private static List<Obstacle> ofLeader(Raft raft, Leader leader, long nowNs) {
        List<Obstacle> found = new ArrayList<>(0);
        RaftLog log = raft.log();
        if (raft.transferTarget() != 0) {
            found.add(new Obstacle.Transferring(raft.transferTarget()));
        }
        if (log.commit() < log.lastIndex()) {
            found.add(new Obstacle.AwaitingQuorum(log.commit(), log.durableIndex(), log.lastIndex()));
        }
        IndexedMembership replicas = raft.replicas();
        if (hasSingleCopy(raft, leader, nowNs)) {
            found.add(new Obstacle.SingleCopy());
        }
        for (int i = 0; i < replicas.size(); i++) {
            Progress progress = leader.replication().progress(replicas.idAt(i));
            if (progress != null) {
                addProgress(found, raft, progress, nowNs);
            }
        }
        return found;
    }

    private static void addProgress(List<Obstacle> found, Raft raft, Progress progress, long nowNs) {
        if (isSilent(raft, progress, nowNs)) {
            long silentNs = nowNs - progress.heardAtNs();
            found.add(new Obstacle.Silent(progress.id(), silentNs / NANOS_PER_MS));
        }
        if (progress.isRestoring()) {
            found.add(new Obstacle.Restoring(progress.id()));
        }
        if (progress.applyLagNs() > 0 && !progress.isRestoring()) {
            found.add(new Obstacle.ApplyLag(progress.id()));
        }
        if (progress.state() == Progress.State.SNAPSHOT) {
            found.add(new Obstacle.NeedsSnapshot(
                    progress.id(), progress.match(), raft.log().firstIndex()));
        } else if (progress.state() != Progress.State.REPLICATE) {
            found.add(new Obstacle.Probing(progress.id(), progress.describe()));
        }
    }
}
