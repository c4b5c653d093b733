package io.flotilla.example.benchmark;

import io.flotilla.ProposalResult;
import io.flotilla.config.EngineConfig;
import io.flotilla.example.infrastructure.Directories;
import io.flotilla.example.infrastructure.Flags;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.TimedStateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/**
 * Measures the idle CPU use of sleeping groups without and with a distant timer, and how late timers fire. Prints one
 * JSON line.
 */
@CommandLine.Command(name = "benchmark.sh timers", sortOptions = false, showDefaultValues = true)
public final class TimerBench {
    private static final int SAMPLES = 1_000;
    private static final long TIMEOUT_MS = 180_000;
    private static final long DISTANT_MS = 86_400_000;
    /** Long enough for a group to fall asleep again. */
    private static final long NEAR_MS = 6_000;

    @Option(names = "--groups", description = "Groups.")
    private int groups = 100_000;

    @Option(names = "--seconds", description = "Seconds of each idle measurement.")
    private int seconds = 10;

    @Option(names = "--dir", description = Flags.DIRECTORY)
    private Path directory = Path.of("examples/target/benchmark").toAbsolutePath();

    /** From the proposer's deadline to {@code onTimer}, on every replica. */
    private final Histogram lateUs = new ConcurrentHistogram(3);

    private final AtomicLong early = new AtomicLong();

    private TimerBench() {}

    private TimerBench validated() {
        Flags.requireWithin("--groups", groups, SAMPLES, 1_000_000);
        Flags.requireWithin("--seconds", seconds, 1, 3600);
        return this;
    }

    /** Exits with 2 for bad arguments, and throws if a step fails. */
    public static void main(String[] arguments) throws InterruptedException {
        Flags.parseOrExit(
                        TimerBench.class,
                        all -> Flags.parse(new TimerBench(), all).validated(),
                        arguments)
                .run();
    }

    private void run() throws InterruptedException {
        JsonLine line = new JsonLine();
        Benchmark.putEnvironment(line.put("workload", "timers").put("groups", groups));
        Directories.makeEmpty(directory);
        try (Cluster cluster = Cluster.open(directory, Target.REPLICAS, EngineConfig.forThisMachine(), Wiring.real())) {
            cluster.startGroups(
                    0, groups, UnaryOperator.identity(), StateMachineFactory.inMemory((g, r) -> new Alarm()));
            if (!Leaders.await(cluster, groups, TIMEOUT_MS)) {
                throw new IllegalStateException("not every group has a leader");
            }
            line.put("idle_cpu_pct_without", ScaleBench.idleCpuPercent(cluster, groups, directory, seconds));
            for (int first = 0; first < groups; first += SAMPLES) {
                IntStream.range(first, Math.min(groups, first + SAMPLES))
                        .mapToObj(group -> set(cluster, group, DISTANT_MS))
                        .toList()
                        .forEach(CompletableFuture::join);
            }
            line.put("idle_cpu_pct_with", ScaleBench.idleCpuPercent(cluster, groups, directory, seconds));
            for (int group = 0; group < SAMPLES; group++) {
                set(cluster, group, NEAR_MS).join();
                Thread.sleep(5);
            }
            ScaleBench.await(() -> lateUs.getTotalCount() + early.get() == (long) SAMPLES * Target.REPLICAS);
            System.out.println(line.put("late_p50_us", lateUs.getValueAtPercentile(50))
                    .put("late_p99_us", lateUs.getValueAtPercentile(99))
                    .put("fired_early", early.get()));
        } finally {
            Directories.remove(directory);
        }
    }

    private static CompletableFuture<ProposalResult> set(Cluster cluster, int group, long delayMs) {
        byte[] command = ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(delayMs)
                .putLong(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(delayMs))
                .array();
        return cluster.propose(group, Math.max(0, cluster.leader(group)), command);
    }

    /** Has one deadline, which each command replaces. */
    private final class Alarm implements StateMachine, TimedStateMachine {
        private long timeMs;
        private long deadlineMs = NO_DEADLINE;
        /** The same deadline on this process's clock. */
        private long dueNs;

        @Override
        public Result update(Command command) {
            ByteBuffer in = ByteBuffer.wrap(command.copyBytes());
            timeMs = command.timeMs();
            deadlineMs = timeMs + in.getLong();
            dueNs = in.getLong();
            return Result.NONE;
        }

        @Override
        public void onTimer(Command timer) {
            timeMs = timer.timeMs();
            if (deadlineMs <= timeMs) {
                deadlineMs = NO_DEADLINE;
                long lateNs = System.nanoTime() - dueNs;
                if (lateNs < 0) {
                    early.incrementAndGet();
                } else {
                    lateUs.recordValue(TimeUnit.NANOSECONDS.toMicros(lateNs));
                }
            }
        }

        @Override
        public long lastTimeMs() {
            return timeMs;
        }

        @Override
        public long nextDeadlineMs() {
            return deadlineMs;
        }

        @Override
        public Object lookup(Object query) {
            return deadlineMs;
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
            out.write(ByteBuffer.allocate(3 * Long.BYTES)
                    .putLong(timeMs)
                    .putLong(deadlineMs)
                    .putLong(dueNs)
                    .array());
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            ByteBuffer state = ByteBuffer.wrap(in.readAllBytes());
            timeMs = state.getLong();
            deadlineMs = state.getLong();
            dueNs = state.getLong();
        }
    }
}
