package io.flotilla.shards.testkit;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.shards.Partition;
import io.flotilla.shards.PartitionCommand;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.ReturnedMessage;
import io.flotilla.shards.partition.MustWait;
import io.flotilla.shards.partition.OutsideLimits;
import io.flotilla.shards.recording.LeaderMachine;
import io.flotilla.shards.recording.WatchedEntities;
import io.flotilla.statemachine.Result;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Compares every run of a command or a timer with its first, on any replica and in any replay. A comparison of the
 * final states would miss a difference that a move or a snapshot has overwritten. Used by the simulator's one thread.
 */
final class ReplicaComparison {
    private static final int MIN_LIFETIME = 10;

    private static final String MISSING_VERSION =
            "; the old and the new build apply the same log here, so the change needs a new application version: let a new command or field implement VersionedCommand, and let new behaviour check partition.applicationVersion()";

    @FunctionalInterface
    private interface Call {
        Result run(Partition partition) throws Exception;
    }

    private final Map<String, Effects> firstRuns = new HashMap<>();
    private @Nullable AssertionError failure;
    private long timers;
    private int replicas;

    /** Whether a rolling upgrade is in progress. */
    boolean mixesBuilds;

    /** The first difference, or exception that has stopped a replica; null if there is none. */
    @Nullable
    AssertionError failure() {
        return failure;
    }

    long timers() {
        return timers;
    }

    /** Each replica replaces its instance at other commands, as a restart would, which shows state in fields. */
    PartitionMachine watch(Supplier<? extends PartitionMachine> machines) {
        PartitionMachine first = machines.get();
        if (first instanceof LeaderMachine entities) {
            return new WatchedEntities(entities, this::failWithoutAdvice, () -> timers++);
        }
        int lifetime = MIN_LIFETIME + replicas++;
        return new PartitionMachine() {
            private PartitionMachine machine = first;
            private int commands;

            @Override
            public Result update(PartitionCommand command, WriteView view) throws Exception {
                machine = ++commands % lifetime == 0 ? machines.get() : machine;
                return compare("the command", Partition.of(view), partition -> machine.update(command, partition));
            }

            @Override
            public Result compensate(PartitionCommand command, Exception cause, Partition view) throws Exception {
                return lastResort(
                        "the command", true, view, partition -> machine.compensate(command, cause, partition));
            }

            @Override
            public void onTimer(String name, Partition view) throws Exception {
                int known = firstRuns.size();
                compare("timer " + name, view, partition -> {
                    machine.onTimer(name, partition);
                    return Result.NONE;
                });
                timers += firstRuns.size() - known;
            }

            @Override
            public void onTimerFailure(String name, Exception cause, Partition view) throws Exception {
                lastResort("timer " + name, false, view, partition -> {
                    machine.onTimerFailure(name, cause, partition);
                    return Result.NONE;
                });
            }

            @Override
            public byte @Nullable [] lookup(byte[] query, ReadView partition) throws Exception {
                return machine.lookup(query, partition);
            }

            @Override
            public void checkCommand(ByteBuffer command, int version) throws Exception {
                machine.checkCommand(command, version);
            }

            @Override
            public void checkMessage(ByteBuffer message, int version) throws Exception {
                machine.checkMessage(message, version);
            }

            @Override
            public boolean onUndeliverable(ReturnedMessage message, Partition view) throws Exception {
                return lastResort(
                                        "a returned message",
                                        true,
                                        view,
                                        partition -> Result.of(machine.onUndeliverable(message, partition) ? 1 : 0))
                                .value()
                        == 1;
            }

            @Override
            public void checkQuery(ByteBuffer query) throws Exception {
                machine.checkQuery(query);
            }
        };
    }

    /** @param refusals whether the group survives an argument that is outside its limits */
    private Result lastResort(String what, boolean refusals, Partition partition, Call call) throws Exception {
        try {
            return compare("the failure of " + what, partition, call);
        } catch (Exception e) {
            if (!isHarmless(e, refusals)) {
                fail(describe(what, partition) + " threw, which stops its group: " + e, e);
            }
            throw e;
        }
    }

    private static boolean isHarmless(@Nullable Throwable failure, boolean refusals) {
        return failure != null
                && (failure instanceof MustWait
                        || (refusals && failure instanceof OutsideLimits)
                        || isHarmless(failure.getCause(), false));
    }

    private Result compare(String what, Partition partition, Call call) throws Exception {
        Effects effects = new Effects();
        try {
            Result result = call.run(effects.record(partition));
            effects.put("the result", result.value() + " with " + Effects.describe(result.data()));
            return result;
        } catch (Exception e) {
            effects = new Effects(); // its changes are undone
            effects.put("the result", e.getClass().getName());
            throw e;
        } catch (Error e) {
            fail(describe(what, partition) + " threw, which stops its group: " + e, e);
            throw e;
        } finally {
            String id = HexFormat.of().formatHex(partition.key()) + "/" + partition.revision() + "/" + what;
            Effects first = firstRuns.putIfAbsent(id, effects);
            String difference = first == null ? "" : first.differenceFrom(effects);
            if (!difference.isEmpty()) {
                fail(
                        "replicas differ after " + describe(what, partition) + ": " + difference
                                + (mixesBuilds ? "" : "; use no clock, randomness, hash order or state in fields"),
                        null);
            }
        }
    }

    private static String describe(String what, Partition partition) {
        return what + " of key \"" + partition.keyText() + "\" at revision " + partition.revision();
    }

    private void fail(String message, @Nullable Throwable cause) {
        failWithoutAdvice(mixesBuilds ? message + MISSING_VERSION : message, cause);
    }

    private void failWithoutAdvice(String message, @Nullable Throwable cause) {
        if (failure == null) {
            failure = new AssertionError(message, cause);
        }
    }
}
