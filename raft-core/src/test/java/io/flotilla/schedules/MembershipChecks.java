package io.flotilla.schedules;

import static io.flotilla.schedules.Guarantee.LEADER_COMPLETENESS;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.LogWrite;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Update;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.TreeSet;

/**
 * The rules of membership changes (thesis §4.1, §4.3). A replica obeys the last membership in its log. A leader appends
 * one only after the previous one and an entry of its own term are committed, and changes the voters only through joint
 * consensus. A replica is invited or deleted only after the commit. A witness gets only entries that a full replica
 * has stored.
 */
final class MembershipChecks implements Checks {
    private final SafetyChecks logs;
    /** The hashes of the entries that a full replica has stored. */
    private final Set<Long> stored = new HashSet<>();

    private final IdentityHashMap<Membership, Membership> equalInstances = new IdentityHashMap<>();

    MembershipChecks(SafetyChecks logs) {
        this.logs = logs;
    }

    @Override
    public void onWrite(ProtocolNode node, LogWrite write) {
        for (EntryBlock block : write.blocks()) {
            if (block.kind() == EntryKind.MEMBERSHIP
                    && logs.leaderOf(block.term()) == node.id()
                    && block.term() == node.raft().term()) {
                checkAppend(node, block.firstIndex());
            }
        }
    }

    private void checkAppend(ProtocolNode leader, long index) {
        EntryChain log = logs.logOf(leader);
        long commit = leader.raft().commitIndex();
        expect(log.membershipIndexAt(index - 1) <= commit, leader, "appends a second uncommitted membership", index);
        expect(log.termAt(commit) == log.termAt(index), leader, "appends a membership before it commits", index);
        Membership before = logs.quorums().membershipAt(log, index - 1);
        Membership after = logs.quorums().membershipAt(log, index);
        String change = ScheduleGroup.describe(before) + " to " + ScheduleGroup.describe(after);
        expect(
                after.isJoint()
                        ? !before.isJoint() && after.outgoing().equals(deciding(before))
                        : deciding(after).equals(deciding(before)),
                leader,
                "changes the voters without joint consensus",
                change);
        expect(
                after.highestReplicaId() >= before.highestReplicaId()
                        && after.members().keySet().stream()
                                .allMatch(id -> before.members().containsKey(id) || id > before.highestReplicaId()),
                leader,
                "allows a replica id to be used again",
                change);
    }

    private static Set<Long> deciding(Membership membership) {
        Set<Long> ids = new TreeSet<>(membership.voters().keySet());
        ids.addAll(membership.witnesses().keySet());
        return ids;
    }

    @Override
    public void onSaved(ProtocolNode node, LogWrite write) {
        if (node.config().mayCampaign()) {
            for (EntryBlock block : write.blocks()) {
                for (long index = block.firstIndex(); index <= block.lastIndex(); index++) {
                    stored.add(logs.diskOf(node).hashAt(index));
                }
            }
        }
    }

    @Override
    public void onSend(ProtocolNode node, Message message) {
        if (message instanceof Message.Replicate append
                && !append.blocks().isEmpty()
                && append.term() == node.raft().term()
                && logs.quorums().membershipOf(node).isWitness(append.to())) {
            long last = append.blocks().get(append.blocks().size() - 1).lastIndex();
            expect(
                    stored.contains(logs.logOf(node).hashAt(last)),
                    node,
                    "sends a witness an entry that no full replica has stored",
                    last);
        } else if (message instanceof Message.Removed) {
            Membership known =
                    logs.quorums().membershipAt(logs.logOf(node), node.raft().commitIndex());
            expect(!known.members().containsKey(message.to()), node, "announces an uncommitted removal", message);
        } else if (message instanceof Message.Invite) {
            Membership known =
                    logs.quorums().membershipAt(logs.logOf(node), node.raft().commitIndex());
            expect(message.to() <= known.highestReplicaId(), node, "invites an uncommitted member", message);
        }
    }

    @Override
    public void onUpdate(ProtocolNode node, Update update) {
        EntryChain log = logs.logOf(node);
        long index = log.membershipIndexAt(log.last());
        expect(
                node.raft().membershipIndex() == index && (index == 0 || hasMembershipOfItsLog(node)),
                node,
                "does not obey the last membership of its log",
                index);
        if (update.removed) {
            Membership committed = logs.quorums().membershipAt(logs.committed(), logs.committedIndex());
            expect(
                    !committed.members().containsKey(node.id()) && node.id() <= committed.highestReplicaId(),
                    node,
                    "deletes its data before its removal is committed",
                    ScheduleGroup.describe(committed));
        }
        expect(!update.leftByRepair, node, "stops for a repair that has not happened", index);
    }

    @SuppressWarnings("ReferenceEquality") // saves comparing the same two objects at each update
    private boolean hasMembershipOfItsLog(ProtocolNode node) {
        Membership ofLog = logs.quorums().membershipOf(node);
        Membership obeyed = node.raft().membership();
        return equalInstances.put(obeyed, ofLog) == ofLog || obeyed.equals(ofLog);
    }

    private void expect(boolean holds, ProtocolNode node, String what, Object detail) {
        logs.expect(LEADER_COMPLETENESS, holds, node, what, detail);
    }
}
