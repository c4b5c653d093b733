package io.flotilla.example.benchmark;

import io.flotilla.NamedGroups;
import io.flotilla.Routing;
import io.flotilla.StoppedHost;
import io.flotilla.example.infrastructure.Directories;
import io.flotilla.example.infrastructure.Flags;
import io.flotilla.placement.Placement;
import io.flotilla.server.ClusterServer;
import io.flotilla.server.ServerSettings;
import io.flotilla.server.StoppedServer;
import io.flotilla.statemachine.StateMachineFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures an idle server when it is new, and after many groups were destroyed. Prints one JSON line. */
@Command(name = "benchmark.sh destroyed", sortOptions = false, showDefaultValues = true)
public final class DestroyedBench {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Duration SETTLING = Duration.ofSeconds(15);
    private static final Duration IDLE = Duration.ofSeconds(30);
    private static final int BATCH = 512;
    private static final long FIRST_ID = 1L << 40;

    // The registry's command that records existing groups, and a record of a destroyed group in it.
    private static final byte ADD_EXISTING = -4;
    private static final byte DESTROYED = 4;
    private static final int RECORD_BYTES = 21;

    @Option(names = "--groups", description = "Named groups to create and destroy.")
    private int groups = 150_000;

    @Option(names = "--direct", description = "Writes their tombstones instead, which is faster.")
    private boolean direct;

    @Option(names = "--port", description = "The server's port on the loopback interface.")
    private int port = 21_700;

    @Option(names = "--dir", description = Flags.DIRECTORY)
    private Path directory = Path.of("examples/target/benchmark").toAbsolutePath();

    private DestroyedBench() {}

    private DestroyedBench validated() {
        Flags.requireWithin("--groups", groups, 1, 2_000_000);
        return this;
    }

    /** Exits with 2 for bad arguments, and throws if a step fails. */
    public static void main(String[] arguments) throws InterruptedException {
        Flags.parseOrExit(
                        DestroyedBench.class,
                        all -> Flags.parse(new DestroyedBench(), all).validated(),
                        arguments)
                .run();
    }

    private void run() throws InterruptedException {
        JsonLine line = new JsonLine();
        Benchmark.putEnvironment(line.put("workload", "destroyed").put("groups", groups));
        Directories.makeEmpty(directory);
        try {
            StoppedServer.bootstrap(settings());
            try (ClusterServer server = start()) {
                measure("new", line);
                if (direct) {
                    fillRegistry(server);
                } else {
                    createAndDestroy(NamedGroups.of(server.host()));
                }
                measure("after", line);
            }
            if (direct) {
                try (StoppedHost host = StoppedServer.open(settings())) {
                    host.parts().records().markDestroyed(ids());
                }
            }
            try (ClusterServer _ = start()) {
                measure("restarted", line);
            }
        } finally {
            Directories.remove(directory);
        }
        System.out.println(line);
    }

    private ServerSettings settings() {
        return ServerSettings.builder(directory.resolve("a"))
                .deployment("destroyed")
                .id("a")
                .listenAddress("127.0.0.1:" + port)
                .initialMembers(Map.of("a", "127.0.0.1:" + port))
                .build();
    }

    private ClusterServer start() {
        ClusterServer server = ClusterServer.builder(
                        settings(), StateMachineFactory.concurrent((group, replica) -> new CountingMachine()))
                .start();
        server.ready(TIMEOUT).join();
        return server;
    }

    private void measure(String phase, JsonLine line) throws InterruptedException {
        Thread.sleep(SETTLING);
        Meter before = Meter.read(directory);
        Thread.sleep(IDLE);
        Meter after = Meter.read(directory);
        line.put(
                        phase + "_cpu_percent",
                        100.0 * (after.cpuNanos() - before.cpuNanos()) / (after.nanos() - before.nanos()))
                .put(phase + "_heap_kib", Meter.heapAfterCollection() >> 10);
    }

    private void createAndDestroy(NamedGroups names) {
        IntStream.range(0, groups)
                .mapToObj(job -> "job-" + job)
                .map(name -> names.create(name, TIMEOUT).thenCompose(id -> names.destroy(name, id, TIMEOUT)))
                .gather(Gatherers.windowFixed(BATCH))
                .forEach(batch -> batch.forEach(CompletableFuture::join));
    }

    private List<Long> ids() {
        return new SplittableRandom(1)
                .longs(groups, FIRST_ID, 2 * FIRST_ID)
                .boxed()
                .toList();
    }

    private void fillRegistry(ClusterServer server) {
        ids().stream().gather(Gatherers.windowFixed(32 * BATCH)).forEach(batch -> {
            ByteBuffer command = ByteBuffer.allocate(1 + Long.BYTES + RECORD_BYTES * batch.size());
            command.put(ADD_EXISTING).putLong(0);
            batch.forEach(id -> command.putLong(id).putLong(1).put(DESTROYED).putInt(0));
            server.host()
                    .propose(Placement.METADATA_GROUP, command.array(), TIMEOUT, Routing.FORWARD)
                    .join();
        });
        int recorded = server.host().hooks().listAll(TIMEOUT).join().size();
        if (recorded < groups * 0.99) {
            throw new IllegalStateException("the registry has only " + recorded + " of " + groups + " groups");
        }
    }
}
