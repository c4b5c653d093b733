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
    public List<ReadReady> reads = List.of();

    /** Reads that cannot be served: no leader, or leadership was lost. By readId. */
    public List<Long> readsDropped = List.of();

    /** Ranges to read from the store, answered by {@link LocalInput.RangeRead}. */
    public List<RangeWanted> ranges = List.of();

    /** How a transfer ended; null when none did. */
    public @Nullable TransferEnded transfer;

    /** Why a {@link LocalInput.Reconfigure} was refused; null when none was. */
    public @Nullable ChangeRefused changeRefused;

    /** Members that need a snapshot, because the log has forgotten what they lack; named again with each heartbeat. */
    public List<Long> snapshotsWanted = List.of();

    /** The leader has a snapshot that this replica needs; null when there was no offer. */
    public Message.@Nullable SnapshotOffer snapshotOffer;

    /** True if the group has removed this replica for good. */
    public boolean removed;

    /** True if the group was repaired without this replica, and goes on in another history than its log. */
    public boolean leftByRepair;

    /** True if role, term or known leader changed since the last update. */
    public boolean leadershipChanged;

    // Those four lists are usually empty, and then are shared: reading a list per replica would cost a cache miss.

    public void addRead(ReadReady read) {
        reads = with(reads, read);
    }

    public void dropRead(long readId) {
        readsDropped = with(readsDropped, readId);
    }

    public void addRange(RangeWanted range) {
        ranges = with(ranges, range);
    }

    public void wantSnapshot(long member) {
        snapshotsWanted = with(snapshotsWanted, member);
    }

    private static <T> List<T> with(List<T> list, T element) {
        List<T> grown = list.isEmpty() ? new ArrayList<>(2) : list;
        grown.add(element);
        return grown;
    }

    /** Empties everything but {@link #applyTo}. */
    public void clear() {
        messages.clear();
        write = null;
        memberships = null;
        if (!(reads.isEmpty() && readsDropped.isEmpty() && ranges.isEmpty() && snapshotsWanted.isEmpty())) {
            reads = List.of();
            readsDropped = List.of();
            ranges = List.of();
            snapshotsWanted = List.of();
        }
        transfer = null;
        changeRefused = null;
        removed = false;
        leftByRepair = false;
        snapshotOffer = null;
        leadershipChanged = false;
    }
}
