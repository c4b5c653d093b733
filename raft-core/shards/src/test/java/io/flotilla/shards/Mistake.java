package io.flotilla.shards;

import io.flotilla.FlotillaException;
import io.flotilla.GroupCaller;
import io.flotilla.Outcome;
import io.flotilla.client.ManagedSessions;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A broken rule, planted from outside the module, which the campaign must find. */
enum Mistake {
    NONE,
    /** A source applies commands to what it has given, until it drops that. */
    WRITES_AFTER_GIVE,
    /** A target stores a page whatever its cursor. */
    TAKE_IGNORES_CURSOR,
    /** The router takes an unknown outcome for a refusal. */
    REROUTES_UNKNOWN,
    /** A backup counts although the shards have changed. */
    BACKUP_IS_NOT_CHECKED;

    /** Returns the result of a command in a group with keys, given the right one. */
    Result afterUpdate(Command command, WriteView store, Result right) {
        Wire.Reader in = new Wire.Reader(command.copyBytes());
        int kind = in.unsignedByte();
        if (this == WRITES_AFTER_GIVE && kind == Envelope.USER && Envelope.isRefusal(right.data())) {
            byte[] key = Envelope.readHeader(in).key();
            long hash = RowKeys.hash(key);
            if (ShardState.decode(store.get(RowKeys.state())).held().at(hash) == Ranges.IN) {
                var partition = new PartitionView.Writable(store, RowKeys.prefix(hash, key));
                return Result.of(new Lists()
                        .update(new PartitionCommand(key, in.rest(), 1, 0), partition)
                        .value());
            }
        } else if (this == TAKE_IGNORES_CURSOR
                && kind == Step.Take.KIND
                && Step.decode(kind, in) instanceof Step.Take take
                && take.last()
                && take.offset() == 0
                && ShardState.decode(store.get(RowKeys.state())).taken
                        >= take.range().to()) {
            Pages.store(store, take.range(), 0, take.piece());
        }
        return right;
    }

    GroupCaller wrap(GroupCaller caller) {
        if (this != REROUTES_UNKNOWN) {
            return caller;
        }
        Object sessions = Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {ManagedSessions.class},
                (proxy, method, arguments) -> caller.sessions()
                        .propose((Long) arguments[0], (byte[]) arguments[1], Duration.ofMillis(300))
                        .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                                new FlotillaException.Unavailable(Outcome.NOT_APPLIED, "planted", failure))));
        return (GroupCaller) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {GroupCaller.class},
                (proxy, method, arguments) ->
                        method.getName().equals("sessions") ? sessions : method.invoke(caller, arguments));
    }
}
