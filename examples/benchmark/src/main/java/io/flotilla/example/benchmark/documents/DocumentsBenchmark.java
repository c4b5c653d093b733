package io.flotilla.example.benchmark.documents;

import io.flotilla.example.infrastructure.HostProcess;
import io.flotilla.example.infrastructure.Hosts;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.agrona.IoUtil;

/** Runs the workloads of the manual, each on new host processes with a heap of 256 MB. */
public final class DocumentsBenchmark {
    private static final List<String> WORKLOADS =
            List.of("join", "files", "puts", "groups", "backup", "shards", "resize", "space", "limit", "names");
    private static final List<String> THREE = List.of("h1", "h2", "h3");
    private static final long KEYS = 5_000_000;
    private static final long KEYS_PER_CALL = 250_000;
    private static final int GROUPS = 100;
    private static final int OUTSTANDING = 1024;
    private static final int WARM_UP_SECONDS = 10;
    private static final int SECONDS = 20;

    private DocumentsBenchmark() {}

    /** The arguments are an empty directory, and the workloads; none for all. */
    public static void main(String[] args) throws Exception {
        List<String> chosen = args.length == 1 ? WORKLOADS : List.of(args).subList(1, args.length);
        if (!WORKLOADS.containsAll(chosen)) {
            System.err.println("the workloads are " + WORKLOADS + ", not " + chosen);
            System.exit(2);
        }
        for (String workload : chosen) {
            Path directory = Path.of(args[0], workload);
            try (var hosts = new Hosts(BenchmarkServer.class, directory)) {
                String figures = switch (workload) {
                    case "join" -> new JoinRun(hosts, directory).ofRocksDb();
                    case "files" -> new JoinRun(hosts, directory).ofSmallFiles();
                    case "backup" -> BackupRun.measure(directory);
                    case "shards" -> new ShardsRun().atRest(directory);
                    case "resize" -> new ShardsRun().resize(directory);
                    case "space" -> MaintenanceRun.space(directory);
                    case "limit" -> MaintenanceRun.limit(directory);
                    case "names" -> NamesRun.measure(directory);
                    case "puts" -> puts(hosts, 1);
                    default -> puts(hosts, GROUPS);
                };
                System.out.println("{\"bench\":\"" + workload + "\"," + figures + "}");
            }
            THREE.forEach(id -> IoUtil.delete(directory.resolve(id).toFile(), true));
        }
    }

    /** Random puts on three replicas. The groups have 5 million keys in all. */
    private static String puts(Hosts hosts, int groups) throws Exception {
        hosts.start(THREE);
        HostProcess first = hosts.get("h1");
        long keys = KEYS / groups;
        for (int group = 1; group <= groups; group++) {
            int id = group;
            Hosts.retry(() -> first.call("create", id, String.join(" ", THREE)));
            for (long key = 0; key < keys; key += KEYS_PER_CALL) {
                long from = key;
                Hosts.retry(
                        () -> first.call("fill", id, from, Math.min(KEYS_PER_CALL, keys - from), Filled.VALUE_BYTES));
            }
        }
        first.call("load", groups, keys, OUTSTANDING, WARM_UP_SECONDS);
        long cpuBeforeNs = cpuNs(hosts);
        String[] counts = first.call("load", groups, keys, OUTSTANDING, SECONDS).split(" ", -1);
        Usage usage = new Usage(Long.parseLong(first.call("pid")));
        return String.format(
                Locale.ROOT,
                "\"groups\":%d,\"puts_per_s\":%d,\"cpu_us_per_put\":%.1f,\"failed\":%s,\"rocksdb_mb\":%d,\"resident_mb\":%d,\"threads\":%d,\"descriptors\":%d",
                groups,
                Long.parseLong(counts[0]) / SECONDS,
                (cpuNs(hosts) - cpuBeforeNs) / 1e3 / Long.parseLong(counts[0]),
                counts[1],
                Long.parseLong(first.call("memory")) / 1_000_000,
                usage.residentBytes() / 1_000_000,
                usage.threads(),
                usage.descriptors());
    }

    /** The CPU time that all hosts have used. */
    private static long cpuNs(Hosts hosts) {
        return THREE.stream()
                .flatMap(id -> ProcessHandle.of(Long.parseLong(hosts.get(id).call("pid"))).stream())
                .mapToLong(process ->
                        process.info().totalCpuDuration().orElseThrow().toNanos())
                .sum();
    }
}
