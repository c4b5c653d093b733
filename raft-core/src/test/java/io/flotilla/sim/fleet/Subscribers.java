package io.flotilla.sim.fleet;

import io.flotilla.FlotillaException;
import io.flotilla.LogEntry;
import io.flotilla.LogPosition;
import io.flotilla.sim.check.Invariant;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/** Subscribes on any host or client, and checks every signal against the group's {@link History}. */
final class Subscribers {
    private static final int MAX_OPEN = 12;
    private static final long CATCH_UP_MS = 30_000;

    private final Cluster cluster;
    private final Calls calls;
    private final boolean enabled;
    private final List<CheckedSubscriber> open = new ArrayList<>();
    /** Counts the recoveries, so that a late result of {@code endPosition} starts no subscription after one. */
    private int recoveries;

    Subscribers(Cluster cluster, Calls calls) {
        this.cluster = cluster;
        this.calls = calls;
        this.enabled = cluster.numbers.chance(50);
    }

    /** Sometimes subscribes, from now or from a recent index. */
    void maybeSubscribe(GroupModel group, Caller host) {
        if (!enabled || !cluster.numbers.chance(5)) {
            return;
        }
        long latest = group.history.latest().index();
        if (cluster.numbers.chance(70)) {
            subscribe(group, host, LogPosition.ofIndex(Math.max(1, latest + 3 - cluster.numbers.below(60))));
            return;
        }
        int recoveriesBefore = recoveries;
        calls.<LogPosition>request(
                host,
                "endPosition",
                2000,
                (node, timeout) -> node.endPosition(group.id, timeout),
                end -> {
                    cluster.require(
                            end.nextIndex() > latest,
                            Invariant.FRESH_READS,
                            () -> "the end of " + group + " is " + end + " after command " + latest);
                    if (recoveries == recoveriesBefore) {
                        subscribe(group, host, end);
                    }
                },
                failure -> {});
    }

    private void subscribe(GroupModel group, Caller host, LogPosition from) {
        open.removeIf(CheckedSubscriber::hasEnded);
        if (open.size() >= MAX_OPEN) {
            open.remove(MAX_OPEN - 1).cancel();
        }
        if (host.isUp()) {
            CheckedSubscriber subscriber = new CheckedSubscriber(group, host, from.nextIndex());
            open.add(subscriber);
            Objects.requireNonNull(host.node()).subscribe(group.id, from).subscribe(subscriber);
        }
    }

    /** Once the fleet has converged, each subscriber must get all commands, or its error. */
    void awaitDeliveryAndCancel() {
        recoveries++;
        while (!open.isEmpty()) {
            CheckedSubscriber subscriber = open.remove(0);
            subscriber.request(Integer.MAX_VALUE);
            long limitMs = catchUpMs(subscriber);
            subscriber.require(
                    cluster.stage.runUntil(subscriber::isSettled, limitMs), "has not caught up in " + limitMs + " ms");
            if (!subscriber.hasEnded()) {
                cluster.reach("subscriber caught up");
            }
            subscriber.cancel();
        }
    }

    /**
     * A command in parts is fetched by itself, and each of its blocks is read by itself. So each entry may take a round
     * trip.
     */
    private long catchUpMs(CheckedSubscriber subscriber) {
        long entries = Math.max(0, subscriber.group.history.latest().index() - subscriber.nextIndex + 1);
        return CATCH_UP_MS + (cluster.settings.cutsCommands() ? entries * cluster.settings.roundTripMs() : 0);
    }

    void cancelAll() {
        open.forEach(CheckedSubscriber::cancel);
        open.clear();
    }

    private final class CheckedSubscriber implements Flow.Subscriber<LogEntry> {
        private final GroupModel group;
        private final Caller host;
        private final long process;
        private final long pauseMs = cluster.numbers.pick(1, 1, 500);
        private Flow.@Nullable Subscription subscription;
        private long nextIndex;
        private long demand;
        private boolean received;
        private boolean ended;

        CheckedSubscriber(GroupModel group, Caller host, long fromIndex) {
            this.group = group;
            this.host = host;
            this.process = host.process();
            this.nextIndex = fromIndex;
        }

        @Override
        public void onSubscribe(Flow.Subscription started) {
            subscription = started;
            if (ended) {
                started.cancel();
            }
            request(3);
        }

        @Override
        public void onNext(LogEntry entry) {
            require(!ended && demand > 0, "gets an entry that it has not requested");
            Map.Entry<Long, Long> found =
                    Map.entry(entry.index(), ByteBuffer.wrap(entry.command()).getLong());
            Map.Entry<Long, Long> expected = group.history.commandFrom(nextIndex);
            require(found.equals(expected), "gets index=command " + found + ", not " + expected);
            cluster.commands.requireWhole(entry.command(), "subscriber");
            require(entry.type() == LogEntry.Type.COMMAND, "gets an entry of type " + entry.type());
            cluster.reach(entry.sessionId() == 0 ? "subscriber got a raw command" : "subscriber got a session command");
            demand--;
            received = true;
            nextIndex = entry.index() + 1;
            cluster.after(pauseMs, () -> request(1));
        }

        @Override
        public void onError(Throwable cause) {
            require(!ended && isJustified(cause), "ends with " + cause);
            cluster.reach("subscriber got " + cause.getClass().getSimpleName());
            ended = true;
        }

        private boolean isJustified(Throwable cause) {
            return (cause instanceof FlotillaException.LogCompacted compacted && compacted.firstIndex() > nextIndex)
                    || (cause instanceof FlotillaException.GroupDestroyed && group.destroyRequested)
                    || (cause instanceof FlotillaException.UnknownGroup && !received)
                    || (cause instanceof FlotillaException.Stopped && !host.isUp());
        }

        @Override
        public void onComplete() {
            require(false, "completes");
        }

        void request(long count) {
            if (subscription != null && !hasEnded()) {
                demand += count;
                subscription.request(count);
            }
        }

        void cancel() {
            if (subscription != null && !hasEnded()) {
                subscription.cancel();
            }
            ended = true;
        }

        boolean hasEnded() {
            return ended || host.process() != process;
        }

        boolean isSettled() {
            return hasEnded()
                    || (group.destroyed
                            ? group.isDestructionForgotten()
                            : !group.copies.isRecoverable() || group.history.commandFrom(nextIndex) == null);
        }

        void require(boolean holds, String problem) {
            cluster.require(
                    holds,
                    Invariant.SUBSCRIPTIONS,
                    () -> "a subscriber of " + group + " on " + host + " at index " + nextIndex + " " + problem);
        }
    }
}
