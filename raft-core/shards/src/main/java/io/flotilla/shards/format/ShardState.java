package io.flotilla.shards.format;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A group's hashes, and its role in its last move. It is stored with the rows, so both change together. Only a {@code
 * Step} changes it, on a copy of its own.
 *
 * <p>The cursors of a move are hashes. They only rise, except that {@code high} falls when a move ends early.
 *
 * <pre>
 *          low          purged         dropped          given           high
 * source:   |  deleted    |  being deleted |  in transit   |   served     |
 *
 *          low                          taken                           high
 * target:   |  served                      |  not served                  |
 * </pre>
 *
 * <p>{@code taken} equals the source's {@code dropped} until the target has the rows in transit, and then its {@code
 * given}.
 */
public final class ShardState {
    /** The newest format that this release applies. */
    public static final int NEWEST_FORMAT = 5;

    private static final int FORMAT = 1;
    /** Stored once the group has {@link Features}, so that release 0.7 refuses its state. The layout is the same. */
    private static final int FEATURES_FORMAT = 2;
    /** Stored once the group can have messages, so that release 0.8 refuses its state. */
    private static final int MESSAGES_FORMAT = 3;

    /**
     * A backup's pause of the deliveries.
     *
     * @param since the index of the entry that began it
     * @param renewed the index of its last renewal
     */
    public record Hold(long id, long since, long renewed) {}

    /**
     * A leader's wall clock, which holds only for the entries of its term.
     *
     * @param number the sequence number of the {@code Step.SetClock} that has stored this clock
     * @param offsetMs the wall clock minus the group time
     */
    public record Clock(long number, long term, long offsetMs) {
        public static final Clock NONE = new Clock(0, 0, 0);
    }

    /** The order is part of the format. */
    public enum Role {
        NONE,
        SOURCE,
        TARGET,
        /** Takes part in a {@code Reconciliation}. */
        FENCED
    }

    /** The hashes that it serves, as a set. */
    public Ranges owned = Ranges.EMPTY;
    /** Orders the claims of groups to one hash; see {@code Reconciliation}. */
    public long rank;
    /** A command's revision is its index plus this. */
    public long revisionOffset;

    public boolean retired;
    /** The group's repair count when this state was read. */
    public int repairs;
    /** The repair count under which {@link #owned} is known to be right. */
    public int reconciledRepairs;
    /** The repair count under which it was fenced. */
    public int fencedRepairs;

    /** The highest number of a move or a reconciliation that it has seen. */
    public long move;

    public Role role = Role.NONE;
    /** The other group of the move. */
    public long peer;
    /** The first hash of the move. */
    public long low;
    /** The hash after the last one of the move. */
    public long high;
    /** The source has deleted all rows below this hash. */
    public long purged;
    /** The source knows that the target has all rows below this hash. */
    public long dropped;
    /** The source serves no hash of the move below this one, and never changes those rows again. */
    public long given;
    /** The revision at which it has last given. */
    public long givenRevision;
    /** Whether the move ends early, because the partitions of the hash {@link #high} are too large. */
    public boolean tooLarge;

    /** The target serves the hashes of the move below this one. */
    public long taken;
    /** How many bytes of the rows from {@link #taken} it has stored as pieces. */
    public long takenBytes;

    /** The application version under which it has enabled its {@link Features}; negative if it has not. */
    public int featuresVersion = Features.NONE;
    /** The group time at which it has last given, if it had features. */
    public long givenTimeMs;

    /** The random part of new ids; 0 below format 3. It changes with each reconciliation. */
    public long epoch;
    /** Events of one key can be ordered by their revisions if they have the same history. All groups share it. */
    public long history;
    /** Whether a repair may have lost or repeated messages, and no operator has acknowledged that. */
    public boolean inDoubt;
    /** While any hold exists, the group starts no delivery, and deletes no message, release or event. */
    public List<Hold> holds = List.of();

    /** {@link Clock#NONE} until the application has asked this group for the date. */
    public Clock clock = Clock.NONE;

    /** The format, if it is above 3; otherwise 0. */
    public int laterFormat;
    /** Some of the hashes whose partitions are too large to move. Only status reads them. */
    public List<Long> largeHashes = List.of();

    /** Whether only the leader runs the application, and the entries have {@link Recording}s. It needs format 4. */
    public boolean recordsCalls;

