package io.flotilla.fleet;

import static org.awaitility.Awaitility.await;

import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.Problems;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.sim.Stage;
import io.flotilla.spi.LogDbFactory;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.testkit.CapturedTransport;
import io.flotilla.testkit.InMemoryDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One host with real threads, whose groups have one voter and need no network. It tests the effects of user code on
 * threads.
 */
public final class SoloHost implements AutoCloseable {
    public static final Duration TIMEOUT = Duration.ofSeconds(20);

    public final NodeHost host;

    public SoloHost(EngineConfig engine, @Nullable Executor completions) {
        this(engine, completions, new InMemoryDisk().factory());
    }

    public SoloHost(EngineConfig engine, @Nullable Executor completions, LogDbFactory logDb) {
        this(engine, completions, logDb, new AtomicInteger());
    }

    /** @param locks of the directory that are held: one more while the host has it */
    public SoloHost(EngineConfig engine, @Nullable Executor completions, LogDbFactory logDb, AtomicInteger locks) {
        this(engine, completions, logDb, locks, Path.of("in-memory"));
    }

    /**
     * @param files holds the snapshots. Test processes share the default directory, and each host that opens empties it
     */
    public SoloHost(EngineConfig engine, LogDbFactory logDb, Path files) {
        this(engine, null, logDb, new AtomicInteger(), files);
    }

    private SoloHost(
            EngineConfig engine, @Nullable Executor completions, LogDbFactory logDb, AtomicInteger locks, Path files) {
        NodeHostConfig.Builder config = NodeHostConfig.builder("solo", "h1", files, logDb, CapturedTransport.factory())
                .listenAddress("h1:1")
                .directoryGuard(directory -> {
                    locks.incrementAndGet();
                    return locks::decrementAndGet;
                })
                .engine(Stage.withStepWorkers(engine));
        if (completions != null) {
            config.completionExecutor(completions);
        }
        host = NodeHost.open(config.build());
    }

    public SoloHost start(long group, StateMachineFactory factory) {
        host.startReplica(GroupConfig.founding(group, 1, Map.of(1L, "h1")), factory);
        host.ready(group, TIMEOUT).join();
        return this;
    }

    public void awaitProblem(ProblemKind kind) {
        await().atMost(TIMEOUT).until(() -> host.health().has(kind));
    }

    public void awaitProblem(ProblemKind kind, long group) {
        await().atMost(TIMEOUT).until(() -> Problems.names(host.health(), kind, group));
    }

    public void awaitStatus(String text) {
        await().atMost(TIMEOUT).until(() -> host.status().contains(text));
    }

    @Override
    public void close() {
        host.close();
    }
}
