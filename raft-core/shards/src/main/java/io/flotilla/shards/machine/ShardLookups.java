package io.flotilla.shards.machine;

import io.flotilla.FlotillaException;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.ShardStatus;
import io.flotilla.shards.ShardStatus.Range;
import io.flotilla.shards.format.BacklogQuery;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.FindQuery;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.Receiver;
import io.flotilla.shards.format.Report;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.SearchQuery;
import io.flotilla.shards.format.ShardLimits;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.inspection.Ages;
import io.flotilla.shards.inspection.Inspection;
import io.flotilla.shards.mailbox.Outbox;
import io.flotilla.shards.partition.CallWatch;
import io.flotilla.shards.partition.EventTable;
import io.flotilla.shards.partition.HiddenTotals;
import io.flotilla.shards.partition.MustWait;
import io.flotilla.shards.partition.OutsideLimits;
import io.flotilla.shards.partition.ParkedMessages;
import io.flotilla.shards.partition.PartitionView;
import io.flotilla.shards.partition.Queries;
import io.flotilla.shards.partition.Renewal;
import io.flotilla.shards.partition.UnhandledReturns;
import io.flotilla.shards.recording.LeaderMachine;
import io.flotilla.shards.search.KeyScans;
import io.flotilla.shards.search.OrderedScan;
import io.flotilla.shards.search.PageLookups;
import io.flotilla.statemachine.NotYet;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Answers the queries of a {@link ShardMachine}. It checks ownership in the snapshot that a query reads. Thread safe.
 */
final class ShardLookups {
    private static final int MEASURED_RANGES = 8;
    private static final int EXACT_BYTES = 1 << 20;

    private final ShardMachine machine;
    private final ShardMachine.Context context;
    private final boolean hasEntities;
    private final Queries queries;
    private final CallWatch calls;
    private final Ages ages;
    private final ParkedMessages parked;

    ShardLookups(
            ShardMachine machine,
            ShardMachine.Context context,
            Queries queries,
            CallWatch calls,
            Ages ages,
            ParkedMessages parked) {
        this.machine = machine;
        this.context = context;
        this.hasEntities = machine.preparesCommands();
        this.queries = queries;
        this.calls = calls;
        this.ages = ages;
        this.parked = parked;
    }

    @Nullable
    Object answer(Object query, ReadView store) throws Exception {
        if (query instanceof Outbox.Query outbox) {
            return mayDeliver(store) ? Outbox.read(store, machine.shared(store), outbox) : null;
        } else if (query instanceof UnhandledReturns returns) {
            return mayDeliver(store) ? returns.read(store, machine.shared(store)) : null;
        } else if (query instanceof Renewal renewal) {
            return renewal.existingIn(store);
        } else if (query instanceof LargeKeys.Query sizes) {
            return sizes.run(store, machine.shared(store));
        } else if (query instanceof Inspection.Query) {
            return query == Inspection.Query.OLDEST
                    ? inspection(store).oldest()
                    : Stream.concat(warnings(store).stream(), inspection(store).busyWarning().stream())
                            .toList();
        }
        return answerBytes(new Wire.Reader(query instanceof byte[] bytes ? bytes : new byte[0]), store);
    }

    private byte @Nullable [] answerBytes(Wire.Reader in, ReadView store) throws Exception {
        try {
            int kind = in.unsignedByte();
            Opcode opcode = Opcode.of(kind);
            if (opcode == null) {
                throw Opcode.unknown(kind);
            } else if (opcode.isRefusedInHold() && machine.shared(store).isHeld()) {
                return Envelope.refusal();
            } else if (opcode.access().clients() == Opcode.Clients.WITH_KEY_ACCESS
                    && machine.shared(store).contradicts(hasEntities)) {
                return Envelope.unsupported(LeaderMachine.otherKind(hasEntities));
            }
            return switch (opcode) {
                case USER -> lookUpPartition(in, store);
                case LIST -> list(in.bytes(), (int) in.number(1, ShardLimits.MAX_PAGE_KEYS), store);
                case FIND -> find(FindQuery.read(in), store);
                case SEARCH -> search(SearchQuery.read(in), store);
                case STATE -> Envelope.answer(machine.current(store).encode());
                case REPORT -> Envelope.answer(report(store).encode());
                case PAGE -> page(in.number(), in.position(), in.count(), in.count(), store);
                case EVENTS ->
                    mayDeliver(store)
                            ? Envelope.answer(EventTable.read(store, machine.shared(store), in))
                            : Envelope.refusal();
                case KEY -> inspectKey(in.key(), in.bytes(), (int) in.number(1, ShardLimits.MAX_PAGE_KEYS), store);
                case BACKLOG ->
                    Envelope.answer(
                            inspection(store).backlog(BacklogQuery.read(in)).encode());
                case RECEIVER -> receiver(store);
                case TOTALS -> Envelope.answer(HiddenTotals.read(store).encode());
                case EXTENDED,
                        DELIVERED,
                        HANDLED,
                        DELIVER,
                        SETTLE,
                        ACKNOWLEDGE,
                        SKIP,
                        FIRE,
                        RENEW,
                        RESIZE,
                        ACCEPT_LOSS,
                        REPLACE,
                        RECONCILE,
                        SURVIVORS,
                        EXPECT,
                        BEGIN,
                        CANCEL,
                        GIVE,
                        TAKE,
                        DROP,
                        RETIRE,
                        FENCE,
                        RESOLVE,
                        ENABLE,
                        UPGRADE,
                        HOLD,
                        SET_CLOCK,
                        RAISE_FORMAT,
                        MARK_SIZE,
                        RECORD_CALLS,
                        RECORDED,
                        FORGET_RELEASES -> throw Opcode.unknown(kind);
            };
        } catch (Wire.Malformed e) {
            return Envelope.error(String.valueOf(e.getMessage()));
        } catch (MustWait e) {
            return Envelope.refusal(); // the router sends it again
        }
    }

