package io.flotilla.model.internal;

import io.flotilla.model.LogWrite;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The work that the protocol asks of the engine after a batch of steps, like etcd's Ready. The step worker handles it
 * once. It is then cleared and reused, so only the elements of its lists may be retained.
 *
 * <p>Handle it in this order: send {@link #messages}, submit {@link #write}, apply up to {@link #applyTo}, then the
 * rest. The messages need not wait for the write: the protocol holds back those that must, until the engine reports
 * {@link LocalInput.Durable}.
 */
public final class Update {
    /**
     * Asks for the entries {@code [low, high)}, which a member needs and which are no longer in memory. The read
     * returns at least one block, and up to about {@code maxBytes}.
     */
    public record RangeWanted(long member, long low, long high, int maxBytes) {}

    /** Callers waiting under {@code readId} may read once {@code index} is applied. */
    public record ReadReady(long readId, long index) {}

    /** How a leadership transfer ended; {@code success} means that another leader is known. */
    public record TransferEnded(long target, boolean success, String reason) {}

    /** A membership change was refused. {@code present} is the membership at that time. */
    public record ChangeRefused(Reason reason, Membership present) {
        /** The reason for the refusal. */
        public enum Reason {
            /**
             * The group is in joint consensus, the last membership is not committed, or a leadership transfer is in
             * progress.
             */
            IN_PROGRESS,
            /** The target has no voter. */
            NO_VOTER
        }
    }

    /** Messages to send now, in order. */
    public final List<Message> messages = new ArrayList<>();

    /** The log write, or null. The engine reports its completion with {@link LocalInput.Durable}. */
    public @Nullable LogWrite write;

    /**
     * The memberships that a log truncation could still restore, to be stored in the same batch as {@link #write}.
     * Null if they are unchanged.
     */
    public @Nullable List<MembershipEntry> memberships;

    /** Highest index that is committed and locally durable: everything up to it may be applied. Never decreases. */
    public long applyTo;

    /** Reads whose read index is now known. */
    public List<ReadReady> reads = List.of();

    /** The ids of reads that cannot be served, because there is no leader or leadership was lost. */
    public List<Long> readsDropped = List.of();

    /** Ranges to read from the store, answered by {@link LocalInput.RangeRead}. */
    public List<RangeWanted> ranges = List.of();

    /** How a leadership transfer ended; null if no transfer ended. */
    public @Nullable TransferEnded transfer;

    /** Why a {@link LocalInput.Reconfigure} was refused; null if nothing was refused. */
    public @Nullable ChangeRefused changeRefused;

    /**
     * Members that need a snapshot, because their entries were compacted. They are listed again after each heartbeat.
     */
    public List<Long> snapshotsWanted = List.of();

    /** The leader's offer of a snapshot that this replica needs; null if there was no offer. */
    public Message.@Nullable SnapshotOffer snapshotOffer;

    /** Whether this replica was permanently removed from the group. */
    public boolean removed;

    /** Whether the group was repaired without this replica, so that its log belongs to an abandoned history. */
    public boolean leftByRepair;

    /** True if role, term or known leader changed since the last update. */
    public boolean leadershipChanged;

    // Adds to {@link #reads}. This method and the next three allocate their lists lazily. The lists are usually empty,
    // and sharing one empty list avoids a cache miss per replica.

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
