package io.flotilla.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.ProposalResult;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.testkit.CounterMachine;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A simulated cluster of three hosts with some groups, and the few things every test does with one. */
public final class SimGroups {
    public static final Map<Long, String> FOUNDERS = Map.of(1L, "h1", 2L, "h2", 3L, "h3");
    public static final Duration TIMEOUT = Duration.ofSeconds(5);

    public final Stage cluster;
    private final int groups;

    public SimGroups(long seed, int groups, boolean applyWithStep) {
        this(seed, groups, EngineConfig.DEFAULT.withApplyWithStep(applyWithStep));
    }

    public SimGroups(long seed, int groups, EngineConfig engine) {
        this(new Stage(3, seed, engine), groups);
    }

    /** On a stage that may have more hosts than the three. */
    public SimGroups(Stage cluster, int groups) {
        this.cluster = cluster;
        this.groups = groups;
    }

    /** All hosts up, all groups ready. */
    public static SimGroups ready(long seed, int groups) {
        SimGroups sim = new SimGroups(seed, groups, true);
        sim.startAll();
        sim.awaitReady();
        return sim;
    }

    public void startAll() {
        for (long replica = 1; replica <= 3; replica++) {
            startHost(replica, CounterMachine.factory());
        }
    }

    public NodeHost startHost(long replica, StateMachineFactory factory) {
        NodeHost host = cluster.start("h" + replica);
        for (long group = 1; group <= groups; group++) {
            host.startReplica(GroupConfig.founding(group, replica, FOUNDERS), factory);
        }
        return host;
    }

    public NodeHost host(long replica) {
        return cluster.host("h" + replica);
    }

    public void awaitReady() {
        for (NodeHost host : cluster.hosts().values()) {
            for (long group = 1; group <= groups; group++) {
                await(host.ready(group, TIMEOUT));
            }
        }
    }

    /** Waits until the future is done and returns what it holds; its exception is thrown in a CompletionException. */
    public <T> T await(CompletableFuture<T> future) {
        assertThat(cluster.runUntil(future::isDone, 10_000)).as("done in time").isTrue();
        return future.join();
    }

    /** What the future failed with. */
    public Throwable failure(CompletableFuture<?> future) {
        assertThat(cluster.runUntil(future::isDone, 10_000)).as("done in time").isTrue();
        return future.handle((value, cause) -> cause).join();
    }

    public CompletableFuture<ProposalResult> propose(long replica, long group, String text) {
        return host(replica).propose(group, text.getBytes(StandardCharsets.UTF_8), TIMEOUT);
    }

    /** Replica id of the group's leader as {@code replica}'s host knows it. */
    public long leaderOf(long group, long asking) {
        return host(asking).leader(group).replicaId();
    }

    @Nullable
    public Object count(long replica, long group) {
        return host(replica).staleRead(group, "count");
    }
}
