package io.flotilla.sim.work;

import io.flotilla.history.Event;
import io.flotilla.history.EventType;
import io.flotilla.history.Function;
import io.flotilla.history.HistoryBuilder;
import io.flotilla.history.LinearizabilityChecker;
import io.flotilla.sim.Setting;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Chain;
import io.flotilla.sim.check.Invariant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.agrona.collections.LongHashSet;
import org.jspecify.annotations.Nullable;

/**
 * Records the clients' operations, and checks that the history is linearizable ({@link Invariant#LINEARIZABLE}). The
 * index checks of {@code check.Linearizable} trust the state machine's reports; this check uses only what the clients
 * observed.
 */
final class KvHistory {
    /** The most configurations that the search may visit. A run that needs more counts as undecided. */
    private static final long BUDGET = 200_000;

    /** One operation. Those that certainly had no effect are left out of the history. */
    private static final class Entry {
        final long process;
        final Function function;
        final String key;
        final @Nullable Object argument;
        EventType end = EventType.INFO;

        @Nullable
        Object found;

        boolean refused;

        Entry(long process, Function function, String key, @Nullable Object argument) {
            this.process = process;
            this.function = function;
            this.key = key;
            this.argument = argument;
        }
    }

    /** The invocation or the completion of an operation. */
    private record Moment(Entry entry, boolean call, long timeNs) {}

    private final Map<Operation, Entry> open = new HashMap<>();
    private final List<Moment> moments = new ArrayList<>();
    /** Proposals whose outcome the client never learned. */
    private final Map<Operation, Entry> unknown = new HashMap<>();

    private long calls;

    /** Records the invocation of a read or a command. */
    void called(World world, Operation operation) {
        Entry entry = operation.isRead()
                ? new Entry(
                        calls,
                        Function.READ,
                        nameOf(operation, operation.question().query()),
                        null)
                : command(operation);
        calls++;
        open.put(operation, entry);
        moments.add(new Moment(entry, true, world.nowNs()));
    }

    private Entry command(Operation operation) {
        KvState.Decoded command = KvState.decode(operation.payload());
        Function function = switch (command.op()) {
            case KvState.WRITE -> Function.WRITE;
            case KvState.APPEND -> Function.APPEND;
            case KvState.DELETE -> Function.DELETE;
            default -> Function.CAS;
        };
        String expected = command.expected();
        Object argument = function == Function.CAS
                ? new Event.Swap(expected.isEmpty() ? null : expected, command.text())
                : function == Function.DELETE ? null : command.text();
        return new Entry(calls, function, nameOf(operation, command.key()), argument);
    }

    private static String nameOf(Operation operation, Object key) {
        return operation.group() + "/k" + key;
    }

    /** Records an operation's completion. Does nothing if its invocation was not recorded. */
    void ended(World world, Operation operation) {
        Entry entry = open.remove(operation);
        if (entry == null) {
            return;
        }
        entry.refused = operation.refused() || (operation.isRead() && !operation.succeeded());
        if (operation.succeeded()) {
            entry.end = EventType.OK;
            entry.found = operation.isRead() ? operation.value() : null;
            if (entry.function == Function.CAS && !KvState.wasDone(operation.value())) {
                entry.end = EventType.FAIL;
            }
            moments.add(new Moment(entry, false, world.nowNs()));
        } else if (!entry.refused) {
            unknown.put(operation, entry);
        }
    }

    /** Checks the history. Returns false if it is undecided. */
    boolean check(World world) {
        if (world.shape().is(Setting.SESSIONS)) {
            omitUncommitted(world);
        }
        HistoryBuilder history = new HistoryBuilder();
        for (Moment moment : moments) {
            Entry entry = moment.entry;
            if (!entry.refused) {
                history.add(new Event(
                        entry.process,
                        moment.call ? EventType.INVOKE : entry.end,
                        entry.function,
                        entry.key,
                        moment.call ? entry.argument : entry.found,
                        moment.timeNs));
            }
        }
        LinearizabilityChecker.Verdict verdict = new LinearizabilityChecker().check(history.build(), BUDGET);
        if (verdict.explanation() != null) {
            throw world.violated(
                    Invariant.LINEARIZABLE, "what clients saw is not linearizable:\n" + verdict.explanation());
        }
        return verdict.undecided() == 0;
    }

    /**
     * A prepared session command is never reported as not applied, and many unknown outcomes exhaust the budget.
     * Omitting some only removes possible explanations, so it cannot make a wrong history pass.
     */
    private void omitUncommitted(World world) {
        LongHashSet committed = new LongHashSet();
        for (long group = 1; group <= world.shape().get(Setting.GROUPS); group++) {
            Chain log = world.facts().group(group).committed();
            for (long index = 1; index <= log.last(); index++) {
                committed.add(log.command(index));
            }
        }
        unknown.forEach((operation, entry) -> entry.refused = !committed.contains(operation.command()));
    }
}
