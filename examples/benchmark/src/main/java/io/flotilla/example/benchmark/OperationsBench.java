package io.flotilla.example.benchmark;

import static io.flotilla.example.benchmark.OperationsHost.LAST_GROUP;
import static io.flotilla.example.benchmark.OperationsHost.STANDING_GROUPS;
import static io.flotilla.example.benchmark.OperationsHost.TIMEOUT;

import io.flotilla.ClusterClient;
import io.flotilla.config.ClientConfig;
import io.flotilla.example.benchmark.OperationsHost.Failures;
import io.flotilla.example.benchmark.OperationsHost.Report;
import io.flotilla.example.infrastructure.Flags;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Runs each administrative operation as a plain loop over all groups, on {@link OperationsHost} processes, while a
 * client writes to random groups. Prints one JSON line for each operation.
 *
 * <p>The host h3 stays a member throughout, so its terms count the elections.
 */
@Command(name = "benchmark.sh operations", sortOptions = false, showDefaultValues = true)
public final class OperationsBench {
    /** The time after an operation that still counts as its cost, such as for deleting replicas. */
    private static final long SETTLE_MS = 2_000;
    /** The time that groups need to fall asleep. */
    private static final long SLEEP_MS = 12_000;

    private static final long SAMPLE_MS = 5_000;
    private static final int OBSERVER = 3;
    /** The operations on which no later one depends. */
    private static final List<String> OPTIONAL =
            List.of("first-write", "transfer", "snapshot", "check", "replace", "rebuild", "rolling-restart");
    /** A new group's first leader has this term. */
    private static final long FIRST_TERM = 2;

    @Option(names = "--groups", description = "Groups, each with three replicas.")
    private int groups = 10_000;

    @Option(names = "--writes", description = "Writes a second to random groups; 0 for none.")
    private int writesPerSecond = 200;

    @Option(names = "--dir", description = "Data directory; emptied before the run. The hosts' logs stay in it.")
    private Path directory = Path.of("examples/target/benchmark").toAbsolutePath();

    @Option(
            names = "--rows",
            description =
                    "Keep this many rows of 1 KB for each group in a SharedRocksDb. Then only add a host, and destroy nine tenths of the groups.")
    private int rows;

    @Option(names = "--skip", split = ",", description = "Operations to leave out, for a shorter run.")
    private List<String> skipped = List.of();

    private OperationsBench() {}

    private OperationsBench validated() {
        Flags.requireWithin("--groups", groups, 1, 50_000);
        Flags.requireWithin("--writes", writesPerSecond, 0, 100_000);
        Flags.requireWithin("--rows", rows, 0, 10_000);
        Flags.require(OPTIONAL.containsAll(skipped), "--skip takes only " + OPTIONAL + ", not " + skipped);
        return this;
    }

    /** Exits with 2 for bad arguments, and throws if a host ends. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        OperationsBench options = Flags.parseOrExit(
                OperationsBench.class,
                all -> Flags.parse(new OperationsBench(), all).validated(),
                arguments);
        JsonLine line = new JsonLine()
                .put("workload", "operations")
                .put("groups", options.groups)
                .put("writes_per_s", options.writesPerSecond)
                .put("host_flags", String.join(" ", MeasuredJvm.withHeap(OperationsCluster.HEAP)));
        Benchmark.putEnvironment(line);
        System.out.println(line);
        var setup = options.rows > 0 ? OperationsHost.Setup.SHARED : OperationsHost.Setup.IN_MEMORY;
        try (OperationsCluster hosts = new OperationsCluster(options.directory, options.groups, setup)) {
            List.of(1, 2, 3, 4).forEach(hosts::start);
            List<String> seeds = List.of(hosts.address(1), hosts.address(2), hosts.address(3));
            try (ClusterClient client = ClusterClient.open(ClientConfig.builder(Cluster.DEPLOYMENT, seeds, Wiring.tcp())
                            .build());
                    SteadyWrites writes = new SteadyWrites(client, options.writesPerSecond)) {
                new Run(options, hosts, client, writes).all();
            }
        }
    }

    private static final class Run {
        private final int groups;
        private final int rows;
        private final List<String> skipped;
        private final OperationsCluster hosts;
        private final ClusterClient client;
        private final SteadyWrites writes;
        /** The share of a core that the hosts need for the writes alone. */
        private double writeCores;
        /** The elections that the current operation asks for. */
        private long askedElections;
        /** The hosts that the current operation stops, or expects to be down. */
        private List<String> downHosts = List.of();

        Run(OperationsBench options, OperationsCluster hosts, ClusterClient client, SteadyWrites writes) {
            this.groups = options.groups;
            this.rows = options.rows;
            this.skipped = options.skipped;
            this.hosts = hosts;
            this.client = client;
            this.writes = writes;
        }

