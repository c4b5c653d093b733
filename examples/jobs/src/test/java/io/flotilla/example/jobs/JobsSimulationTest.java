package io.flotilla.example.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.config.EngineConfig;
import io.flotilla.sim.Stage;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class JobsSimulationTest {
    private static final List<String> HOSTS = List.of("h1", "h2", "h3");
    private static final long TENANT = 7;
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final Stage stage = new Stage(3, 1, EngineConfig.DEFAULT);

    @Test
    void abandonedJobReturnsAfterItsTimeoutDespiteARestart() {
        stage.configure((hostId, config) -> config.resolver(tenant -> Jobs.QUEUES));
        HOSTS.forEach(stage::start);
        await(stage.host("h1").groups().create(TENANT, HOSTS, TIMEOUT));
        long id = await(jobs().enqueue("resize image"));
        assertThat(await(jobs().claim(60_000, 0))).contains(new Job(id, 1, "resize image"));

        snapshotAndRestartAllHosts();
        stage.runFor(55_000);
        assertThat(await(jobs().claim(60_000, 0))).isEmpty();
        stage.runFor(15_000);
        assertThat(await(jobs().claim(60_000, 0))).contains(new Job(id, 2, "resize image"));

        await(jobs().complete(id));
        assertThat(await(jobs().size())).isZero();
    }

    private void snapshotAndRestartAllHosts() {
        stage.runFor(500);
        HOSTS.forEach(host -> await(stage.host(host).snapshot(TENANT, TIMEOUT)));
        HOSTS.forEach(stage::crash);
        HOSTS.forEach(host -> stage.start(host).groups().startAll(tenant -> Jobs.QUEUES));
    }

    private Jobs jobs() {
        return new Jobs(stage.host("h1"), TENANT);
    }

    private <T extends @Nullable Object> T await(CompletableFuture<T> call) {
        assertThat(stage.runUntil(call::isDone, 30_000)).isTrue();
        return call.join();
    }

    @Test
    void enqueueWakesAWaitingConsumer() {
        stage.configure((hostId, config) -> config.resolver(tenant -> Jobs.QUEUES));
        HOSTS.forEach(stage::start);
        await(stage.host("h1").groups().create(TENANT, HOSTS, TIMEOUT));
        var claim = new Jobs(stage.host("h2"), TENANT).claim(60_000, 3_600_000);
        stage.runFor(10_000);

        String payload = "x".repeat(65_535);
        long id = await(jobs().enqueue(payload));
        assertThat(await(claim)).contains(new Job(id, 1, payload));
    }
}
