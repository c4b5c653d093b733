package io.flotilla.shards.machine;

import io.flotilla.rocksdb.WriteView;
import io.flotilla.shards.ShardStatus.Range;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.format.ShardState.Role;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.mailbox.ReleaseLog;
import io.flotilla.shards.partition.HiddenRows;
import io.flotilla.statemachine.Command;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A command that changes a {@link ShardState}. Each names its move and the cursor that it expects, and otherwise does
 * nothing. So any step may be repeated, or arrive late from a former leader.
 */
public sealed interface Step {
    /** The most rows that one command deletes. */
    int DELETE_LIMIT = 16_384;

    /** Changes the state and the rows. It throws {@link Wire.Malformed} only before its first write. */
    void apply(ShardState state, Command command, WriteView store, HiddenRows hidden);

    byte[] encode();

    static Step decode(int kind, Wire.Reader in) {
        long move = in.number(1, Long.MAX_VALUE / 4);
        Opcode opcode = Opcode.of(kind);
        if (opcode == null) {
            throw Opcode.unknown(kind);
        }
        return switch (opcode) {
            case EXPECT -> new Expect(move, in.number(), readRange(in));
            case BEGIN -> new Begin(move, in.number(), readRange(in));
            case CANCEL -> new Cancel(move, in.position());
            case GIVE -> new Give(move, in.position(), in.count(), in.count(), in.count(), Give.readFormat(in));
            case TAKE -> new Take(move, readRange(in), in.count(), in.flag(), in.number(), in.bytes());
            case DROP -> new Drop(move, in.position());
            case RETIRE -> new Retire(move);
            case FENCE -> new Fence(move);
            case RESOLVE ->
                new Resolve(
                        move,
                        in.count(),
                        Ranges.read(in),
                        Ranges.read(in),
                        in.hasMore() ? in.number() : 0,
                        in.hasMore() && in.flag(),
                        in.hasMore() ? in.number() : 0);
            case ENABLE -> new Enable((int) Math.min(move - 1, Integer.MAX_VALUE));
            case UPGRADE -> new Upgrade(move - 1, in.number(), in.number());
            case HOLD ->
                new Hold(
                        in.number(),
                        Hold.Action.values()[(int) in.number(0, Hold.Action.values().length - 1L)],
                        in.number());
            case ACKNOWLEDGE -> new Acknowledge(move);
            case SET_CLOCK -> new SetClock(move, in.number(), in.number());
            case RAISE_FORMAT -> new RaiseFormat((int) Math.min(move, Integer.MAX_VALUE));
            case MARK_SIZE -> new MarkSize(in.position(), in.flag());
            case FORGET_RELEASES -> new ForgetReleases(move);
            case RECORD_CALLS -> new RecordCalls();
            case USER,
                    LIST,
                    STATE,
                    REPORT,
                    PAGE,
                    EXTENDED,
                    FIND,
                    EVENTS,
                    TOTALS,
                    DELIVERED,
                    DELIVER,
                    SETTLE,
                    RECEIVER,
                    KEY,
                    BACKLOG,
                    SKIP,
                    FIRE,
                    RENEW,
                    RESIZE,
                    ACCEPT_LOSS,
                    REPLACE,
                    RECONCILE,
                    SURVIVORS,
                    RECORDED,
                    HANDLED,
                    SEARCH -> throw Opcode.unknown(kind);
        };
    }

    private static Range readRange(Wire.Reader in) {
        long from = in.position();
        return new Range(from, in.number(from + 1, Ranges.END));
    }

    private static Wire.Writer start(Opcode opcode, long move) {
        return opcode.writer().number(move);
    }

    /** Makes a group the target of a move. */
    record Expect(long move, long source, Range range) implements Step {
        @Override
        public void apply(ShardState state, Command command, WriteView store, HiddenRows hidden) {
            if (state.isReconciled() && move > state.move && !state.retired) {
                state.enter(move, Role.TARGET, source, range.from(), range.to());
                state.rank = 2 * move + 1;
                if (state.isFormat3()) {
                    hidden.raiseHorizon();
                }
            }
        }

