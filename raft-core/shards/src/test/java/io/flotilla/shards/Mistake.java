package io.flotilla.shards;

import io.flotilla.FlotillaException;
import io.flotilla.GroupCaller;
import io.flotilla.Outcome;
import io.flotilla.client.ManagedSessions;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.SearchAnswer;
import io.flotilla.shards.format.SearchQuery;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.machine.Step;
import io.flotilla.shards.mailbox.Outbox;
import io.flotilla.shards.mailbox.ReleaseLog;
import io.flotilla.shards.partition.HiddenKeys;
import io.flotilla.shards.partition.HiddenRows;
import io.flotilla.shards.partition.HiddenTotals;
import io.flotilla.shards.partition.PartitionView;
import io.flotilla.shards.partition.StoredMessage;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A broken rule, planted from outside the module, which the campaign must find. */
enum Mistake {
    NONE("", 0),
    /** A source applies commands to what it has given, until it drops that. */
    WRITES_AFTER_GIVE("nothing is lost", 1),
    /** A target stores a page whatever its cursor. */
    TAKE_IGNORES_CURSOR("nothing is lost", 3),
    /** The router takes an unknown outcome for a refusal. */
    REROUTES_UNKNOWN("nothing is repeated", 1),
    /** A group rejects some commands after it has applied them. */
    REJECTS_APPLIED("nothing that was refused is applied", 1),
    /** A backup counts although the shards have changed. */
    BACKUP_IS_NOT_CHECKED("a backup", 4),
    /** A source still owns what it has given. */
    GIVE_KEEPS_OWNERSHIP("one owner", 1),
    /** A repaired group keeps the hashes that another has won. */
    RESOLVE_KEEPS_OWNERSHIP("one owner", 10),
    /** A group answers queries for keys that it does not own. */
    READS_IGNORE_OWNERSHIP("linearizable from the start", 4),
    /** A repaired group answers queries before it is reconciled. */
    READS_IGNORE_REPAIR("linearizable after repair", 10),
    /** A page of a listing lacks its keys. */
    LISTING_SKIPS_KEYS("a listing lacks", 1),
    /** A page of a listing has its keys twice. */
    LISTING_REPEATS_KEYS("a listing has a key twice", 1),
    /** A source keeps a row in the range that it has dropped. */
    DROP_LEAVES_A_ROW("are its own", 2),
    /** A client never sees a newer map than its first. */
    KEEPS_FIRST_MAP(LastingFault.INVARIANT, 3),
    /** A group claims to have searched all wanted hashes, also those that it has given away. */
    SEARCH_CLAIMS_ALL_HASHES(SortedSearches.COMPLETE, 4),
    /** A group leaves out the last key that its answer has reached. */
    SEARCH_SKIPS_A_KEY(SortedSearches.COMPLETE, 4),
    /** A new leader keeps the offset of its predecessor's clock. */
    CLOCK_OUTLIVES_ITS_TERM(FeatureChecks.DATE, 2),
    /** A target fires the timers that it takes at once. */
    TAKE_SHORTENS_TIMERS(FeatureChecks.NEVER_EARLY, 1),
    /** A target rounds the deadlines that it takes up to whole seconds. */
    TAKE_LEVELS_TIMERS(FeatureChecks.TIMER_ORDER, 4),

    /** A target drops the timers that it takes. */
    TAKE_DROPS_TIMERS(FeatureChecks.ONCE, 1),
    /** A target drops the events that it takes. */
    TAKE_DROPS_EVENTS(FeatureChecks.NO_LOSS, 1),
    /** A target delivers the events that it takes in reverse. */
    TAKE_REVERSES_EVENTS(FeatureChecks.IN_ORDER, 1),
    /** A target drops the request ids that it takes. */
    TAKE_DROPS_REQUEST_IDS(Workload.ONE_RESULT, 1),
    /** A target leaves the index terms that it takes out of its table. */
    TAKE_SKIPS_TERM_ENTRIES(LookupTables.INVARIANT, 1),

    /** A message does not move with its sender. */
    TAKE_DROPS_MESSAGES(Bank.IN_ORDER, 2),

    /** The release record of a message gets a new id when it moves, so it misses the receipt. */
    TAKE_RENAMES_MESSAGES(Bank.NO_IDS_LEFT, 1),

    /** A receiver forgets an id before the sender has released it. */
    RECEIVER_FORGETS_IDS(Bank.ONCE, 4),

