package io.flotilla.shards.machine;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.RocksDbStateMachine;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Report;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardLimits;
import io.flotilla.shards.format.ShardMap;
import io.flotilla.shards.format.Survivors;
import io.flotilla.shards.format.Wire;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.ReserveUse;
import io.flotilla.statemachine.Result;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of the map group. It plans nothing, so releases with different planners can share it: servers
 * replace the map by compare-and-set.
 *
 * @param repairs the local replica's repair count
 */
public record MapMachine(LeaderTask task, IntSupplier repairs) implements RocksDbStateMachine, LeaderAware {
    /** Keeps the map far below the size of a command, whatever the next resize adds. */
    private static final int MAX_RANGES = 20_000;

    @Override
    public Result update(Command command, WriteView store) {
        ShardMap map = ShardMap.decode(store.get(RowKeys.state()));
        map.repairs = Envelope.repairsOf(command.term());
        ShardMap next;
        try {
            Wire.Reader in = new Wire.Reader(command.copyBytes());
            int kind = in.unsignedByte();
            Opcode opcode = Opcode.of(kind);
            if (opcode == null) {
                throw Opcode.unknown(kind);
            }
            int wanted = opcode == Opcode.RESIZE ? (int) in.number(1, ShardLimits.MAX_GROUPS) : 0;
            if (wanted > 1 && map.routes.count() > MAX_RANGES) {
                return Result.of(Envelope.error("the groups have " + map.routes.count() + " ranges, and the limit is "
                        + MAX_RANGES + "; resize to 1 first, which merges them"));
            }
            next = switch (opcode) {
                case RESIZE -> resize(map, wanted);
                case ACCEPT_LOSS -> acceptLoss(map, in.number());
                case RECONCILE -> reconcile(map);
                case SURVIVORS -> nameSurvivors(map, Survivors.read(in));
                case REPLACE -> replace(map, in.number(), in.number(), ShardMap.decode(in.bytes()));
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
                        HANDLED,
                        DELIVER,
                        SETTLE,
                        RECEIVER,
                        KEY,
                        BACKLOG,
                        ACKNOWLEDGE,
                        SKIP,
                        FIRE,
                        RENEW,
                        SEARCH,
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
            return Result.of(Envelope.error(String.valueOf(e.getMessage())));
        }
        return next == null ? Result.of(Envelope.refusal()) : save(next, map.version + 1, store);
    }

    private Result save(ShardMap next, long version, WriteView store) {
        next.version = version;
        byte[] encoded = next.encode();
        store.put(RowKeys.state(), encoded);
        task.wake();
        return new Result(0, Envelope.answer(encoded));
    }

    @Override
    public ReserveUse reserveUse(ByteBuffer command) {
        Opcode opcode = command.hasRemaining() ? Opcode.of(command.get(command.position())) : null;
        return opcode == null ? ReserveUse.NONE : opcode.reserveUse();
    }

    @Override
    public byte @Nullable [] lookup(Object query, ReadView store) {
        Opcode opcode = query instanceof byte[] bytes && bytes.length == 1 ? Opcode.of(bytes[0]) : null;
        if (opcode == null || !opcode.isFor(true, false)) {
            return Envelope.error("the map has no such query; call sharded groups only through Shards");
        }
        ShardMap map = ShardMap.decode(store.get(RowKeys.state()));
        map.repairs = repairs.getAsInt();
        return Envelope.answer(
                opcode == Opcode.STATE
                        ? map.encode()
                        : new Report(map.encode(), 0, task.obstacle(), null, false, List.of()).encode());
    }

    @Override
    public void onLeaderStart(long term) {
        task.start();
    }

    @Override
    public void onLeaderStop(long term) {
        task.stop();
    }

    private static ShardMap resize(ShardMap map, int wanted) {
        if (wanted != map.wanted) {
            map.cancelMove();
        }
        map.wanted = wanted;
        map.leftBehind.clear();
        return map;
    }

    private static ShardMap reconcile(ShardMap map) {
        map.requested = true;
        map.reconciling = true;
        return map;
    }

    private static ShardMap nameSurvivors(ShardMap map, Survivors named) {
        Wire.require(named.command().length <= Survivors.MAX_BYTES, "it names too many survivors");
        if (map.needsSurvivors()
                && named.repairs() == map.survivors.repairs()
                && !named.hostIds().isEmpty()) {
            map.survivors = named;
        }
        map.reconciling = true;
        return map;
    }

    private static @Nullable ShardMap acceptLoss(ShardMap map, long number) {
        if (map.number != number || map.lost().isEmpty()) {
            return null;
        }
        map.routes = map.routes.with(map.lost(), ShardMap.ACCEPTED);
        map.reconciling = true;
        return map;
    }

    private static @Nullable ShardMap replace(ShardMap map, long version, long repairs, ShardMap next) {
        return map.version == version && map.repairs == repairs ? next : null;
    }
}
