package io.flotilla.shards.host;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.shards.events.EventDelivery;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.machine.LargeKeys;
import io.flotilla.shards.machine.LeaderClock;
import io.flotilla.shards.machine.LeaderTask;
import io.flotilla.shards.machine.LeaderWork;
import io.flotilla.shards.machine.RefusedIds;
import io.flotilla.shards.machine.TimerBacklog;
import io.flotilla.shards.messages.KeptReturns;
import io.flotilla.shards.messages.MessageRelay;
import io.flotilla.shards.partition.ParkedMessages;
import io.flotilla.shards.recording.HandlerHost;
import io.flotilla.shards.repair.GroupUpgrade;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The tasks of a replica of a group with keys. */
public record ShardTasks(
        LeaderTask moves,
        LeaderTask registration,
        LeaderTask adoption,
        GroupUpgrade upgrade,
        EventDelivery events,
        MessageRelay messages,
        TimerBacklog timers,
        LeaderClock clock,
        RefusedIds refused,
        LargeKeys largeKeys,
        HandlerHost handlerHost,
        KeptReturns returns,
        WrongBuild wrongBuild)
        implements LeaderWork {
    @Override
    public void start(long term) {
        clock.start(term);
        moves.start();
        registration.start();
        adoption.start();
        events.start();
        messages.start();
        returns.start();
        timers.task().start();
        refused.start();
        largeKeys.task().start();
    }

    @Override
    public void stop() {
        clock.stop();
        moves.stop();
        registration.stop();
        adoption.stop();
        events.stop();
        upgrade.stop();
        messages.stop();
        returns.task().stop();
        timers.task().stop();
        refused.stop();
        largeKeys.task().stop();
    }

    @Override
    public void onWrite(long hash, long bytes) {
        largeKeys.onWrite(hash, bytes);
    }

    @Override
    public void onStep() {
        moves.wake();
        adoption.wake();
    }

    @Override
    public void onLargeKeys() {
        largeKeys.task().wake();
    }

    @Override
    public void onEvents(long index) {
        events.wake(index);
    }

    @Override
    public void onMessages() {
        messages.wake();
    }

    @Override
    public void onReturnKept() {
        returns.task().wake();
    }

    @Override
    public void onFence(long fence) {
        messages.onFence(fence);
    }

    @Override
    public void onKeysLeft(Ranges hashes, long index) {
        events.onKeysLeft(hashes, index);
    }

    @Override
    public void onTimers(int fired, long tookMs, boolean moreDue) {
        timers.onFired(fired, tookMs, moreDue);
    }

    @Override
    public void onTimersDue(boolean due) {
        timers.onRecordedTimers(due);
    }

    @Override
    public void onSlowTimer() {
        timers.task().wake();
    }

    @Override
    public void onOtherApplication(String problem) {
        wrongBuild.onFound(problem);
    }

    @Override
    public ParkedMessages parkedMessages() {
        return messages.parked();
    }

    @Override
    public void onRefused(Wire.Reader command) {
        refused.onRefused(command);
    }

    @Override
    public String errorOf(byte[] key, byte[] to) {
        return to.length == 0 ? events.errorOf(key) : messages.errorOf(to);
    }

    @Override
    public List<String> warnings() {
        return events.warnings();
    }

    @Override
    public void onClockUse() {
        clock.onUse();
    }

    @Override
    public void onFeaturesNeeded() {
        adoption.wake();
    }

    @Override
    public Optional<Problem> obstacle() {
        return Stream.of(
                        Problem.of(ProblemKind.SHARD_WORK_WAITS, moves.obstacle()),
                        Problem.of(ProblemKind.SHARD_WORK_WAITS, adoption.obstacle()),
                        Problem.of(ProblemKind.SHARD_WORK_WAITS, clock.obstacle()),
                        Problem.of(ProblemKind.EVENTS_WAIT, events.problem()),
                        Problem.of(ProblemKind.MESSAGES_WAIT, messages.problem()))
                .filter(found -> !found.text().isEmpty())
                .findFirst();
    }
}
