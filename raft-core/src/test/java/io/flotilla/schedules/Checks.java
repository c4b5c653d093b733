package io.flotilla.schedules;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.LogWrite;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Update;
import java.util.List;

/** Observes each action of a {@link ProtocolNode} as it happens. Throws {@link AssertionError} on a violation. */
public interface Checks {
    /** Checks nothing. */
    Checks NONE = new Checks() {};

    /** A {@link Message} or a {@link io.flotilla.model.internal.LocalInput} is about to be taken. */
    default void onInput(ProtocolNode node, Object input) {}

    /**
     * Called after an input and its outputs. During an iteration ({@link ProtocolNode#isGathering}) there are no
     * outputs yet.
     */
    default void onTaken(ProtocolNode node, Object input) {}

    /** A message leaves. */
    default void onSend(ProtocolNode node, Message message) {}

    /** A write was asked for; it is not durable. */
    default void onWrite(ProtocolNode node, LogWrite write) {}

    /** A write is on the disk; the protocol does not know it yet. */
    default void onSaved(ProtocolNode node, LogWrite write) {}

    /** A round has ended. */
    default void onUpdate(ProtocolNode node, Update update) {}

    /** Entries from {@code first} on are to be applied, and were not in memory. */
    default void onReadToApply(ProtocolNode node, long first) {}

    /** Entries {@code [first, last]} are applied; the blocks cover them. */
    default void onApply(ProtocolNode node, long first, long last, List<EntryBlock> blocks) {}

    /** A read got its index. */
    default void onRead(ProtocolNode node, Update.ReadReady ready) {}

    /** A leader serves a read at {@code index} by its lease. */
    default void onLeaseRead(ProtocolNode node, long index) {}

    /** A snapshot is saved with this last entry and this membership. */
    default void onSnapshot(ProtocolNode node, long index, long term, Membership membership) {}

    /** A snapshot is about to replace the log. */
    default void onInstalling(ProtocolNode node, Message.SnapshotOffer offer) {}

    /** A snapshot up to {@code index} has replaced the log on the disk. A restart follows. */
    default void onLogReplaced(ProtocolNode node, long index) {}

    /** The replica has restarted with the snapshot. */
    default void onInstalled(ProtocolNode node, Message.SnapshotOffer offer) {}

    /** Everything that was not durable is lost; the state machine holds up to {@code applied}. */
    default void onRestart(ProtocolNode node, long applied) {}

    /** Fails with the replica's id and its action, unless {@code holds}. */
    static void expect(boolean holds, ProtocolNode node, String what, Object detail) {
        if (!holds) {
            throw new AssertionError("replica " + node.id() + " (" + node.raft().role() + ", term "
                    + node.raft().term() + ") " + what + ": " + detail);
        }
    }
}