        @Override
        public byte[] encode() {
            return start(Opcode.EXPECT, move)
                    .number(source)
                    .number(range.from())
                    .number(range.to())
                    .toBytes();
        }
    }

    /** Makes a group the source of a move. The move is empty unless the group owns the whole range. */
    record Begin(long move, long target, Range range) implements Step {
        @Override
        public void apply(ShardState state, Command command, WriteView store, HiddenRows hidden) {
            if (state.isReconciled() && move > state.move) {
                boolean owns =
                        state.owned.at(range.from()) == Ranges.IN && state.owned.endOf(range.from()) >= range.to();
                state.enter(move, Role.SOURCE, target, range.from(), owns ? range.to() : range.from());
                state.rank = 2 * move;
            }
        }

        @Override
        public byte[] encode() {
            return start(Opcode.BEGIN, move)
                    .number(target)
                    .number(range.from())
                    .number(range.to())
                    .toBytes();
        }
    }

    /** Ends a move at what the source has given, even before it has begun. */
    record Cancel(long move, long low) implements Step {
        @Override
        public void apply(ShardState state, Command command, WriteView store, HiddenRows hidden) {
            if (state.isReconciled() && move > state.move) {
                state.enter(move, Role.SOURCE, 0, low, low);
            } else if (state.isIn(move, Role.SOURCE) && !state.tooLarge) {
                state.high = state.given;
            }
        }

        @Override
        public byte[] encode() {
            return start(Opcode.CANCEL, move).number(low).toBytes();
        }
    }

    /**
     * Stops serving the next whole partitions.
     *
     * @param targetVersion the application version that the target is known to require
     * @param targetFormat the state format that the target is known to have, at least 1
     */
    record Give(long move, long from, int pageBytes, int maxBytes, int targetVersion, int targetFormat)
            implements Step {
        /** Each format after the first adds a flag, which earlier releases ignore. */
        private static int readFormat(Wire.Reader in) {
            int format = 1;
            while (in.hasMore() && in.flag()) {
                format++;
            }
            return format;
        }

        @Override
        public void apply(ShardState state, Command command, WriteView store, HiddenRows hidden) {
            if (!state.isIn(move, Role.SOURCE)
                    || state.given != from
                    || state.purged != from
                    || from == state.high
                    || targetVersion < command.applicationVersion()
                    || targetFormat < state.format()) {
                return;
            }
            long to = RowTransfer.cut(store, from, state.high, pageBytes, maxBytes);
            if (to == from) {
                state.high = from;
                state.tooLarge = true;
            } else {
                state.given = to;
                state.givenRevision = command.index() + state.revisionOffset;
                state.owned = state.owned.with(from, to, Ranges.NONE);
                if (state.hasFeatures()) {
                    state.givenTimeMs = command.timeMs();
                    hidden.release(from, to);
                }
            }
        }

        @Override
        public byte[] encode() {
            Wire.Writer out = start(Opcode.GIVE, move)
                    .number(from)
                    .number(pageBytes)
                    .number(maxBytes)
                    .number(targetVersion);
            for (int format = 1; format < targetFormat; format++) {
                out.flag(true);
            }
            return out.toBytes();
        }
    }

    /** Stores a piece of the given rows, and serves them after the last one. A piece may end within a row. */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    record Take(long move, Range range, int offset, boolean last, long revision, byte[] piece) implements Step {
        /** Cuts this, which must have all given rows, into the next 1 to {@code count} pieces from an offset. */
        public List<Take> split(int from, int pieceBytes, int count) {
            List<Take> pieces = new ArrayList<>();
            int start = from;
            do {
                int end = Math.min(piece.length, start + pieceBytes);
                pieces.add(new Take(
                        move, range, start, end == piece.length, revision, Arrays.copyOfRange(piece, start, end)));
                start = end;
            } while (start < piece.length && pieces.size() < count);
            return pieces;
        }

        @Override
        public void apply(ShardState state, Command command, WriteView store, HiddenRows hidden) {
            if (!state.isIn(move, Role.TARGET)
                    || state.taken != range.from()
                    || state.takenBytes != offset
                    || range.to() > state.high) {
                return;
            }
            if (!last) {
                store.put(RowKeys.piece(offset), piece);
                state.takenBytes += piece.length;
                return;
            }
            RowTransfer.store(store, hidden, range, offset, piece, state.isFormat3());
            state.taken = range.to();
            state.takenBytes = 0;
            state.owned = state.owned.with(range.from(), range.to(), Ranges.IN);
            state.revisionOffset = Math.max(state.revisionOffset, revision - command.index());
        }

        @Override
        public byte[] encode() {
            return start(Opcode.TAKE, move)
                    .number(range.from())
                    .number(range.to())
                    .number(offset)
                    .flag(last)
                    .number(revision)
                    .bytes(piece)
                    .toBytes();
        }
    }

