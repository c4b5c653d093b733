package io.flotilla.shards;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.RocksDbStateMachine;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.shards.ShardStatus.Range;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.CommandFailedException;
import io.flotilla.statemachine.DamagedStateException;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.Result;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/** The state machine of a group with partitions. It checks ownership when a command or a query runs. */
final class ShardMachine implements RocksDbStateMachine, LeaderAware {
    private static final int MEASURED_RANGES = 8;
    private static final int EXACT_BYTES = 1 << 20;

    /** A stored state, so that it is decoded only when it has changed. */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    private record Decoded(byte @Nullable [] bytes, ShardState state) {}

    private final PartitionMachine application;
    private final LeaderTask task;
    private final LeaderTask registration;
    private final IntSupplier repairs;
    private volatile Decoded decoded = new Decoded(null, new ShardState());

    /** @param repairs the local replica's repair count */
    ShardMachine(PartitionMachine application, LeaderTask task, LeaderTask registration, IntSupplier repairs) {
        this.application = application;
        this.task = task;
        this.registration = registration;
        this.repairs = repairs;
    }

    @Override
    public Result update(Command command, WriteView store) throws Exception {
        try {
            Wire.Reader in = new Wire.Reader(command.copyBytes());
            int kind = in.unsignedByte();
            return kind == Envelope.USER
                    ? updatePartition(in, command, store)
                    : apply(Step.decode(kind, in), command, store);
        } catch (Wire.Malformed e) {
            return Result.of(Envelope.error(String.valueOf(e.getMessage())));
        }
    }

    @Override
    public byte @Nullable [] lookup(Object query, ReadView store) throws Exception {
        try {
            Wire.Reader in = new Wire.Reader(query instanceof byte[] bytes ? bytes : new byte[0]);
            int kind = in.unsignedByte();
            return switch (kind) {
                case Envelope.USER -> lookUpPartition(in, store);
                case Envelope.LIST -> list(in.bytes(), (int) in.number(1, Shards.MAX_PAGE_KEYS), store);
                case Envelope.STATE -> Envelope.answer(current(store).encode());
                case Envelope.REPORT -> Envelope.answer(report(store).encode());
                case Envelope.PAGE -> page(in.number(), in.position(), in.count(), in.count(), store);
                default -> throw new Wire.Malformed("it has the unknown kind " + kind);
            };
        } catch (Wire.Malformed e) {
            return Envelope.error(String.valueOf(e.getMessage()));
        }
    }

    @Override
    public void onLeaderStart(long term) {
        task.start();
        registration.start();
    }

    @Override
    public void onLeaderStop(long term) {
        task.stop();
        registration.stop();
    }

    private Result updatePartition(Wire.Reader in, Command command, WriteView store) {
        Envelope.Header header = Envelope.readHeader(in);
        byte[] key = header.key();
        long hash = RowKeys.hash(key);
        ShardState state = shared(store);
        int current = Envelope.repairsOf(command.term());
        if (header.repairs() != (byte) current || !state.serves(hash, current)) {
            return Result.of(Envelope.refusal());
        }
        WriteView partition = new PartitionView.Writable(store, RowKeys.prefix(hash, key));
        long revision = command.index() + state.revisionOffset;
        try {
            Result result = application.update(
                    new PartitionCommand(key, in.rest(), revision, command.applicationVersion()), partition);
            return result.data() == null ? result : new Result(result.value(), Envelope.answer(result.data()));
        } catch (DamagedStateException e) {
            throw e;
        } catch (Throwable e) { // user code may throw anything
            throw new CommandFailedException("key " + RowKeys.describe(key), e);
        }
    }

    private Result apply(Step step, Command command, WriteView store) {
        ShardState state = ShardState.decode(store.get(RowKeys.state()));
        state.repairs = Envelope.repairsOf(command.term());
        boolean giving = state.role == ShardState.Role.SOURCE && state.purged < state.high;
        step.apply(state, command, store);
        if (giving && state.purged == state.high && state.low < state.high) {
            store.reclaim(RowKeys.start(state.low), RowKeys.start(state.high));
        }
        byte[] encoded = state.encode();
        store.put(RowKeys.state(), encoded);
        task.wake();
        return new Result(0, Envelope.answer(encoded));
    }

    private byte @Nullable [] lookUpPartition(Wire.Reader in, ReadView store) throws Exception {
        byte[] key = Envelope.readHeader(in).key();
        long hash = RowKeys.hash(key);
        return shared(store).serves(hash, repairs.getAsInt())
                ? Envelope.answer(application.lookup(in.rest(), new PartitionView(store, RowKeys.prefix(hash, key))))
                : Envelope.refusal();
    }

    /** Answers where the next page starts, and the keys. A page ends with the range that it starts in. */
    private byte @Nullable [] list(byte[] from, int limit, ReadView store) {
        Wire.require(RowKeys.hasHash(from), "its cursor is not from a page");
        ShardState state = shared(store);
        if (!state.serves(RowKeys.hashOf(from), repairs.getAsInt())) {
            return Envelope.refusal();
        }
        byte[] end = RowKeys.start(state.owned.endOf(RowKeys.hashOf(from)));
        List<byte[]> keys = new ArrayList<>();
        byte[] next = from;
        while (keys.size() < limit && !Arrays.equals(next, end)) {
            List<ReadView.Entry> found = store.scan(next, end, 1);
            if (found.isEmpty()) {
                next = end;
            } else {
                byte[] row = found.get(0).key();
                byte[] key = RowKeys.routingKeyOf(row);
                keys.add(key);
                next = after(RowKeys.prefix(RowKeys.hashOf(row), key));
            }
        }
        Wire.Writer out = new Wire.Writer(Envelope.LIST).bytes(next);
        keys.forEach(out::bytes);
        return Envelope.answer(out.toBytes());
    }

    private static byte[] after(byte[] prefix) {
        byte[] end = Objects.requireNonNull(ReadView.prefixEnd(prefix));
        // A carry into the hash leaves a short key, which stands for the start of that hash or of none.
        return RowKeys.hasHash(end) || end[0] != prefix[0] ? end : Arrays.copyOf(end, RowKeys.start(0).length);
    }

    private byte @Nullable [] page(long move, long from, int offset, int pageBytes, ReadView store) {
        ShardState state = current(store);
        return state.isIn(move, ShardState.Role.SOURCE) && state.dropped == from && from < state.given
                ? Envelope.answer(Pages.read(store, state, offset, pageBytes).encode())
                : Envelope.refusal();
    }

    /** Hashes are uniform, so the widest ranges tell the size of all. */
    private Report report(ReadView store) {
        ShardState state = current(store);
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
        return new Report(state.encode(), (long) (bytes * scale), task.obstacle());
    }

    private ShardState current(ReadView store) {
        ShardState state = ShardState.decode(store.get(RowKeys.state()));
        state.repairs = repairs.getAsInt();
        return state;
    }

    /** The stored state, which the caller must not change. */
    private ShardState shared(ReadView store) {
        byte[] bytes = store.get(RowKeys.state());
        Decoded last = decoded;
        if (!Arrays.equals(bytes, last.bytes)) {
            last = new Decoded(bytes, ShardState.decode(bytes));
            decoded = last;
        }
        return last.state;
    }
}