    /** A receiver does not log the ids that it deletes, so it takes a late attempt. */
    RELEASE_IS_NOT_FENCED(Bank.ONCE, 4),

    /** A receiver deletes old rows of that log, and still takes the attempts that need them. */
    FORGETTING_KEEPS_THE_START(Bank.ONCE, 2),

    /** A relay only rotates over the pairs of keys. */
    KEYS_TAKE_NO_TURNS(NeighboursEpisode.BOUNDED, 4),

    /** A target sends the messages that it takes in reverse. */
    TAKE_REVERSES_MESSAGES(Bank.IN_ORDER, 2),

    /** A receiver stores the id of a refused message without the refusal. */
    RECEIPT_FORGETS_REFUSAL(Bank.TOTAL, 5),

    /** A held group delivers and settles. */
    HOLD_IS_IGNORED(Bank.CUT, 3),

    /** A backup counts as a cut although its hold has lapsed. */
    HOLD_IS_NOT_CHECKED(Bank.CUT, 2),

    /** A reconciliation does not record its doubt. */
    RESOLVE_HIDES_REPAIR(Bank.WARNS, 6);

    /** A part of the message of the check that must fail. */
    final String invariant;
    /** A seed on which it fails. */
    final long seed;

    Mistake(String invariant, long seed) {
        this.invariant = invariant;
        this.seed = seed;
    }

    /** Runs a command in a group with keys. */
    Result update(Command command, WriteView store, Callable<Result> update) throws Exception {
        if (this == NONE) {
            return update.call();
        }
        ShardState before = ShardState.decode(store.get(RowKeys.state()));
        int kind = command.copyBytes()[0];
        List<ReadView.Entry> kept = this == DROP_LEAVES_A_ROW && kind == Opcode.DROP.code()
                ? store.scan(RowKeys.start(before.purged), RowKeys.start(before.given), Integer.MAX_VALUE).stream()
                        .filter(row -> !HiddenKeys.isHidden(row.key()))
                        .limit(1)
                        .toList()
                : List.of();
        Result right = update.call();
        kept.forEach(row -> store.put(row.key(), row.value()));
        if (kind == Opcode.TAKE.code()) {
            spoilTaken(command, store, before.taken, ShardState.decode(store.get(RowKeys.state())).taken);
        }
        if ((this == GIVE_KEEPS_OWNERSHIP && kind == Opcode.GIVE.code())
                || (this == RESOLVE_KEEPS_OWNERSHIP && kind == Opcode.RESOLVE.code())) {
            ShardState after = ShardState.decode(store.get(RowKeys.state()));
            after.owned = after.owned.with(before.owned.of(Ranges.IN), Ranges.IN);
            store.put(RowKeys.state(), after.encode());
        }
        return this == REJECTS_APPLIED && kind == Opcode.USER.code() && command.index() % 10 == 0
                ? Result.of(Envelope.error("planted"))
                : afterUpdate(command, store, right);
    }

    /** As {@link #update}, for the rules of messages. */
    Result onMessages(Command command, WriteView store, Callable<Result> update) throws Exception {
        if (this == NONE) {
            return update.call();
        }
        int kind = command.copyBytes()[0];
        List<ShardState.Hold> holds = ShardState.decode(store.get(RowKeys.state())).holds;
        ShardState.Clock before = ShardState.decode(store.get(RowKeys.state())).clock;
        byte[] start = store.get(HiddenKeys.releasesStart());
        boolean ignoresHold = this == HOLD_IS_IGNORED && kind == Opcode.SETTLE.code();
        if (ignoresHold) {
            change(store, state -> state.holds = List.of());
        }
        Result right = update.call();
        if (this == CLOCK_OUTLIVES_ITS_TERM && kind == Opcode.SET_CLOCK.code() && before.number() > 0) {
            change(
                    store,
                    state -> state.clock =
                            new ShardState.Clock(state.clock.number(), state.clock.term(), before.offsetMs()));
        }
        HiddenRows hidden = new HiddenRows(store, command);
        if (ignoresHold) {
            change(store, state -> state.holds = holds);
        } else if (this == RESOLVE_HIDES_REPAIR && kind == Opcode.RESOLVE.code()) {
            change(store, state -> state.inDoubt = false);
        } else if (this == RELEASE_IS_NOT_FENCED && kind == Opcode.DELIVER.code()) {
            long fence = HiddenTotals.read(store).fence;
            store.delete(HiddenKeys.releaseSlot((int) (fence % ReleaseLog.SLOTS)));
            store.delete(HiddenKeys.releases(fence));
        } else if (this == FORGETTING_KEEPS_THE_START && kind == Opcode.FORGET_RELEASES.code() && start != null) {
            store.put(HiddenKeys.releasesStart(), start);
        } else if (kind == Opcode.DELIVER.code() && (this == RECEIVER_FORGETS_IDS || this == RECEIPT_FORGETS_REFUSAL)) {
            ShardState state = ShardState.decode(store.get(RowKeys.state()));
            for (ReadView.Entry row : store.scan(RowKeys.start(0), RowKeys.start(Ranges.END), Integer.MAX_VALUE)) {
                if (HiddenKeys.isHidden(row.key())
                        && HiddenKeys.kind(row.key()) == HiddenKeys.RECEIPT
                        && state.owns(RowKeys.hashOf(row.key()))) {
                    hidden.remove(row.key());
                    if (this == RECEIPT_FORGETS_REFUSAL) {
                        hidden.take(row.key(), new byte[0]);
                    }
                }
            }
        }
        hidden.flush();
        return right;
    }