        void all() throws InterruptedException {
            Failures standing = hosts.loop(1, "standing");
            if (standing.count() > 0) {
                throw new IllegalStateException("the first groups were not created: " + standing.first());
            }
            writeTo(LAST_GROUP + 1, STANDING_GROUPS);
            measure("create", () -> electing(FIRST_TERM * groups, 1, "create"));
            if (rows > 0) {
                measureSharedStore();
                return;
            }
            measure("first-write", () -> hosts.loop(1, "first-write"));
            measure(
                    "first-write-of-client",
                    () -> Failures.of(
                            OperationsHost.loop(1, groups, group -> client.propose(group, new byte[16], TIMEOUT))));
            writeTo(1, groups);
            measure("transfer", () -> electing(groups, 1, "transfer"));
            measure("snapshot", () -> hosts.loop(1, "snapshot"));
            measure("check", () -> hosts.loop(1, "check"));
            measure("add", () -> hosts.loop(1, "add h4 " + hosts.address(4)));
            measure("remove", () -> electing(ledBy(1), 1, "remove h1"));
            measure("replace", () -> electing(ledBy(2), OBSERVER, "replace h1 h3 h4"));
            measure("rebuild", () -> electing(ledBy(4), 4, "rebuild"));
            downHosts = members().stream().map(host -> "h" + host).toList();
            measure("rolling-restart", this::restartMembers);
            downHosts = List.of("h5");
            measureWaiting();
            downHosts = List.of();
            writeTo(LAST_GROUP + 1, STANDING_GROUPS);
            measure("destroy", () -> hosts.loop(OBSERVER, "destroy"));
        }

        private void measureSharedStore() throws InterruptedException {
            measure("fill", () -> hosts.loop(1, "fill " + rows));
            writeTo(1, groups);
            measure("add", () -> hosts.loop(1, "add h4 " + hosts.address(4)));
            writeTo(LAST_GROUP + 1, STANDING_GROUPS);
            long before = hosts.stateBytes(OBSERVER);
            long startNs = System.nanoTime();
            measure("destroy-most", () -> hosts.loop(OBSERVER, "destroy-most"));
            while (hosts.stateBytes(OBSERVER) > before / 2 && System.nanoTime() - startNs < TIMEOUT.toNanos()) {
                Thread.sleep(SETTLE_MS);
            }
            System.out.println(new JsonLine()
                    .put("operation", "reclaim")
                    .put("seconds", TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNs))
                    .put("bytes_before", before)
                    .put("bytes", hosts.stateBytes(OBSERVER)));
        }

        /** Also measures what those writes cost. */
        private void writeTo(long first, int count) throws InterruptedException {
            writes.writeTo(first, count);
            Thread.sleep(SAMPLE_MS);
            writeCores = sampleCores();
            JsonLine line = new JsonLine().put("operation", "none").put("cores", writeCores);
            writes.report(line);
            System.out.println(line);
        }

        private double sampleCores() throws InterruptedException {
            long cpuNs = hosts.cpuNanos();
            long startNs = System.nanoTime();
            Thread.sleep(SAMPLE_MS);
            return (hosts.cpuNanos() - cpuNs) / (double) (System.nanoTime() - startNs);
        }

        private Failures electing(long elections, int host, String operation) {
            askedElections += elections;
            return hosts.loop(host, operation);
        }

        private long ledBy(int host) {
            return hosts.ask(host, "led").led();
        }

        private List<Integer> members() {
            return List.of(skipped.contains("replace") ? 2 : 1, 3, 4);
        }

        private Failures restartMembers() {
            Failures failures = Failures.NONE;
            for (int host : members()) {
                askedElections += ledBy(host);
                failures = failures.plus(hosts.ask(host, "drain").failures());
                hosts.stop(host);
                hosts.start(host);
                failures = failures.plus(hosts.loop(host, "ready"));
            }
            return failures;
        }

        /** Adds h5 before it runs. The writes pause while the cost of waiting is sampled. */
        private void measureWaiting() throws InterruptedException {
            measure("add-while-down", () -> {
                hosts.ask(OBSERVER, "add h5 " + hosts.address(5));
                return hosts.ask(OBSERVER, "learners").failures();
            });
            writes.writeTo(0, 0);
            Thread.sleep(SLEEP_MS);
            System.out.println(new JsonLine().put("operation", "wait").put("cores", sampleCores()));
            writes.writeTo(1, groups);
            measure("add-after-start", () -> {
                hosts.start(5);
                return hosts.ask(OBSERVER, "join").failures();
            });
        }

        private void measure(String name, Supplier<Failures> operation) throws InterruptedException {
            if (skipped.contains(name)) {
                return;
            }
            long terms = observed(hosts.figures()).terms();
            long lines = hosts.logLines();
            askedElections = 0;
            long cpuNs = hosts.cpuNanos();
            long startNs = System.nanoTime();
            Failures failures = operation.get();
            long durationNs = System.nanoTime() - startNs;
            Thread.sleep(SETTLE_MS);
            double netNs = hosts.cpuNanos() - cpuNs - writeCores * (System.nanoTime() - startNs);
            SortedMap<Integer, Report> after = hosts.figures();
            JsonLine line = new JsonLine()
                    .put("operation", name)
                    .put("seconds", TimeUnit.NANOSECONDS.toMillis(durationNs) / 1e3)
                    .put("cpu_ms", Math.round(netNs / 1e6))
                    .put("failed", failures.count())
                    .put("lost_peers", lostPeers(after))
                    .put("unasked_elections", Math.max(0, observed(after).terms() - terms - askedElections))
                    .put("log_lines", hosts.logLines() - lines)
                    .put("health_bytes", observed(after).healthBytes());
            writes.report(line);
            System.out.println(failures.count() == 0 ? line : line.put("first_failure", failures.first()));
        }

        private long lostPeers(SortedMap<Integer, Report> figures) {
            return figures.values().stream()
                    .flatMap(report -> report.lostPeers().stream())
                    .filter(host -> !downHosts.contains(host))
                    .count();
        }

        private static Report observed(SortedMap<Integer, Report> figures) {
            return Objects.requireNonNull(figures.get(OBSERVER));
        }
    }
}
