package io.flotilla.fleet;

import static io.flotilla.engine.runtime.InternalLimits.PRODUCTION;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.Stage;
import io.flotilla.testkit.CounterMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;

/** Groups 1 to {@code count} on the simulated hosts h1 to h3, which have one step worker each. */
public final class ManyGroups {
    public static final List<String> HOSTS = List.of("h1", "h2", "h3");
    private static final Map<Long, String> MEMBERS = Map.of(1L, "h1", 2L, "h2", 3L, "h3");

    public final Stage stage;
    public final int count;
    /** The failures that have ended {@link #keepWriting}. */
    public final List<Throwable> failures = new ArrayList<>();

    private long writes;

    public ManyGroups(int count, InternalLimits limits, String... olderHosts) {
        this(count, EngineConfig.DEFAULT, limits, olderHosts);
    }

    public ManyGroups(int count, EngineConfig engine, InternalLimits limits, String... olderHosts) {
        this.count = count;
        this.stage = new Stage(Shape.plain().with(Setting.HOSTS, 3), 7, engine, limits);
        for (String host : olderHosts) {
            stage.setOlderLiveness(host, true);
        }
        MEMBERS.keySet().stream().sorted().forEach(id -> {
            NodeHost host = stage.start("h" + id);
            ids().forEach(group ->
                    host.startReplica(GroupConfig.founding(group, id, MEMBERS), CounterMachine.factory()));
        });
        until(() -> HOSTS.stream().allMatch(host -> stage.host(host).health().ready()), 30_000);
        stage.runFor(1_000);
    }

    /** The production limits, with these in their place. */
    public static InternalLimits limits(int pacedRounds, int groupsInProgress, long logBlocks) {
        return new InternalLimits(
                PRODUCTION.maxMessageBytes(),
                PRODUCTION.maxSessions(),
                pacedRounds,
                groupsInProgress,
                PRODUCTION.manyAwake(),
                logBlocks,
                PRODUCTION.maxLogBytes(),
                PRODUCTION.laggingLogBytes(),
                true);
    }

    public static InternalLimits limits(int pacedRounds, int groupsInProgress) {
        return limits(pacedRounds, groupsInProgress, PRODUCTION.logBlocks());
    }

    /** Keeps one write in flight until one fails. */
    public void keepWriting(NodeHost host, long group) {
        var unused = host.propose(group, Fleet.COMMAND, Fleet.TIMEOUT).whenComplete((result, cause) -> {
            if (cause != null) {
                failures.add(cause);
                return;
            }
            writes++;
            keepWriting(host, group);
        });
    }

    /** Writes once to each group through h1, and checks that all writes succeed. */
    public void assertAllAcceptWrites() {
        List<? extends CompletableFuture<?>> results = ids().mapToObj(
                        group -> stage.host("h1").propose(group, Fleet.COMMAND, Fleet.TIMEOUT))
                .toList();
        until(() -> results.stream().allMatch(CompletableFuture::isDone), 11_000);
        assertThat(results).noneMatch(CompletableFuture::isCompletedExceptionally);
    }

    /** The writes that {@link #keepWriting} has completed. */
    public long writes() {
        return writes;
    }

    public LongStream ids() {
        return LongStream.rangeClosed(1, count);
    }

    public NodeHost leaderOf(long group) {
        return stage.host(stage.host("h1").leader(group).hostId());
    }

    /** The sum of a counter over all hosts. */
    public long counter(String name) {
        return stage.hosts().values().stream()
                .mapToLong(host -> host.info().counters().getOrDefault(name, 0L))
                .sum();
    }

    /** Checks the condition every 50 ms, because it may look at every group. */
    public void until(BooleanSupplier condition, long ms) {
        long deadlineMs = stage.nowMs() + ms;
        while (!condition.getAsBoolean()) {
            assertThat(stage.nowMs()).as(() -> stage.host("h1").status()).isLessThan(deadlineMs);
            stage.runFor(50);
        }
    }
}
