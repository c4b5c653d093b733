package io.flotilla.sim.fleet.episode;

import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.CounterHosts;
import io.flotilla.sim.SeededNumbers;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.Stage;
import io.flotilla.sim.check.Invariant;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Three hosts with many groups, default timeouts, deep socket buffers, and a steady load of small requests. */
final class ThinLinkHosts extends CounterHosts {
    static final List<String> HOSTS = List.of("h1", "h2", "h3");
    static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final int TICKS_PER_SECOND = 50;
    private static final int WRITE_PERCENT = 15;

    /** The results of the requests of one period. It changes until they have all ended. */
    static final class Results {
        int issued;
        int served;
        long slowestMs;

        /** Allows for the requests that were in flight at the end of the period. */
        boolean keptUp() {
            return served >= 0.95 * issued;
        }

        @Override
        public String toString() {
            return served + " of " + issued + " requests served, the slowest in " + slowestMs + " ms";
        }
    }

    private final int groups;
    private final SeededNumbers numbers;

    /** Bootstraps the groups from 1 to {@code groups} on unlimited links. */
    ThinLinkHosts(long seed, int groups, int stepWorkers) {
        super(
                new Stage(
                        Shape.plain()
                                .with(Setting.HOSTS, HOSTS.size())
                                .with(Setting.ROUND_TRIP_US, 20_000)
                                .with(Setting.CONNECTION_TIMEOUT_MS, 3000)
                                .with(Setting.SOCKET_KB, 5120)
                                .with(Setting.CPU_US, 0),
                        seed,
                        EngineConfig.DEFAULT.withStepWorkers(stepWorkers),
                        InternalLimits.PRODUCTION),
                false,
                2 * TIMEOUT.toMillis());
        this.groups = groups;
        this.numbers = new SeededNumbers(seed);
        HOSTS.forEach(this::open);
        for (int group = 1; group <= groups; group++) {
            bootstrap(group, HOSTS, host -> {});
        }
        stage.runFor(6000);
    }

    boolean areReady() {
        return HOSTS.stream().allMatch(hostId -> stage.host(hostId).health().ready());
    }

    /** Sends requests for random groups to these hosts. None is retried. */
    Results load(List<String> hostIds, int perSecond, int seconds) {
        Results results = new Results();
        for (int tick = 0; tick < seconds * TICKS_PER_SECOND; tick++) {
            for (int i = 0; i < perSecond / TICKS_PER_SECOND; i++) {
                request(stage.host(hostIds.get((int) numbers.below(hostIds.size()))), results);
            }
            stage.runFor(1000 / TICKS_PER_SECOND);
        }
        return results;
    }

    private void request(NodeHost host, Results results) {
        long group = 1 + numbers.below(groups);
        long startMs = stage.nowMs();
        byte[] payload = new byte[16];
        CompletableFuture<?> result = numbers.chance(WRITE_PERCENT)
                ? host.propose(group, payload, TIMEOUT, Routing.FORWARD)
                : host.read(group, payload, TIMEOUT);
        results.issued++;
        var unused = result.thenRun(() -> {
            results.served++;
            results.slowestMs = Math.max(results.slowestMs, stage.nowMs() - startMs);
        });
    }

    @Override
    public void require(boolean holds, Supplier<String> violation) {
        if (!holds) {
            throw stage.world().violated(Invariant.LOAD_RECOVERS, violation.get());
        }
    }
}
