package io.flotilla.example.benchmark;

import io.flotilla.config.EngineConfig;
import io.flotilla.example.infrastructure.Directories;
import io.flotilla.example.infrastructure.Flags;
import io.flotilla.placement.PlacementConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures the time until new groups have leaders, with a bulk start and through the registry. Prints one JSON line.
 */
@Command(name = "benchmark.sh create", sortOptions = false, showDefaultValues = true)
public final class CreateBench {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    @Option(names = "--groups", description = "Groups to create at once.")
    private int groups = 10_000;

    @Option(names = "--dir", description = Flags.DIRECTORY)
    private Path directory = Path.of("examples/target/benchmark").toAbsolutePath();

    private CreateBench() {}

    private CreateBench validated() {
        Flags.requireWithin("--groups", groups, 1, 50_000);
        return this;
    }

    /** Exits with 2 for bad arguments, and throws if a step fails. */
    public static void main(String[] arguments) throws InterruptedException {
        CreateBench bench = Flags.parseOrExit(
                CreateBench.class, all -> Flags.parse(new CreateBench(), all).validated(), arguments);
        JsonLine line = new JsonLine();
        Benchmark.putEnvironment(line.put("workload", "create").put("groups", bench.groups));
        line.put("warmup_bulk_ms", bench.measureMs(false)).put("warmup_create_ms", bench.measureMs(true));
        System.out.println(line.put("bulk_ms", bench.measureMs(false)).put("create_ms", bench.measureMs(true)));
    }

    private long measureMs(boolean registry) throws InterruptedException {
        Directories.makeEmpty(directory);
        try (Cluster cluster =
                Cluster.open(directory, Target.REPLICAS, EngineConfig.forThisMachine(), Wiring.real(), registry)) {
            if (registry) {
                enableRegistry(cluster);
            }
            long startNs = System.nanoTime();
            if (registry) {
                IntStream.range(0, groups)
                        .mapToObj(group -> cluster.host(0).groups().create(Cluster.groupId(group), TIMEOUT))
                        .toList()
                        .forEach(CompletableFuture::join);
            } else {
                cluster.startGroups(0, groups, UnaryOperator.identity(), cluster.inMemory());
                if (!Leaders.await(cluster, groups, TIMEOUT.toMillis())) {
                    throw new IllegalStateException("not every group has a leader");
                }
            }
            return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNs);
        } finally {
            Directories.remove(directory);
        }
    }

    private static void enableRegistry(Cluster cluster) {
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        IntStream.range(0, Target.REPLICAS)
                .forEach(i -> hosts.put(Cluster.hostId(i), new PlacementConfig.Host("", "", false)));
        IntStream.range(0, Target.REPLICAS)
                .forEach(i -> cluster.host(i).placement().bootstrap(hosts.keySet()));
        cluster.host(0)
                .placement()
                .update(PlacementConfig.ofRegistry(Target.REPLICAS, hosts), TIMEOUT)
                .join();
        cluster.host(0).groups().list(TIMEOUT).join(); // waits until the registry accepts creations
    }
}
