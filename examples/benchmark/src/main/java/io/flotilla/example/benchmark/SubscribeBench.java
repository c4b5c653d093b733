package io.flotilla.example.benchmark;

import io.flotilla.LogEntry;
import io.flotilla.LogPosition;
import io.flotilla.config.EngineConfig;
import io.flotilla.example.infrastructure.Directories;
import io.flotilla.example.infrastructure.Flags;
import io.flotilla.statemachine.StateMachineFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import org.HdrHistogram.Histogram;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** Measures the time from a proposal's result on the leader to its delivery on a follower. Prints one JSON line. */
@CommandLine.Command(name = "benchmark.sh subscribe", sortOptions = false, showDefaultValues = true)
public final class SubscribeBench {
    private static final int WARMUP_SECONDS = 3;
    private static final int COMMAND_BYTES = 128;
    private static final long TIMEOUT_MS = 30_000;

    @Option(names = "--rate", description = "Proposals per second.")
    private int rate = 2_000;

    @Option(names = "--seconds", description = "Seconds of measurement.")
    private int seconds = 8;

    @Option(names = "--dir", description = Flags.DIRECTORY)
    private Path directory = Path.of("examples/target/benchmark").toAbsolutePath();

    private SubscribeBench() {}

    private SubscribeBench validated() {
        Flags.requireWithin("--rate", rate, 1, 100_000);
        Flags.requireWithin("--seconds", seconds, 1, 60);
        return this;
    }

    /** Exits with 2 for bad arguments, and throws if a step fails. */
    public static void main(String[] arguments) throws InterruptedException {
        Flags.parseOrExit(
                        SubscribeBench.class,
                        all -> Flags.parse(new SubscribeBench(), all).validated(),
                        arguments)
                .run();
    }

    private void run() throws InterruptedException {
        JsonLine line = new JsonLine();
        Benchmark.putEnvironment(line.put("workload", "subscribe").put("rate", rate));
        Directories.makeEmpty(directory);
        try (Cluster cluster = Cluster.open(directory, Target.REPLICAS, EngineConfig.forThisMachine(), Wiring.real())) {
            cluster.startGroups(
                    0, 1, UnaryOperator.identity(), StateMachineFactory.concurrent((g, r) -> new CountingMachine()));
            if (!Leaders.await(cluster, 1, TIMEOUT_MS)) {
                throw new IllegalStateException("the group has no leader");
            }
            Histogram behindUs = measure(cluster, cluster.leader(0));
            System.out.println(line.put("commands", behindUs.getTotalCount())
                    .put("behind_p50_us", behindUs.getValueAtPercentile(50))
                    .put("behind_p99_us", behindUs.getValueAtPercentile(99))
                    .put("behind_max_us", behindUs.getMaxValue()));
        } finally {
            Directories.remove(directory);
        }
    }

    private Histogram measure(Cluster cluster, int leader) {
        int count = (WARMUP_SECONDS + seconds) * rate;
        TimingSubscriber subscriber = new TimingSubscriber(count);
        cluster.host((leader + 1) % Target.REPLICAS)
                .reads()
                .subscribe(Cluster.groupId(0), LogPosition.START)
                .subscribe(subscriber);
        List<CompletableFuture<Long>> acknowledgedNs = new ArrayList<>(count);
        long startNs = System.nanoTime();
        for (int i = 0; i < count; i++) {
            LockSupport.parkNanos(startNs + TimeUnit.SECONDS.toNanos(i) / rate - System.nanoTime());
            byte[] command = ByteBuffer.allocate(COMMAND_BYTES).putInt(i).array();
            acknowledgedNs.add(cluster.propose(0, leader, command).thenApply(result -> System.nanoTime()));
        }
        long[] deliveredNs =
                subscriber.done.orTimeout(TIMEOUT_MS, TimeUnit.MILLISECONDS).join();
        Histogram behindUs = new Histogram(3);
        for (int i = WARMUP_SECONDS * rate; i < count; i++) {
            long behindNs = deliveredNs[i] - acknowledgedNs.get(i).join();
            behindUs.recordValue(TimeUnit.NANOSECONDS.toMicros(Math.max(0, behindNs)));
        }
        return behindUs;
    }

    /** Records when each numbered command arrives. */
    private static final class TimingSubscriber implements Flow.Subscriber<LogEntry> {
        final CompletableFuture<long[]> done = new CompletableFuture<>();
        private final long[] deliveredNs;
        private int received;

        TimingSubscriber(int count) {
            deliveredNs = new long[count];
        }

        @Override
        public void onSubscribe(Flow.Subscription subscription) {
            subscription.request(deliveredNs.length);
        }

        @Override
        public void onNext(LogEntry entry) {
            deliveredNs[ByteBuffer.wrap(entry.command()).getInt()] = System.nanoTime();
            if (++received == deliveredNs.length) {
                done.complete(deliveredNs);
            }
        }

        @Override
        public void onError(Throwable cause) {
            done.completeExceptionally(cause);
        }

        @Override
        public void onComplete() {}
    }
}
