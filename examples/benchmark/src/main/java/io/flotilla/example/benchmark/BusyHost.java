package io.flotilla.example.benchmark;

import com.google.gson.Gson;
import io.flotilla.NodeHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.statemachine.StateMachineFactory;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.Histogram;

/**
 * A host process of {@link BusyBench}. It keeps one write outstanding in each group that it leads. It answers each line
 * of its input with a {@link Report}, and ends with its input.
 */
public final class BusyHost {
    /** The request that moves this host's share of the leaders here. */
    static final String SPREAD = "spread";

    /** The request that starts writes in the led groups that have none. */
    static final String LOAD = "load";

    /** As {@link #LOAD}, and begins the next period of the latencies. */
    static final String MEASURE = "measure";

    /** The request that only asks for a report. */
    static final String REPORT = "report";

    /** The request that adds {@value #FILLED_ROWS} rows to each group of this host's share. */
    static final String FILL = "fill";

    static final int FILLED_ROWS = 100;

    private static final int CONCURRENT_FILLS = 500;
    private static final int FAILURES_PER_LINE = 50;
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final byte[] PAYLOAD = new byte[16];

    /**
     * @param misplaced the groups of this host's share that it does not lead
     * @param writes since the start, as is {@code failures}
     */
    record Report(
            boolean ready,
            int misplaced,
            long writes,
            long failures,
            long p50Us,
            long p99Us,
            long residentKb,
            int descriptors) {}

    private final NodeHost host;
    private final int number;
    private final AtomicIntegerArray writing;
    private final LongAdder writes = new LongAdder();
    private final AtomicLong failures = new AtomicLong();
    private final Latencies latencies = new Latencies();

    private BusyHost(NodeHost host, int number, int groups) {
        this.host = host;
        this.number = number;
        this.writing = new AtomicIntegerArray(groups);
    }

    /** The arguments are its zero-based number, its directory, the groups, the kind of state, and the three ports. */
    public static void main(String[] arguments) throws IOException {
        int number = Integer.parseInt(arguments[0]);
        Path directory = Path.of(arguments[1]);
        int groups = Integer.parseInt(arguments[2]);
        List<String> ports = List.of(arguments).subList(4, arguments.length);
        Map<String, String> addresses = new TreeMap<>();
        Map<Long, String> members = new TreeMap<>();
        for (int i = 0; i < ports.size(); i++) {
            addresses.put(Cluster.hostId(i), "127.0.0.1:" + ports.get(i));
            members.put(i + 1L, Cluster.hostId(i));
        }
        Wiring wiring = Wiring.real();
        NodeHost host = NodeHost.open(NodeHostConfig.builder(
                        Cluster.DEPLOYMENT,
                        Cluster.hostId(number),
                        directory.resolve("log"),
                        wiring.logDb(),
                        wiring.transport())
                .listenAddress("127.0.0.1:" + ports.get(number))
                .build());
        host.setAddresses(addresses);
        StateMachineFactory.Maker<RowMachine> rows = (group, replica) -> new RowMachine(new CountingMachine());
        StateMachineFactory factory = switch (arguments[3]) {
            case "rocksdb" ->
                RowMachine.stores(directory.resolve("state"), groups).factory(rows);
            case "shared" -> RowMachine.sharedStore(directory.resolve("state")).factory(rows);
            default -> StateMachineFactory.concurrent((group, replica) -> new CountingMachine());
        };
        if (host.groups().recorded().isEmpty()) {
            for (int group = 0; group < groups; group++) {
                host.startReplica(GroupConfig.founding(Cluster.groupId(group), number + 1L, members), factory);
            }
        } else if (!host.groups().startAllAsync(group -> factory).join().isEmpty()) {
            throw new IllegalStateException("not every replica has started: " + host.status());
        }
        new BusyHost(host, number, groups).serve();
        Runtime.getRuntime().halt(0); // the data is deleted next, so closing thousands of databases would be wasted
    }

    private void serve() throws IOException {
        BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String request = requests.readLine(); request != null; request = requests.readLine()) {
            if (request.equals(FILL)) {
                fill();
            }
            boolean loads = request.equals(LOAD) || request.equals(MEASURE);
            int misplaced = 0;
            for (int group = 0; group < writing.length(); group++) {
                boolean leads = leads(group);
                if (!leads && group % Target.REPLICAS == number) {
                    misplaced++;
                    if (request.equals(SPREAD)) {
                        var unused = host.transferLeadership(Cluster.groupId(group), number + 1L, TIMEOUT);
                    }
                }
                if (leads && loads && writing.compareAndSet(group, 0, 1)) {
                    write(group);
                }
            }
            Histogram period = request.equals(MEASURE) ? latencies.take() : Latencies.emptyHistogram();
            System.out.println(new Gson()
                    .toJson(new Report(
                            host.health().ready(),
                            misplaced,
                            writes.sum(),
                            failures.get(),
                            period.getValueAtPercentile(50),
                            period.getValueAtPercentile(99),
                            Meter.residentKb(),
                            request.equals(MEASURE) ? descriptors() : 0)));
        }
    }

    private void fill() {
        byte[] command = RowMachine.fill(FILLED_ROWS, PAYLOAD.length);
        Deque<CompletableFuture<?>> calls = new ArrayDeque<>();
        for (int group = number; group < writing.length(); group += Target.REPLICAS) {
            calls.add(host.propose(Cluster.groupId(group), command, TIMEOUT.multipliedBy(6)));
            if (calls.size() > CONCURRENT_FILLS) {
                calls.remove().join();
            }
        }
        calls.forEach(CompletableFuture::join);
    }

    private static int descriptors() {
        return Objects.requireNonNull(new File("/proc/self/fd").list()).length;
    }

    private boolean leads(int group) {
        return host.leader(Cluster.groupId(group)).replicaId() == number + 1;
    }

    private void write(int group) {
        long startNs = System.nanoTime();
        var unused = host.propose(Cluster.groupId(group), PAYLOAD, TIMEOUT).whenComplete((result, failure) -> {
            if (failure == null) {
                writes.increment();
                latencies.record(System.nanoTime() - startNs);
            } else {
                if (failures.getAndIncrement() % FAILURES_PER_LINE == 0) {
                    System.err.println(Cluster.hostId(number) + ": " + failure);
                }
            }
            if (failure == null && leads(group)) {
                write(group);
            } else {
                writing.set(group, 0);
            }
        });
    }
}
