package io.flotilla.shards.recording;

import io.flotilla.shards.partition.CallWatch;
import io.flotilla.statemachine.managed.Preparation;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lets a key with long commands take turns with its neighbours. After a turn, the key's waiting commands are refused,
 * and their repetitions queue behind the neighbours' commands. A key's slow timers and messages likewise take turns
 * with its commands. Only the owner of the {@link Preparer} uses it, except for {@link #idleMs}.
 */
final class KeyTurns {
    private static final long LONG_MS = 10;
    /** Long enough to refuse the commands that are queued. */
    private static final long REST_MS = 10;

    private record Run(Preparation.@Nullable Position position, long tookMs) {
        /** Whether the caller had this command's answer when it sent {@code next}. */
        boolean precedes(Preparation.@Nullable Position next) {
            return position != null
                    && next != null
                    && position.session() == next.session()
                    && position.sequence() < next.lowestUnanswered();
        }
    }

    /** @param runs the last commands, newest first; enough for a whole turn */
    private record Turn(long usedMs, List<Run> runs, long endIdleMs) {}

    private final LongSupplier clockMs;
    private final Map<ByteBuffer, Turn> turns = new HashMap<>();
    private final Map<ByteBuffer, Long> commandsWaitUntilMs = new HashMap<>();
    private final Map<ByteBuffer, Long> othersWaitUntilMs = new HashMap<>();
    private final WaitingCallers callers = new WaitingCallers();
    private volatile long busyMs;

    KeyTurns(LongSupplier clockMs) {
        this.clockMs = clockMs;
    }

    /** A clock that leaves out the time for which long calls have held the group. */
    long idleMs() {
        return clockMs.getAsLong() - busyMs;
    }

    /** Records that the group has waited for a call, until its return or its detachment. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // only the owner writes
    void onRun(FinishedCalls.Input input, Preparation.@Nullable Position position, long tookMs) {
        if (tookMs >= LONG_MS) {
            busyMs += tookMs;
            long idleMs = idleMs();
            turns.values().removeIf(turn -> idleMs - turn.endIdleMs >= LONG_MS + turn.usedMs);
            if (input.kind() == CallWatch.Kind.COMMAND) {
                ByteBuffer key = ByteBuffer.wrap(input.key());
                Turn turn = turns.get(key);
                List<Run> runs = Stream.concat(
                                Stream.of(new Run(position, tookMs)), turn == null ? Stream.of() : turn.runs.stream())
                        .limit(SlowCalls.TURN_MS / LONG_MS)
                        .toList();
                turns.put(key, new Turn(usedMs(key, position) + tookMs, runs, idleMs));
            }
        }
    }

    /**
     * Whether a command must be refused, because its key has had its turn, or other sessions have waited longer.
     *
     * @param repeatsWithinMs for how long its session then keeps its place
     */
    boolean refuses(byte[] key, Preparation.@Nullable Position position, long repeatsWithinMs) {
        boolean rests = rests(key, position);
        if (position == null
                || (!rests && (continuesTurn(key, position) || callers.tryTake(key, position.session(), idleMs())))) {
            return rests;
        }
        callers.add(key, position.session(), idleMs(), repeatsWithinMs);
        return true;
    }

    /** Whether the command was pipelined behind the one that ran last. */
    private boolean continuesTurn(byte[] key, Preparation.Position next) {
        Turn turn = turns.isEmpty() ? null : turns.get(ByteBuffer.wrap(key));
        Preparation.Position last = turn == null ? null : turn.runs.get(0).position;
        return last != null && last.session() == next.session() && last.sequence() >= next.lowestUnanswered();
    }

    private boolean rests(byte[] key, Preparation.@Nullable Position position) {
        if (!turns.isEmpty() && usedMs(ByteBuffer.wrap(key), position) >= SlowCalls.TURN_MS) {
            turns.remove(ByteBuffer.wrap(key));
            delay(commandsWaitUntilMs, key, REST_MS);
            return true;
        }
        return waits(commandsWaitUntilMs, key);
    }

    /** Makes a key's timers and messages wait for this long. */
    void yieldToCommands(byte[] key, long ms) {
        delay(othersWaitUntilMs, key, ms);
    }

    boolean yields(byte[] key) {
        return waits(othersWaitUntilMs, key);
    }

    /**
     * The time for which the key may have kept a neighbour waiting that is queued behind {@code next}. That leaves out
     * a command that was answered before {@code next} was sent, and all earlier ones.
     */
    private long usedMs(ByteBuffer key, Preparation.@Nullable Position next) {
        Turn turn = turns.get(key);
        if (turn == null) {
            return 0;
        }
        long sinceAnswerMs = turn.runs.stream()
                .takeWhile(run -> !run.precedes(next))
                .mapToLong(Run::tookMs)
                .sum();
        return Math.min(sinceAnswerMs, Math.max(0, turn.usedMs - (idleMs() - turn.endIdleMs)));
    }

    private void delay(Map<ByteBuffer, Long> untilMs, byte[] key, long ms) {
        long nowMs = clockMs.getAsLong();
        untilMs.values().removeIf(endMs -> endMs <= nowMs);
        untilMs.put(ByteBuffer.wrap(key), nowMs + ms);
    }

    private boolean waits(Map<ByteBuffer, Long> untilMs, byte[] key) {
        Long endMs = untilMs.isEmpty() ? null : untilMs.get(ByteBuffer.wrap(key));
        return endMs != null && clockMs.getAsLong() < endMs;
    }
}