    private Inspection inspection(ReadView store) {
        return new Inspection(context.group(), store, ages, calls, context.work()::errorOf, parked);
    }

    private byte @Nullable [] inspectKey(byte[] key, byte[] from, int limit, ReadView store) {
        return serves(store, RowKeys.hash(key))
                ? Envelope.answer(inspection(store).key(key, from, limit).encode())
                : Envelope.refusal();
    }

    private byte @Nullable [] lookUpPartition(Wire.Reader in, ReadView store) throws Exception {
        Envelope.Header header = Envelope.readHeader(Opcode.USER, in);
        byte[] key = header.key();
        long hash = RowKeys.hash(key);
        if (!serves(store, hash)) {
            return Envelope.refusal();
        }
        PartitionView partition = new PartitionView(store, RowKeys.prefix(hash, key));
        try {
            return Envelope.answer(queries.lookUp(in.rest(), partition));
        } catch (NotYet signal) {
            if (Envelope.mayWait(header)) {
                throw machine.watches.watch(hash);
            }
            return Envelope.notYet();
        } catch (FlotillaException.Rejected | FlotillaException.Unsupported | OutsideLimits e) {
            if (!hasEntities) {
                throw e;
            }
            return LeaderMachine.resultOf(e);
        }
    }

    private byte @Nullable [] list(byte[] from, int limit, ReadView store) {
        Wire.require(RowKeys.hasHash(from), "its cursor is not from a page");
        return serves(store, RowKeys.hashOf(from))
                ? Envelope.answer(KeyScans.list(store, machine.shared(store), from, limit))
                : Envelope.refusal();
    }

    private byte @Nullable [] find(FindQuery query, ReadView store) {
        return serves(store, query.from())
                ? Envelope.answer(KeyScans.find(
                        store,
                        machine.shared(store),
                        query,
                        new PageLookups(queries, calls),
                        context.readableKeys().apply(query),
                        context.maxAnswerBytes().getAsInt()))
                : Envelope.refusal();
    }

    private byte @Nullable [] search(SearchQuery query, ReadView store) {
        return serves(store, query.find().from())
                ? OrderedScan.run(
                        store,
                        machine.shared(store),
                        query,
                        new PageLookups(queries, calls),
                        context.readableKeys().apply(query.find()),
                        context.maxAnswerBytes().getAsInt())
                : Envelope.refusal();
    }

    private boolean mayDeliver(ReadView store) {
        ShardState state = machine.shared(store);
        return state.reconciledRepairs == context.repairs().getAsInt()
                && !state.isHeld()
                && !state.contradicts(hasEntities);
    }

    private byte @Nullable [] receiver(ReadView store) {
        Receiver receiver =
                Receiver.of(machine.shared(store), context.repairs().getAsInt(), HiddenTotals.read(store).fence, 0);
        return Envelope.answer(receiver.write(Opcode.RECEIVER.writer()).toBytes());
    }

    private byte @Nullable [] page(long move, long from, int offset, int pageBytes, ReadView store) {
        ShardState state = machine.current(store);
        return state.isIn(move, ShardState.Role.SOURCE) && state.dropped == from && from < state.given
                ? Envelope.answer(
                        RowTransfer.read(store, state, offset, pageBytes).encode())
                : Envelope.refusal();
    }

    /** Hashes are uniform, so the widest ranges tell the size of all. */
    private Report report(ReadView store) {
        ShardState state = machine.current(store);
        long bytes = 0;
        long sampled = 0;
        List<Range> ranges = new ArrayList<>(state.owned.of(Ranges.IN));
        ranges.sort(Comparator.comparingLong(range -> range.from() - range.to()));
        for (int i = 0; i < ranges.size() && (i < MEASURED_RANGES || bytes < EXACT_BYTES); i++) {
            Range range = ranges.get(i);
            bytes += store.estimateBytes(RowKeys.start(range.from()), RowKeys.start(range.to()));
            sampled += range.to() - range.from();
        }
        double scale = state.owned.sizeOf(Ranges.IN) / (double) Math.max(1, sampled);
        HiddenTotals totals = HiddenTotals.read(store);
        ShardStatus.Hidden hidden = totals.toStatus();
        Problem obstacle = context.work().obstacle().orElse(Problem.of(ProblemKind.SHARD_WORK_WAITS, ""));
        return new Report(
                state.encode(),
                Math.max(hidden.bytes(), (long) (bytes * scale)),
                obstacle.text(),
                state.hasFeatures() ? hidden : null,
                totals.usesMessages,
                warnings(store),
                obstacle.kind(),
                inspection(store).busyWarning().orElse(""));
    }

    /** The warnings contain no application data. */
    private List<String> warnings(ReadView store) {
        List<String> lines = new ArrayList<>(context.work().warnings());
        lines.addAll(inspection(store).warnings());
        return lines;
    }

    private boolean serves(ReadView store, long hash) {
        return machine.shared(store).serves(hash, context.repairs().getAsInt());
    }
}