    /** Deletes the rows that the target has taken. Repeat it until they are purged. */
    record Drop(long move, long taken) implements Step {
        @Override
        public void apply(ShardState state, Command command, WriteView store, HiddenRows hidden) {
            if (state.isIn(move, Role.SOURCE) && state.given == taken && state.purged < taken) {
                state.dropped = taken;
                if (store.deleteRange(RowKeys.start(state.purged), RowKeys.start(taken), DELETE_LIMIT) < DELETE_LIMIT) {
                    state.purged = taken;
                }
            }
        }

        @Override
        public byte[] encode() {
            return start(Opcode.DROP, move).number(taken).toBytes();
        }
    }

    /** Makes an empty group refuse all later moves, so that it may be destroyed. */
    record Retire(long move) implements Step {
        @Override
        public void apply(ShardState state, Command command, WriteView store, HiddenRows hidden) {
            if (state.isReconciled()
                    && state.move <= move
                    && state.role != Role.FENCED
                    && state.held().sizeOf(Ranges.IN) == 0) {
                state.retired = true;
                state.enter(move, Role.NONE, 0, 0, 0);
            }
        }

        @Override
        public byte[] encode() {
            return start(Opcode.RETIRE, move).toBytes();
        }
    }

    /** Stops all earlier moves, and keeps what the group holds until {@link Resolve}. */
    record Fence(long move) implements Step {
        @Override
        public void apply(ShardState state, Command command, WriteView store, HiddenRows hidden) {
            if (move > state.move) {
                state.move = move;
                state.role = Role.FENCED;
                state.fencedRepairs = state.repairs;
            }
        }

        @Override
        public byte[] encode() {
            return start(Opcode.FENCE, move).toBytes();
        }
    }

    /**
     * Sets what a fenced group owns, and deletes its other rows. Repeat it until the group is no longer fenced.
     *
     * @param repairs the repair count under which the group has reported what it holds
     * @param kept a part of what it holds
     * @param added hashes that start empty
     * @param history random; the new epoch and history of a group with format 3. It is 0 from release 0.8
     * @param inDoubt whether some groups have returned to the past, but not all to one consistent cut
     * @param revision later revisions exceed this one. Release 0.13 ignores it, so it must be 0 unless the group keeps
     *     that release out
     */
    record Resolve(long move, int repairs, Ranges kept, Ranges added, long history, boolean inDoubt, long revision)
            implements Step {
        public Resolve(long move, int repairs, Ranges kept, Ranges added, long history, boolean inDoubt) {
            this(move, repairs, kept, added, history, inDoubt, 0);
        }

        public Resolve withRevision(long least) {
            return new Resolve(move, repairs, kept, added, history, inDoubt, least);
        }

        @Override
        public void apply(ShardState state, Command command, WriteView store, HiddenRows hidden) {
            if (state.move != move || state.role != Role.FENCED || state.repairs != repairs) {
                return;
            }
            if (state.hasFeatures()) {
                Ranges given = Ranges.EMPTY.with(state.dropped, state.given, Ranges.IN);
                given.merge(kept, Math::min).of(Ranges.IN).forEach(back -> hidden.regain(back.from(), back.to()));
            }
            if (state.isFormat3()) {
                Ranges.EMPTY
                        .with(state.purged, state.given, Ranges.IN)
                        .with(kept.of(Ranges.IN), Ranges.NONE)
                        .of(Ranges.IN)
                        .forEach(lost -> hidden.deleteReleasedReceipts(lost.from(), lost.to()));
                hidden.raiseHorizon();
                state.history = history != 0 ? history : (state.history + command.term() * move) | 1;
                state.epoch = state.history;
                state.inDoubt |= inDoubt;
                state.holds = List.of();
            }
            state.enter(move, Role.FENCED, 0, 0, 0);
            state.owned = kept;
            state.rank = 2 * move;
            state.reconciledRepairs = state.repairs;
            state.revisionOffset = Math.max(state.revisionOffset, revision - command.index());
            int room = DELETE_LIMIT - store.deleteRange(RowKeys.piece(0), null, DELETE_LIMIT);
            for (Range other : kept.of(Ranges.NONE)) {
                room -= hidden.deleteRange(other.from(), other.to(), room);
            }
            if (room > 0) {
                state.owned = kept.with(added.of(Ranges.IN), Ranges.IN);
                state.role = Role.NONE;
            }
        }

        @Override
        public byte[] encode() {
            Wire.Writer out = start(Opcode.RESOLVE, move).number(repairs);
            kept.write(out);
            added.write(out);
            if (history != 0 || revision != 0) {
                out.number(history).flag(inDoubt);
            }
            return (revision == 0 ? out : out.number(revision)).toBytes();
        }
    }