    /** Null stands for a new group. */
    public static ShardState decode(byte @Nullable [] bytes) {
        ShardState state = new ShardState();
        if (bytes == null) {
            return state;
        }
        if (bytes[0] < FORMAT || bytes[0] > NEWEST_FORMAT) {
            throw new IllegalStateException("a shard has format " + bytes[0] + "; use the release that wrote it");
        }
        Wire.Reader in = new Wire.Reader(bytes);
        in.unsignedByte();
        state.owned = Ranges.read(in);
        state.rank = in.number();
        state.revisionOffset = in.number();
        state.retired = in.flag();
        state.repairs = (int) in.number();
        state.reconciledRepairs = in.count();
        state.fencedRepairs = in.count();
        state.move = in.number();
        state.role = Role.values()[in.count()];
        state.peer = in.number();
        state.low = in.position();
        state.high = in.position();
        state.purged = in.position();
        state.dropped = in.position();
        state.given = in.position();
        state.givenRevision = in.number();
        state.tooLarge = in.flag();
        state.taken = in.position();
        state.takenBytes = in.number();
        if (in.hasMore()) {
            state.featuresVersion = in.count();
            state.givenTimeMs = in.number();
        }
        if (in.hasMore()) {
            state.epoch = in.number();
            state.history = in.number();
            state.inDoubt = in.flag();
            List<Hold> holds = new ArrayList<>();
            for (int left = in.count(); left > 0; left--) {
                holds.add(new Hold(in.number(), in.number(), in.number()));
            }
            state.holds = List.copyOf(holds);
        }
        if (in.hasMore()) {
            state.clock = new Clock(in.number(), in.number(), in.number());
        }
        if (in.hasMore()) {
            state.laterFormat = in.count();
            state.largeHashes = List.copyOf(in.numbers());
            state.recordsCalls = in.hasMore() && in.flag();
        }
        return state;
    }

    /** The form for answers. */
    public byte[] encode() {
        return encode(FORMAT);
    }

    /** The form for the store. */
    public byte[] stored() {
        return encode(format());
    }

    public int format() {
        return Math.max(laterFormat, isFormat3() ? MESSAGES_FORMAT : hasFeatures() ? FEATURES_FORMAT : FORMAT);
    }

    @SuppressWarnings("EnumOrdinal") // the order is pinned by a test
    private byte[] encode(int format) {
        Wire.Writer out = new Wire.Writer(format);
        owned.write(out);
        out.number(rank)
                .number(revisionOffset)
                .flag(retired)
                .number(repairs)
                .number(reconciledRepairs)
                .number(fencedRepairs)
                .number(move)
                .number(role.ordinal())
                .number(peer)
                .number(low)
                .number(high)
                .number(purged)
                .number(dropped)
                .number(given)
                .number(givenRevision)
                .flag(tooLarge)
                .number(taken)
                .number(takenBytes);
        if (hasFeatures()) {
            out.number(featuresVersion).number(givenTimeMs);
        }
        if (isFormat3()) {
            out.number(epoch).number(history).flag(inDoubt).number(holds.size());
            holds.forEach(hold -> out.number(hold.id).number(hold.since).number(hold.renewed));
        }
        if (clock.number > 0 || isFormat4()) {
            out.number(clock.number).number(clock.term).number(clock.offsetMs);
        }
        if (isFormat4()) {
            out.number(laterFormat).numbers(largeHashes);
        }
        if (recordsCalls) {
            out.flag(true);
        }
        return out.toBytes();
    }

    /** Whether the group applies entries by the rules of release 0.11; see {@link Features}. */
    public boolean isFormat5() {
        return laterFormat >= 5;
    }

    /** Whether the group applies entries by the rules of release 0.10 or later; see {@link Features}. */
    public boolean isFormat4() {
        return laterFormat >= 4;
    }

    /** Whether the group applies entries by the rules of release 0.9 or later, which include messages. */
    public boolean isFormat3() {
        return epoch != 0;
    }

    /**
     * Whether the group is known to have entities while this build has a state machine, or the reverse. A group without
     * keys may still change.
     */
    public boolean contradicts(boolean applicationIsRecorded) {
        return recordsCalls != applicationIsRecorded && (recordsCalls || held().sizeOf(Ranges.IN) > 0);
    }

    public boolean isHeld() {
        return !holds.isEmpty();
    }

    public Optional<Hold> hold(long id) {
        return holds.stream().filter(hold -> hold.id == id).findFirst();
    }

    public boolean hasFeatures() {
        return featuresVersion != Features.NONE;
    }

    public boolean owns(long hash) {
        return owned.at(hash) == Ranges.IN;
    }

    public boolean isReconciled() {
        return repairs == reconciledRepairs;
    }

    public boolean serves(long hash, int currentRepairs) {
        return currentRepairs == reconciledRepairs && owns(hash);
    }

    /** Whether it may do the steps of this move in this role. */
    public boolean isIn(long number, Role wanted) {
        return isReconciled() && move == number && role == wanted;
    }

    /** The hashes whose rows it has completely: those that it owns, and those that it has given but not dropped. */
    public Ranges held() {
        return owned.with(dropped, given, Ranges.IN);
    }

    /** Forgets the last move. */
    public void enter(long number, Role newRole, long newPeer, long from, long to) {
        move = number;
        role = newRole;
        peer = newPeer;
        low = from;
        high = to;
        purged = from;
        dropped = from;
        given = from;
        taken = from;
        takenBytes = 0;
        tooLarge = false;
    }
}