    private static void change(WriteView store, Consumer<ShardState> change) {
        ShardState state = ShardState.decode(store.get(RowKeys.state()));
        change.accept(state);
        store.put(RowKeys.state(), state.stored());
    }

    /** Returns the answer to a query, given the right one. */
    @Nullable
    Object afterLookup(long group, Object query, ReadView store, @Nullable Object right) {
        if (this == HOLD_IS_IGNORED
                && query instanceof Outbox.Query outbox
                && ShardState.decode(store.get(RowKeys.state())).isHeld()) {
            return Outbox.read(store, ShardState.decode(store.get(RowKeys.state())), outbox);
        }
        if (this == KEYS_TAKE_NO_TURNS && query instanceof Outbox.Query outbox && right != null) {
            return Outbox.read(
                    store,
                    ShardState.decode(store.get(RowKeys.state())),
                    new Outbox.Query(
                            outbox.routes(),
                            outbox.receivers(),
                            outbox.cursors(),
                            outbox.claimed(),
                            null,
                            outbox.checker(),
                            outbox.parked()));
        }
        if (this == NONE || !Shards.isShard(group) || !(right instanceof byte[] answer)) {
            return right;
        }
        Wire.Reader in = new Wire.Reader((byte[]) query);
        int kind = in.unsignedByte();
        if (kind == Opcode.USER.code() && Envelope.isRefusal(answer)) {
            byte[] key = Envelope.readHeader(Opcode.USER, in).key();
            long hash = RowKeys.hash(key);
            boolean owns = ShardState.decode(store.get(RowKeys.state())).owned.at(hash) == Ranges.IN;
            if (this == (owns ? READS_IGNORE_REPAIR : READS_IGNORE_OWNERSHIP)) {
                return Envelope.answer(
                        new Lists().lookup(in.rest(), new PartitionView(store, RowKeys.prefix(hash, key))));
            }
        } else if (kind == Opcode.SEARCH.code() && Envelope.isAnswer(answer)) {
            SearchAnswer found = SearchAnswer.decode(Objects.requireNonNull(Envelope.open(answer)));
            return Envelope.answer(new SearchAnswer(
                            this == SEARCH_CLAIMS_ALL_HASHES
                                    ? SearchQuery.read(in).hashes()
                                    : found.served(),
                            found.hits().stream()
                                    .filter(hit -> this != SEARCH_SKIPS_A_KEY
                                            || !Arrays.equals(hit.position(), found.reached()))
                                    .toList(),
                            found.reached())
                    .encode());
        } else if (kind == Opcode.LIST.code() && !Envelope.isRefusal(answer)) {
            Wire.Reader page = new Wire.Reader(Objects.requireNonNull(Envelope.open(answer)));
            byte[] cursor =
                    new Wire.Writer(page.unsignedByte()).bytes(page.bytes()).toBytes();
            byte[] keys = page.rest();
            if (this == LISTING_SKIPS_KEYS) {
                return Envelope.answer(cursor);
            } else if (this == LISTING_REPEATS_KEYS) {
                return ByteBuffer.allocate(answer.length + keys.length)
                        .put(answer)
                        .put(keys)
                        .array();
            }
        }
        return right;
    }

