package io.flotilla.schedules;

import static io.flotilla.schedules.Guarantee.LOG_MATCHING;

import io.flotilla.model.LogWrite;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.Message.SnapshotOffer;

/**
 * The rules of snapshots (thesis §5.1). A snapshot describes a committed prefix, and only applied entries are
 * compacted. After an offer, a replica's log matches its leader's up to the snapshot's index, or the replica fetches
 * the snapshot. An installation leaves such a log too, and never replaces one that already matches.
 */
final class SnapshotChecks implements Checks {
    private final SafetyChecks logs;

    SnapshotChecks(SafetyChecks logs) {
        this.logs = logs;
    }

    @Override
    public void onSnapshot(ProtocolNode node, long index, long term, Membership membership) {
        EntryChain committed = logs.committed();
        expect(index <= committed.last() && committed.termAt(index) == term, node, "saves another entry", index);
        expect(
                logs.quorums().membershipAt(committed, index).equals(membership),
                node,
                "saves another membership than the one in force",
                index);
    }

    @Override
    public void onWrite(ProtocolNode node, LogWrite write) {
        expect(write.compactTo() <= node.appliedIndex(), node, "compacts what is not applied", write.compactTo());
    }

    @Override
    public void onTaken(ProtocolNode node, Object input) {
        if (input instanceof SnapshotOffer offer
                && !node.isGathering()
                && offer.term() == node.raft().term()
                && offer.from() == node.raft().leaderId()
                && node.raft().membership().members().containsKey(offer.from())) {
            expect(
                    logs.logOf(node).agrees(logs.committed(), offer.index())
                            != (node.hasAcceptedOffer() && node.acceptedOffer().equals(offer)),
                    node,
                    "must fetch a snapshot exactly if its log does not match it",
                    offer);
        }
    }

    @Override
    public void onInstalling(ProtocolNode node, SnapshotOffer offer) {
        expect(
                !logs.logOf(node).agrees(logs.committed(), offer.index()),
                node,
                "replaces a log that has the snapshot's last entry",
                offer);
    }

    @Override
    public void onInstalled(ProtocolNode node, SnapshotOffer offer) {
        long index = offer.index();
        expect(
                node.raft().lastIndex() == index
                        && node.raft().commitIndex() == index
                        && node.raft().termAt(index) == logs.committed().termAt(index),
                node,
                "has installed a snapshot, and its log does not match its leader's",
                offer);
    }

    private void expect(boolean holds, ProtocolNode node, String what, Object detail) {
        logs.expect(LOG_MATCHING, holds, node, what, detail);
    }
}
