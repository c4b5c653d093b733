package io.flotilla.model;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * All that one round of steps asks the engine to do. Made by the protocol, acted on once by the step worker, then cleared
 * and used again: nothing of it may be kept but the values in its lists.
 *
 * <p>Order in which to act: send {@link #messages}; hand over {@link #write}; apply up to {@link #applyTo}; complete the rest. Promises are not among {@code
 * messages} before what they promise is durable: the protocol itself holds them until the engine reports {@link LocalInput.Durable}.
 */
public final class Update {
    /** Entries that a member needs and that are no longer in memory: {@code [low, high)}, at least one block, about {@code maxBytes}. */
    public record RangeWanted(long member, long low, long high, int maxBytes) {}

    /** Callers waiting under {@code readId} may read once {@code index} is applied. */
    public record ReadReady(long readId, long index) {}

    /** How a leadership transfer ended; {@code success} means that another leader is known. */
    public record TransferEnded(long target, boolean success, String reason) {}

    /** A change of the membership was not begun. {@code present} is the membership that it was asked of. */
    public record ChangeRefused(Reason reason, Membership present) {
        /** Why. */
        public enum Reason {
            /** Another change cannot be replaced any more, the last one is not committed, or leadership is being handed over. */
            UNDER_WAY,
            /** Nobody would vote. */
            NO_VOTER
        }
    }

    /** Messages that may leave now, in order. */
    public final List<Message> messages = new ArrayList<>();

    /** What to save; null when nothing. Becomes {@link LocalInput.Durable} when it is. */
    public @Nullable LogWrite write;

    /**
     * The memberships that the log can still be cut back to, to be recorded in the batch that carries {@link #write}; null when they are as they
     * were.
     */
    public @Nullable List<MembershipEntry> memberships;

    /** Highest index that is committed and locally durable: everything up to it may be applied. Never falls. */
    public long applyTo;

    /** Reads that have their index. */
    public final List<ReadReady> reads = new ArrayList<>();

    /** Reads that cannot be served: no leader, or leadership was lost. By readId. */
    public final List<Long> readsDropped = new ArrayList<>();

    /** Ranges to read from the store, answered by {@link LocalInput.RangeRead}. */
    public final List<RangeWanted> ranges = new ArrayList<>();

    /** How a transfer ended; null when none did. */
    public @Nullable TransferEnded transfer;

    /** Why a {@link LocalInput.Reconfigure} was refused; null when none was. */
    public @Nullable ChangeRefused changeRefused;

    /** Members that need a snapshot, because the log has forgotten what they lack; named again with each heartbeat. */
    public final List<Long> snapshotsWanted = new ArrayList<>(0);

    /** The leader has a snapshot that this replica needs; null when there was no offer. */
    public Message.@Nullable SnapshotOffer snapshotOffer;

    /** True if the group has removed this replica for good. */
    public boolean removed;

    /** True if the group was repaired without this replica, and goes on in another history than its log. */
    public boolean leftByRepair;

    /** True if role, term or known leader changed since the last update. */
    public boolean leadershipChanged;

    /** Empties everything but {@link #applyTo}. */
    public void clear() {
        empty(messages);
        write = null;
        memberships = null;
        empty(reads);
        empty(readsDropped);
        empty(ranges);
        transfer = null;
        changeRefused = null;
        removed = false;
        leftByRepair = false;
        empty(snapshotsWanted);
        snapshotOffer = null;
        leadershipChanged = false;
    }

    /** Most are empty, and this runs in each round of each group. */
    private static void empty(List<?> list) {
        if (!list.isEmpty()) {
            list.clear();
        }
    }
}
