package io.flotilla.shards.testkit;

import static io.flotilla.shards.testkit.SimulatedCluster.HOSTS;
import static io.flotilla.shards.testkit.SimulatedCluster.TIMEOUT;

import io.flotilla.FlotillaException;
import io.flotilla.shards.EventSink;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.ShardService;
import io.flotilla.shards.ShardStatus;
import io.flotilla.shards.Shards;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs an application's calls in the simulator, on four hosts, under crashes, partitions and resizes. It compares what
 * each command and timer does on each replica. A seed determines a run, if the application is deterministic.
 *
 * <pre>{@code
 * ShardSimulation.of(Orders::new, (shards, random) -> placeOrPay(shards, random)).run(seed);
 * }</pre>
 *
 * <p>{@link io.flotilla.entities.Entities} need not be deterministic. Their run fails if a handler throws anything but
 * a rejection.
 *
 * <p>Everything runs on the calling thread, in virtual time. So the workload, the sink and the check must not block,
 * wait for a future or use other threads. Not thread safe.
 */
public final class ShardSimulation {
    private static final int ROUNDS = 12;
    private static final int MAX_GROUPS = 5;
    private static final int MAX_PAUSE_MS = 40;
    private static final long UPGRADE_STEP_MS = 3_000;

    /** The calls of the application. */
    @FunctionalInterface
    public interface Workload {
        /**
         * Starts one call, about 50 times in a simulated second. Its future may fail with a {@link FlotillaException};
         * {@code Unsupported}, {@code CallFailed} or any other failure ends the run.
         */
        CompletionStage<?> call(Shards shards, RandomGenerator random);
    }

    /**
     * What a run has covered.
     *
     * @param failedCalls those that have ended with a {@link FlotillaException}
     * @param timers those that have fired. For entities, a timer that has run twice counts twice
     * @param events the different events that the sink has accepted
     */
    public record Summary(long succeededCalls, long failedCalls, long timers, long events, int crashes, int resizes) {}

    private record Earlier(Build build, Workload workload) {}

    private final Supplier<? extends PartitionMachine> machines;
    private final Workload workload;
    private EventSink sink = EventSink.forEach(event -> {});
    private Duration idle = Duration.ofSeconds(10);
    private int applicationVersion;
    private @Nullable Earlier earlier;
    private Function<Shards, ? extends CompletionStage<?>> check = CompletableFuture::completedFuture;

    private ShardSimulation(Supplier<? extends PartitionMachine> machines, Workload workload) {
        this.machines = Objects.requireNonNull(machines, "machines");
        this.workload = Objects.requireNonNull(workload, "workload");
    }

    public static ShardSimulation of(Supplier<? extends PartitionMachine> machines, Workload workload) {
        return new ShardSimulation(machines, workload);
    }

    /** Sets the sink of all hosts. The default accepts every event. */
    public ShardSimulation sink(EventSink events) {
        sink = Objects.requireNonNull(events, "events");
        return this;
    }

    /** Sets the application version that all hosts have, and all groups require. */
    public ShardSimulation applicationVersion(int version) {
        applicationVersion = version;
        return this;
    }

    /**
     * Lets each run begin with a rolling upgrade. An earlier build serves its own workload. Then the hosts get the new
     * build one by one, while both workloads run, and one host is rolled back meanwhile. Then the groups require the
     * new {@link #applicationVersion}, and the usual run follows. Until then, calls may fail with {@code Unsupported}.
     *
     * <p>The run fails if the builds treat a command, timer or message differently, as when a change lacks its version.
     *
     * @param version the application version of the earlier build, which its groups require
     */
    public ShardSimulation upgradeFrom(
            Supplier<? extends PartitionMachine> oldMachines, int version, Workload oldWorkload) {
        earlier = new Earlier(
                new Build(Objects.requireNonNull(oldMachines, "oldMachines"), version),
                Objects.requireNonNull(oldWorkload, "oldWorkload"));
        return this;
    }

    /** Sets the simulated time that passes after the last call, so that timers fire. The default is 10 s. */
    public ShardSimulation idleFor(Duration time) {
        idle = Objects.requireNonNull(time, "time");
        return this;
    }

    /**
     * Sets a check that runs at the end, when all messages and events are delivered. If its stage fails, the run does.
     */
    public ShardSimulation check(Function<Shards, ? extends CompletionStage<?>> atEnd) {
        check = Objects.requireNonNull(atEnd, "atEnd");
        return this;
    }

    /**
     * Runs one seed, which takes a few seconds.
     *
     * @throws AssertionError with the seed, if replicas differ, a command or timer stops its group, no call succeeds,
     *     messages or events stay undelivered, or the check fails
     */
    public Summary run(long seed) {
        if (earlier != null && earlier.build.version() > applicationVersion) {
            throw new FlotillaException.InvalidRequest(
                    "the earlier build has application version " + earlier.build.version() + ", but the new one has "
                            + applicationVersion + "; set applicationVersion");
        }
        Run run = new Run(seed);
        try {
            return run.execute();
        } catch (AssertionError | RuntimeException e) {
            Throwable cause = Objects.requireNonNullElse(run.comparison.failure(), unwrap(e));
            throw new AssertionError("seed " + seed + ": " + cause.getMessage(), cause);
        } finally {
            run.cluster.close();
        }
    }

