package io.flotilla.raft;

import org.jspecify.annotations.Nullable;

/** Describes why a replica makes no progress. */
final class Status {
    private static final long NANOS_PER_MS = 1_000_000;

    private Status() {}

    /** Null if nothing hinders the replica. */
    static @Nullable String of(Raft raft, long nowNs) {
        Role role = raft.role();
        if (role instanceof Leader leader) {
            return ofLeader(raft, leader, nowNs);
        }
        if (role instanceof Contender contender) {
            return (role.kind() == RoleKind.CANDIDATE ? "requesting votes" : "requesting pre-votes") + " in term "
                    + raft.term() + "; no majority: no answer from replicas "
                    + contender.tally().missingVoters();
        }
        if (!raft.canCampaign()
                && role.kind() != RoleKind.LEARNER
                && !raft.replicas().isWitness(raft.selfId())) {
            return "not a voter of its group";
        }
        if (raft.leaderId() == 0) {
            return "no known leader in term " + raft.term();
        }
        return raft.log().applyTo() < raft.log().commit()
                ? "waiting for the log store: " + describeIndexes(raft.log())
                : null;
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

    private static @Nullable String ofLeader(Raft raft, Leader leader, long nowNs) {
        StringBuilder text = new StringBuilder();
        RaftLog log = raft.log();
        if (raft.transferTarget() != 0) {
            add(text, "transferring leadership to replica " + raft.transferTarget());
        }
        if (log.commit() < log.lastIndex()) {
            add(text, "waiting for a quorum: " + describeIndexes(log));
        }
        IndexedMembership replicas = raft.replicas();
        if (hasSingleCopy(raft, leader, nowNs)) {
            add(text, "new data has a single copy, because no other full replica is keeping up");
        }
        for (int i = 0; i < replicas.size(); i++) {
            Progress progress = leader.replication().progress(replicas.idAt(i));
            if (progress != null) {
                addProgress(text, raft, progress, nowNs);
            }
        }
        return text.isEmpty() ? null : text.toString();
    }

    private static void addProgress(StringBuilder text, Raft raft, Progress progress, long nowNs) {
        if (isSilent(raft, progress, nowNs)) {
            long silentNs = nowNs - progress.heardAtNs();
            add(text, "replica " + progress.id() + " has not responded for " + silentNs / NANOS_PER_MS + " ms");
        }
        if (progress.isRestoring()) {
            add(text, "replica " + progress.id() + " has not yet reported that its snapshot is restored");
        }
        if (progress.applyLagNs() > 0 && !progress.isRestoring()) {
            add(text, "replica " + progress.id() + " is behind in applying committed entries");
        }
        if (progress.state() == Progress.State.SNAPSHOT) {
            add(
                    text,
                    "replica " + progress.id() + " needs a snapshot: its match index is " + progress.match()
                            + ", the log begins at " + raft.log().firstIndex());
        } else if (progress.state() != Progress.State.REPLICATE) {
            add(text, "replica " + progress.describe());
        }
    }

    private static String describeIndexes(RaftLog log) {
        return "commit " + log.commit() + ", durable " + log.durableIndex() + ", last " + log.lastIndex();
    }

    private static void add(StringBuilder text, String more) {
        text.append(text.isEmpty() ? "" : "; ").append(more);
    }
}