    private void spoilTaken(Command command, WriteView store, long from, long to) {
        HiddenRows hidden = new HiddenRows(store, command);
        List<ReadView.Entry> events = new ArrayList<>();
        for (ReadView.Entry row : store.scan(RowKeys.start(from), RowKeys.start(to), Integer.MAX_VALUE)) {
            int kind = HiddenKeys.isHidden(row.key()) ? HiddenKeys.kind(row.key()) : 0;
            if ((this == TAKE_DROPS_TIMERS && kind == HiddenKeys.TIMER)
                    || (this == TAKE_DROPS_MESSAGES && kind == HiddenKeys.MESSAGE)
                    || (this == TAKE_DROPS_EVENTS && kind == HiddenKeys.EVENT)
                    || (this == TAKE_DROPS_REQUEST_IDS && kind == HiddenKeys.REQUEST)) {
                hidden.remove(row.key());
            } else if (this == TAKE_LEVELS_TIMERS && kind == HiddenKeys.TIMER) {
                hidden.remove(row.key());
                HiddenKeys.setDeadline(
                        row.value(), (HiddenKeys.deadline(row.value()) / 1_000 + 1) * 1_000 - command.timeMs());
                hidden.take(row.key(), row.value());
            } else if (this == TAKE_SHORTENS_TIMERS && kind == HiddenKeys.TIMER) {
                hidden.remove(row.key());
                hidden.take(row.key(), new byte[Long.BYTES]);
            } else if (this == TAKE_SKIPS_TERM_ENTRIES && kind == HiddenKeys.TERM) {
                store.delete(HiddenKeys.entry(row.key(), row.value()));
            } else if (this == TAKE_RENAMES_MESSAGES
                    && kind == HiddenKeys.MESSAGE
                    && StoredMessage.isReleased(row.value())) {
                row.value()[1 + Integer.BYTES]++; // the id follows a flag and a hash
                store.put(row.key(), row.value());
            } else if ((this == TAKE_REVERSES_EVENTS && kind == HiddenKeys.EVENT)
                    || (this == TAKE_REVERSES_MESSAGES && kind == HiddenKeys.MESSAGE)) {
                hidden.remove(row.key());
                events.add(0, row);
            }
        }
        events.forEach(row -> hidden.take(row.key(), row.value()));
        hidden.flush();
    }

    private Result afterUpdate(Command command, WriteView store, Result right) {
        Wire.Reader in = new Wire.Reader(command.copyBytes());
        int kind = in.unsignedByte();
        if (this == WRITES_AFTER_GIVE && kind == Opcode.USER.code() && Envelope.isRefusal(right.data())) {
            byte[] key = Envelope.readHeader(Opcode.USER, in).key();
            long hash = RowKeys.hash(key);
            if (ShardState.decode(store.get(RowKeys.state())).held().at(hash) == Ranges.IN) {
                var partition = new PartitionView.Writable(store, RowKeys.prefix(hash, key));
                return Result.of(new Lists()
                        .update(new PartitionCommand(key, in.rest(), 1, 0), partition)
                        .value());
            }
        } else if (this == TAKE_IGNORES_CURSOR
                && kind == Opcode.TAKE.code()
                && Step.decode(kind, in) instanceof Step.Take take
                && take.last()
                && take.offset() == 0
                && ShardState.decode(store.get(RowKeys.state())).taken
                        >= take.range().to()) {
            Wire.Reader rows = new Wire.Reader(take.piece());
            while (rows.hasMore()) {
                byte[] key = rows.bytes();
                byte[] value = rows.bytes();
                if (!HiddenKeys.isHidden(key)) {
                    store.put(key, value);
                }
            }
        }
        return right;
    }

    GroupCaller wrapRunningClient(GroupCaller caller) {
        if (this != KEEPS_FIRST_MAP) {
            return caller;
        }
        var first = caller.query(Shards.MAP_GROUP, Opcode.STATE.toBytes(), ShardStage.TIMEOUT);
        return (GroupCaller) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {GroupCaller.class},
                (proxy, method, arguments) -> method.getName().equals("query") && arguments[0].equals(Shards.MAP_GROUP)
                        ? first
                        : method.invoke(caller, arguments));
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
                        .thenApply(result -> {
                            if (result.index() % 50 == 0) {
                                throw new FlotillaException.LeadershipLost(Outcome.UNKNOWN, "the answer is lost");
                            }
                            return result;
                        })
                        .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                                new FlotillaException.Unavailable(Outcome.NOT_APPLIED, "planted", failure))));
        return (GroupCaller) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {GroupCaller.class},
                (proxy, method, arguments) ->
                        method.getName().equals("sessions") ? sessions : method.invoke(caller, arguments));
    }
}