    /**
     * Turns on the {@code Features} permanently, if the group requires this application version. In place of a move, it
     * has that version plus one.
     */
    record Enable(int version) implements Step {
        @Override
        public void apply(ShardState state, Command command, WriteView store, HiddenRows hidden) {
            if (!state.hasFeatures() && command.applicationVersion() >= version) {
                state.featuresVersion = version;
            }
        }

        @Override
        public byte[] encode() {
            return start(Opcode.ENABLE, version + 1L).toBytes();
        }
    }

    /**
     * Turns on format 3 permanently. Does nothing while rows are in transit, because their stream depends on the
     * format.
     *
     * @param move the group's move number when {@code history} was chosen. The step does nothing if that has changed,
     *     because a reconciliation may have replaced the history
     */
    record Upgrade(long move, long epoch, long history) implements Step {
        @Override
        public void apply(ShardState state, Command command, WriteView store, HiddenRows hidden) {
            if (Opcode.UPGRADE.isEnabledIn(state)
                    && !state.isFormat3()
                    && state.move == move
                    && state.dropped == state.given
                    && epoch != 0) {
                state.epoch = epoch;
                state.history = history;
                hidden.extendTotals();
            }
        }

        @Override
        public byte[] encode() {
            return start(Opcode.UPGRADE, move + 1).number(epoch).number(history).toBytes();
        }
    }

    /**
     * Changes one backup's hold. A hold that has lapsed and is begun again has another start, so the backup notices.
     *
     * @param renewed for {@link Action#EXPIRE}: the index of the last renewal that the leader has seen
     */
    record Hold(long id, Action action, long renewed) implements Step {
        private static final int MAX_HOLDS = 32;

        /** The order is part of the format. */
        public enum Action {
            BEGIN,
            RENEW,
            END,
            EXPIRE
        }

        @Override
        public void apply(ShardState state, Command command, WriteView store, HiddenRows hidden) {
            if (!Opcode.HOLD.isEnabledIn(state) || !state.isReconciled()) {
                return;
            }
            ShardState.Hold old = state.hold(id).orElse(null);
            List<ShardState.Hold> holds = new ArrayList<>(state.holds);
            if (old == null) {
                if (action == Action.BEGIN && holds.size() < MAX_HOLDS) {
                    holds.add(new ShardState.Hold(id, command.index(), command.index()));
                }
            } else if (action == Action.BEGIN || action == Action.RENEW) {
                holds.set(holds.indexOf(old), new ShardState.Hold(id, old.since(), command.index()));
            } else if (action == Action.END || old.renewed() == renewed) {
                holds.remove(old);
            }
            state.holds = List.copyOf(holds);
        }

