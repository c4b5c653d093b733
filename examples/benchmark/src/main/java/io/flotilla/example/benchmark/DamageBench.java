package io.flotilla.example.benchmark;

import io.flotilla.ClusterClient;
import io.flotilla.config.ClientConfig;
import io.flotilla.example.benchmark.OperationsHost.Failures;
import io.flotilla.example.infrastructure.Flags;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Flips one bit in the shared store of each of three {@link OperationsHost} processes, while a client writes to random
 * groups. Placement replaces replicas, and a host is restarted when its health asks for that. Prints one JSON line.
 */
@Command(name = "benchmark.sh damage", sortOptions = false, showDefaultValues = true)
public final class DamageBench {
    private static final List<Integer> HOSTS = List.of(1, 2, 3);
    private static final long LIMIT_NS = TimeUnit.MINUTES.toNanos(10);
    private static final long POLL_MS = 1_000;

    @Option(names = "--groups", description = "Groups, each with three replicas.")
    private int groups = 10_000;

    @Option(names = "--rows", description = "Rows of 1 KB in each group.")
    private int rows = 100;

    @Option(names = "--writes", description = "Writes a second to random groups; 0 for none.")
    private int writesPerSecond = 200;

    @Option(names = "--dir", description = "Data directory; emptied before the run. The hosts' logs stay in it.")
    private Path directory = Path.of("examples/target/benchmark").toAbsolutePath();

    private DamageBench() {}

    private DamageBench validated() {
        Flags.requireWithin("--groups", groups, 1, 50_000);
        Flags.requireWithin("--rows", rows, 1, 10_000);
        Flags.requireWithin("--writes", writesPerSecond, 0, 100_000);
        return this;
    }

    /** Exits with 2 for bad arguments, and throws if a host ends. */
    public static void main(String[] arguments) throws IOException, InterruptedException, RocksDBException {
        Flags.parseOrExit(
                        DamageBench.class,
                        all -> Flags.parse(new DamageBench(), all).validated(),
                        arguments)
                .run();
    }

    private void run() throws IOException, InterruptedException, RocksDBException {
        JsonLine line = new JsonLine()
                .put("workload", "damage")
                .put("groups", groups)
                .put("writes_per_s", writesPerSecond)
                .put("host_flags", String.join(" ", MeasuredJvm.withHeap(OperationsCluster.HEAP)));
        Benchmark.putEnvironment(line);
        try (OperationsCluster hosts =
                new OperationsCluster(directory, groups, OperationsHost.Setup.SHARED_AND_PLACED)) {
            HOSTS.forEach(hosts::start);
            require(hosts.ask(1, "place").failures());
            require(hosts.loop(1, "create"));
            require(hosts.loop(1, "fill " + rows));
            line.put("state_bytes", hosts.stateBytes(1));
            List<String> seeds = HOSTS.stream().map(hosts::address).toList();
            try (ClusterClient client = ClusterClient.open(ClientConfig.builder(Cluster.DEPLOYMENT, seeds, Wiring.tcp())
                            .build());
                    SteadyWrites writes = new SteadyWrites(client, writesPerSecond)) {
                writes.writeTo(1, groups);
                long failedReads = 0;
                for (int host : HOSTS) {
                    flip(hosts.stateDirectory(host), host);
                    failedReads += hosts.loop(host, "scan").count();
                }
                heal(hosts, line.put("failed_reads", failedReads));
                writes.report(line);
            }
            line.put(
                    "rebuilt",
                    HOSTS.stream()
                            .mapToLong(host ->
                                    hosts.ask(host, "replaced").failures().count())
                            .sum());
        }
        System.out.println(line);
    }

    private static void require(Failures failures) {
        if (failures.count() > 0) {
            throw new IllegalStateException("the groups were not prepared: " + failures.first());
        }
    }

    /** Takes a table of the lowest level. Each host has it in another part of the keys. */
    private static void flip(Path state, int host) throws IOException, RocksDBException {
        List<LiveFileMetaData> tables;
        try (Options options = new Options();
                RocksDB copy = RocksDB.openReadOnly(options, state.toString())) {
            tables = copy.getLiveFilesMetaData();
        }
        int lowest = tables.stream().mapToInt(LiveFileMetaData::level).max().orElse(0);
        List<LiveFileMetaData> deep = tables.stream()
                .filter(table -> table.level() == lowest)
                .sorted(Comparator.comparing(LiveFileMetaData::smallestKey, Arrays::compareUnsigned))
                .toList();
        if (lowest == 0) {
            throw new IllegalStateException("the store has no table below level 0; raise --groups or --rows");
        }
        LiveFileMetaData table = deep.get(deep.size() * host / (HOSTS.size() + 1));
        try (RandomAccessFile file = new RandomAccessFile(table.path() + table.fileName(), "rw")) {
            long offset = table.size() * host / (HOSTS.size() + 1);
            file.seek(offset);
            int value = file.read();
            file.seek(offset);
            file.write(value ^ 1);
        }
    }

    private static void heal(OperationsCluster hosts, JsonLine line) throws InterruptedException {
        long startNs = System.nanoTime();
        long restarts = 0;
        long longestStartNs = 0;
        String problems = "unknown";
        while (!problems.isEmpty() && System.nanoTime() - startNs < LIMIT_NS) {
            problems = "";
            for (int host : HOSTS) {
                problems += hosts.ask(host, "problems").failures().first();
                if (hosts.ask(host, "needs-restart").failures().count() > 0) {
                    hosts.ask(host, "drain");
                    hosts.stop(host);
                    long stoppedNs = System.nanoTime();
                    hosts.start(host);
                    longestStartNs = Math.max(longestStartNs, System.nanoTime() - stoppedNs);
                    hosts.loop(host, "ready");
                    restarts++;
                }
            }
            Thread.sleep(POLL_MS);
        }
        line.put("seconds", TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNs))
                .put("restarts", restarts)
                .put("longest_start_s", TimeUnit.NANOSECONDS.toSeconds(longestStartNs))
                .put("problems", problems);
    }
}
