package io.flotilla.sim.fleet;

import io.flotilla.FlotillaException;
import io.flotilla.GroupCaller;
import io.flotilla.NodeHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Makes calls to hosts and clients, and checks that each completes in time, with a value or a {@link
 * FlotillaException}.
 */
final class Calls {
    /** For calls that take no timeout. They must complete once faults have ended. */
    static final long NO_TIMEOUT = 0;

    private static final long LATE_MS = 500;

    private final Cluster cluster;
    private long succeeded;

    Calls(Cluster cluster) {
        this.cluster = cluster;
    }

    /** One call of the public API. */
    @FunctionalInterface
    interface Call<T extends @Nullable Object> {
        CompletableFuture<T> make(NodeHost node, Duration timeout);
    }

    /** Makes an operator's call, whose result is only traced. */
    <T extends @Nullable Object> void operate(FleetHost host, String what, long timeoutMs, Call<T> call) {
        operate(host, what, timeoutMs, call, value -> {});
    }

    <T extends @Nullable Object> void operate(
            FleetHost host, String what, long timeoutMs, Call<T> call, Consumer<T> onValue) {
        cluster.log(host + ": " + what);
        make(
                host,
                what,
                timeoutMs,
                call,
                value -> {
                    cluster.log(host + ": " + what + ": done");
                    cluster.reach(what.split(" ", 2)[0] + " succeeded");
                    onValue.accept(value);
                },
                failure -> cluster.log(host + ": " + what + ": " + failure));
    }

    /** Does nothing if the host is down. The callbacks run on an engine thread, and not at all after a crash. */
    <T extends @Nullable Object> void make(
            FleetHost host,
            String what,
            long timeoutMs,
            Call<T> call,
            Consumer<T> onValue,
            Consumer<FlotillaException> onFailure) {
        request(host, what, timeoutMs, (node, timeout) -> call.make((NodeHost) node, timeout), onValue, onFailure);
    }

    /** As {@link #make}, for a call that a client can make too. */
    <T extends @Nullable Object> void request(
            Caller host,
            String what,
            long timeoutMs,
            BiFunction<GroupCaller, Duration, CompletableFuture<T>> call,
            Consumer<T> onValue,
            Consumer<FlotillaException> onFailure) {
        GroupCaller node = host.node();
        if (node == null) {
            return;
        }
        cluster.world.count(World.CALL, host.number());
        if (!host.isUp()) {
            cluster.reach("call during close");
        }
        CompletableFuture<T> future;
        try {
            future = call.apply(node, Duration.ofMillis(timeoutMs));
        } catch (FlotillaException e) {
            onFailure.accept(e);
            return;
        }
        host.pending().put(future, what);
        var unused = future.whenComplete((value, cause) -> {
            host.pending().remove(future);
            try {
                if (cause == null) {
                    succeeded++;
                    onValue.accept(value);
                } else {
                    onFailure.accept(
                            (FlotillaException) (cause instanceof CompletionException ? cause.getCause() : cause));
                }
            } catch (RuntimeException e) {
                throw cluster.world.violated(Invariant.CALLS_END, what + " on " + host + " ends with " + cause, e);
            }
        });
        if (timeoutMs != NO_TIMEOUT) {
            long startMs = cluster.nowMs();
            cluster.after(
                    timeoutMs + LATE_MS,
                    () -> cluster.require(
                            !host.pending().containsKey(future) || host.pausedUntilMs() >= startMs || !host.isUp(),
                            Invariant.CALLS_END,
                            () -> what + " on " + host + " outlives its timeout of " + timeoutMs + " ms"));
        }
    }

    long succeeded() {
        return succeeded;
    }
}