        @Override
        @SuppressWarnings("EnumOrdinal") // the order is pinned by a test
        public byte[] encode() {
            return start(Opcode.HOLD, 1)
                    .number(id)
                    .number(action.ordinal())
                    .number(renewed)
                    .toBytes();
        }
    }

    /** Ends the warning about a repair, unless a later move or reconciliation has begun. */
    record Acknowledge(long move) implements Step {
        @Override
        public void apply(ShardState state, Command command, WriteView store, HiddenRows hidden) {
            state.inDoubt &= state.move > move;
        }

        @Override
        public byte[] encode() {
            return start(Opcode.ACKNOWLEDGE, move).toBytes();
        }
    }

    /**
     * Stores a leader's wall clock as an offset from group time. It has a sequence number in place of a move number, so
     * a delayed step cannot overwrite a newer clock.
     */
    record SetClock(long number, long term, long wallClockMs) implements Step {
        @Override
        public void apply(ShardState state, Command command, WriteView store, HiddenRows hidden) {
            if (Opcode.SET_CLOCK.isEnabledIn(state) && command.term() == term && number > state.clock.number()) {
                state.clock = new ShardState.Clock(number, term, wallClockMs - command.timeMs());
            }
        }

        @Override
        public byte[] encode() {
            return start(Opcode.SET_CLOCK, number)
                    .number(term)
                    .number(wallClockMs)
                    .toBytes();
        }
    }

    /** Turns on a format after 3 permanently. These formats have the same stream of rows, so a move need not pause. */
    record RaiseFormat(int format) implements Step {
        @Override
        public void apply(ShardState state, Command command, WriteView store, HiddenRows hidden) {
            if (Opcode.RAISE_FORMAT.isEnabledIn(state)
                    && format > state.format()
                    && format <= ShardState.NEWEST_FORMAT) {
                state.laterFormat = format;
            }
        }

        @Override
        public byte[] encode() {
            return start(Opcode.RAISE_FORMAT, format).toBytes();
        }
    }

    /** Lets only the leader run the application, permanently. It does nothing in a group that has keys. */
    record RecordCalls() implements Step {
        @Override
        public void apply(ShardState state, Command command, WriteView store, HiddenRows hidden) {
            state.recordsCalls |=
                    Opcode.RECORD_CALLS.isEnabledIn(state) && state.held().sizeOf(Ranges.IN) == 0;
        }

        @Override
        public byte[] encode() {
            return start(Opcode.RECORD_CALLS, 1).toBytes();
        }
    }

    /** Deletes the old part of the {@link ReleaseLog}. In place of a move, it has the last fence to delete. */
    record ForgetReleases(long fence) implements Step {
        @Override
        public void apply(ShardState state, Command command, WriteView store, HiddenRows hidden) {
            if (Opcode.FORGET_RELEASES.isEnabledIn(state)) {
                new ReleaseLog(store, hidden, true).forget(fence, DELETE_LIMIT);
            }
        }

        @Override
        public byte[] encode() {
            return start(Opcode.FORGET_RELEASES, fence).toBytes();
        }
    }

    /** Records for status whether a hash is too large to move. The leader's next measurement corrects a late step. */
    record MarkSize(long hash, boolean large) implements Step {
        private static final int MAX_MARKS = 16;

        boolean changes(ShardState state) {
            return large != state.largeHashes.contains(hash) && (!large || state.largeHashes.size() < MAX_MARKS);
        }

        @Override
        public void apply(ShardState state, Command command, WriteView store, HiddenRows hidden) {
            if (Opcode.MARK_SIZE.isEnabledIn(state) && changes(state)) {
                List<Long> marked = new ArrayList<>(state.largeHashes);
                if (!marked.remove(Long.valueOf(hash))) {
                    marked.add(hash);
                }
                state.largeHashes = List.copyOf(marked);
            }
        }

        @Override
        public byte[] encode() {
            return start(Opcode.MARK_SIZE, 1).number(hash).flag(large).toBytes();
        }
    }
}
