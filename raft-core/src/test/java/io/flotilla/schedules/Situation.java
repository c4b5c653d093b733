package io.flotilla.schedules;

import io.flotilla.model.LogWrite;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Update;
import io.flotilla.raft.RoleKind;
import java.util.Set;

/** The rare events that the schedules must reach often enough. */
public enum Situation {
    JOINT_ELECTION,
    TRANSFER,
    INSTALL,
    NEW_VOTERS,
    REMOVAL,
    LEASE_READ,
    DEFERRED_APPEND;

    /** Returns an observer that adds each situation that it sees to {@code reached}. */
    static Checks recorder(Set<Situation> reached) {
        return new Checks() {
            @Override
            public void onSend(ProtocolNode node, Message message) {
                note(TRANSFER, message instanceof Message.RequestVote request && request.transfer());
            }

            @Override
            public void onWrite(ProtocolNode node, LogWrite write) {
                note(DEFERRED_APPEND, node.isSteady());
            }

            @Override
            public void onUpdate(ProtocolNode node, Update update) {
                note(REMOVAL, update.removed);
                if (node.raft().role() == RoleKind.LEADER) {
                    Membership committed = node.raft().committedMembership().membership();
                    note(
                            JOINT_ELECTION,
                            update.leadershipChanged && node.raft().membership().isJoint());
                    note(
                            NEW_VOTERS,
                            committed.isJoint() && !committed.voters().keySet().equals(committed.outgoing()));
                }
            }

            @Override
            public void onInstalled(ProtocolNode node, Message.SnapshotOffer offer) {
                reached.add(INSTALL);
            }

            @Override
            public void onLeaseRead(ProtocolNode node, long index) {
                reached.add(LEASE_READ);
            }

            private void note(Situation situation, boolean isReached) {
                if (isReached) {
                    reached.add(situation);
                }
            }
        };
    }
}