    private static Throwable unwrap(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    /** One seed. */
    private final class Run {
        final ReplicaComparison comparison = new ReplicaComparison();
        final SimulatedCluster cluster;
        private final SplittableRandom random;
        private final Set<String> events = new HashSet<>();
        private final Build current = new Build(machines, applicationVersion);
        private final Build first = earlier == null ? current : earlier.build;

        /** Each call is from one of these; empty once the load has ended. */
        private List<Workload> workloads = List.of(earlier == null ? workload : earlier.workload);

        private long succeeded;
        private long failed;
        private int crashes;
        private int resizes;
        private @Nullable Throwable lastRefusal;
        private @Nullable Throwable unexpected;

        Run(long seed) {
            random = new SplittableRandom(seed);
            cluster = new SimulatedCluster(
                    seed,
                    first,
                    (build, time) -> ShardService.inMemory(() -> comparison.watch(build.machines()))
                            .sink(WatchedSink.of(sink, event -> events.add(event.id())))
                            .scheduler(time)
                            .build());
        }

        Summary execute() {
            Shards shards = cluster.bootstrap();
            cluster.requireVersion(cluster.await(shards.resize(2, TIMEOUT)), first.version());
            call(shards, random.split());
            if (earlier != null) {
                upgrade(shards, earlier);
            }
            for (int round = 0; round < ROUNDS; round++) {
                injectFault(shards);
            }
            workloads = List.of();
            cluster.await(shards.resize(1 + random.nextInt(MAX_GROUPS), TIMEOUT));
            pass(idle.toMillis());
            if (succeeded == 0) {
                throw new AssertionError("no call has succeeded; the last has failed with " + lastRefusal);
            }
            awaitDeliveries(shards);
            cluster.await(check.apply(shards).toCompletableFuture());
            pass(0);
            return new Summary(succeeded, failed, comparison.timers(), events.size(), crashes, resizes);
        }

        private void upgrade(Shards shards, Earlier old) {
            pass(UPGRADE_STEP_MS);
            workloads = List.of(old.workload, workload);
            comparison.mixesBuilds = true;
            List.of("h1", "h2").forEach(id -> deploy(id, current));
            deploy("h1", old.build);
            List.of("h1", "h3", "h4").forEach(id -> deploy(id, current));
            cluster.requireVersion(cluster.await(shards.status(TIMEOUT)), applicationVersion);
            pass(UPGRADE_STEP_MS);
            comparison.mixesBuilds = false;
            workloads = List.of(workload);
        }

        private void deploy(String host, Build build) {
            cluster.deploy(host, build);
            pass(UPGRADE_STEP_MS);
            cluster.lead(host);
            pass(UPGRADE_STEP_MS);
        }

        private void injectFault(Shards shards) {
            var unused =
                    shards.startResize(1 + random.nextInt(MAX_GROUPS), TIMEOUT).thenRun(() -> resizes++);
            pass(random.nextInt(500));
            String host = HOSTS.get(random.nextInt(HOSTS.size()));
            if (random.nextInt(3) == 0) {
                cluster.isolate(host);
            } else {
                cluster.crash(host);
                crashes++;
            }
            pass(random.nextInt(4_000));
            cluster.heal();
            pass(random.nextInt(2_000));
        }

        private void call(Shards shards, RandomGenerator numbers) {
            if (workloads.isEmpty()) {
                return;
            }
            boolean upgrading = workloads.size() > 1;
            var unused = CompletableFuture.completedFuture(
                            workloads.get(upgrading ? numbers.nextInt(workloads.size()) : 0))
                    .thenCompose(calls -> calls.call(shards, numbers))
                    .whenComplete((result, failure) -> {
                        if (failure == null) {
                            succeeded++;
                        } else if (unwrap(failure) instanceof FlotillaException refusal
                                && !(refusal instanceof FlotillaException.CallFailed)
                                && (upgrading || !(refusal instanceof FlotillaException.Unsupported))) {
                            failed++;
                            lastRefusal = refusal;
                        } else if (unexpected == null) {
                            unexpected = unwrap(failure);
                        }
                    });
            cluster.scheduler.schedule(random.nextInt(MAX_PAUSE_MS), () -> call(shards, numbers));
        }

        private void awaitDeliveries(Shards shards) {
            long endMs = cluster.stage.nowMs() + TIMEOUT.toMillis();
            while (true) {
                ShardStatus status = cluster.await(shards.status(TIMEOUT));
                if (status.groups().stream()
                        .map(ShardStatus.Group::hidden)
                        .allMatch(hidden -> hidden != null && hidden.events() + hidden.messages() == 0)) {
                    return;
                } else if (cluster.stage.nowMs() > endMs) {
                    throw new AssertionError("messages or events stay undelivered: " + status.problems());
                }
                pass(1 + random.nextInt(1_000));
            }
        }

        private void pass(long ms) {
            if (cluster.stage.runUntil(() -> comparison.failure() != null || unexpected != null, ms)) {
                throw new AssertionError("the workload has failed with " + unexpected, unexpected);
            }
        }
    }
}
