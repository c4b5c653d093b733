package io.flotilla.example.benchmark;

import com.google.gson.Gson;
import io.flotilla.example.benchmark.BusyHost.Report;
import io.flotilla.example.infrastructure.ChildJvm;
import io.flotilla.example.infrastructure.CpuTimes;
import io.flotilla.example.infrastructure.Directories;
import io.flotilla.example.infrastructure.Flags;
import io.flotilla.example.infrastructure.Ports;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Keeps thousands of groups busy on three {@link BusyHost} processes. Then kills one, and measures how long it takes to
 * catch up under that load. Prints one JSON line.
 */
@Command(name = "benchmark.sh busy", sortOptions = false, showDefaultValues = true)
public final class BusyBench {
    private static final int MAX_WAIT_SECONDS = 600;
    private static final long POLL_MS = 50;
    private static final long DOWN_MS = 5_000;

    @Option(names = "--groups", description = "Groups, each with three replicas and one outstanding write.")
    private int groups = 2_000;

    @Option(names = "--machine", description = "Where the state is: rocksdb, shared (one database) or memory.")
    private String machine = "rocksdb";

    @Option(
            names = "--starts",
            description =
                    "No load: time the first start, add 100 rows to each group, and time the restart of all hosts and of one.")
    private boolean starts;

    @Option(
            names = "--kill-all",
            description = "After the load, kill all hosts instead of one, and time their restart.")
    private boolean killsAll;

    @Option(names = "--warmup", description = "Seconds of load before the measurement.")
    private int warmupSeconds = 60;

    @Option(names = "--seconds", description = "Seconds of measurement.")
    private int seconds = 600;

    @Option(names = "--dir", description = Flags.DIRECTORY)
    private Path directory = Path.of("examples/target/benchmark").toAbsolutePath();

    private final List<Process> hosts = new ArrayList<>();
    private List<Integer> ports = List.of();
    private long peakResidentKb;
    private int polls;

    private BusyBench() {}

    private BusyBench validated() {
        Flags.requireWithin("--groups", groups, 1, 100_000);
        Flags.requireWithin("--warmup", warmupSeconds, 0, 3600);
        Flags.requireWithin("--seconds", seconds, 1, 3600);
        Flags.require(
                List.of("rocksdb", "shared", "memory").contains(machine),
                "--machine must be rocksdb, shared or memory");
        return this;
    }

    /** Exits with 2 for bad arguments, and throws if a step fails. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        BusyBench bench = Flags.parseOrExit(
                BusyBench.class, all -> Flags.parse(new BusyBench(), all).validated(), arguments);
        JsonLine line = new JsonLine()
                .put("workload", "busy")
                .put("groups", bench.groups)
                .put("machine", bench.machine)
                .put("host_flags", String.join(" ", bench.hostFlags()));
        Directories.makeEmpty(bench.directory);
        try {
            bench.start(line);
            if (bench.starts) {
                bench.ask(bench.hosts, BusyHost.FILL);
                bench.measureRestartOfAll(line);
                bench.measureIdleRestart(line);
            } else if (bench.killsAll) {
                bench.measureLoad(line);
                bench.measureRestartOfAll(line);
            } else {
                bench.measureLoad(line);
                bench.measureRestart(line);
            }
        } finally {
            Benchmark.putEnvironment(line);
            System.out.println(line);
            bench.hosts.forEach(ChildJvm::kill);
            Directories.remove(bench.directory);
        }
    }

    private void start(JsonLine line) throws IOException, InterruptedException {
        long startNs = System.nanoTime();
        ports = Ports.nonEphemeral(Target.REPLICAS);
        for (int number = 0; number < Target.REPLICAS; number++) {
            hosts.add(launch(number));
        }
        awaitReady(startNs);
        while (!starts
                && !ask(hosts, BusyHost.SPREAD).stream()
                        .allMatch(report -> report.ready() && report.misplaced() == 0)) {
            pause(startNs, "the leaders are not spread");
            Thread.sleep(1_000); // each request starts transfers
        }
        line.put("start_s", secondsSince(startNs));
    }

    private void awaitReady(long startNs) throws IOException, InterruptedException {
        while (!ask(hosts, BusyHost.REPORT).stream().allMatch(Report::ready)) {
            pause(startNs, "the hosts are not ready");
        }
    }

    private void measureRestartOfAll(JsonLine line) throws IOException, InterruptedException {
        hosts.forEach(ChildJvm::kill);
        long startNs = System.nanoTime();
        for (int number = 0; number < hosts.size(); number++) {
            hosts.set(number, launch(number));
        }
        awaitReady(startNs);
        line.put("restart_s", secondsSince(startNs))
                .put(starts ? "peak_rss_mb" : "peak_rss_with_restart_mb", peakResidentKb / 1024);
    }

    /** The other hosts have elected new leaders before the host returns. */
    private void measureIdleRestart(JsonLine line) throws IOException, InterruptedException {
        ChildJvm.kill(hosts.get(0));
        Thread.sleep(DOWN_MS);
        long startNs = System.nanoTime();
        hosts.set(0, launch(0));
        awaitReady(startNs);
        line.put("restart_of_one_s", secondsSince(startNs));
    }

    private String[] hostFlags() {
        return MeasuredJvm.withHeap(groups > 50_000 ? "2g" : "512m");
    }

    private Process launch(int number) throws IOException {
        ChildJvm jvm = ChildJvm.of(BusyHost.class, hostFlags())
                .with(number, directory.resolve(Cluster.hostId(number)), groups, machine)
                .with(ports.toArray());
        jvm.builder().redirectError(ProcessBuilder.Redirect.INHERIT);
        return jvm.start();
    }

    private void measureLoad(JsonLine line) throws IOException, InterruptedException {
        load(warmupSeconds);
        List<Long> pids = hosts.stream().map(Process::pid).toList();
        List<Report> before = ask(hosts, BusyHost.MEASURE);
        CpuTimes cpuBefore = CpuTimes.of(pids);
        long startNs = System.nanoTime();
        load(seconds);
        List<Report> after = ask(hosts, BusyHost.MEASURE);
        double elapsed = secondsSince(startNs);
        CpuTimes cpu = CpuTimes.of(pids).since(cpuBefore);
        long writes = Math.max(1, sum(after, Report::writes) - sum(before, Report::writes));
        line.put("seconds", seconds)
                .put("ops_per_s", writes / elapsed)
                .put("errors", sum(after, Report::failures))
                .put("p50_us", max(after, Report::p50Us))
                .put("p99_us", max(after, Report::p99Us))
                .put("peak_rss_mb", peakResidentKb / 1024)
                .put("descriptors", max(after, Report::descriptors));
        line.put("cpu_ns_per_op", cpu.totalNanos() / writes).put("compiler_ns_per_op", cpu.compilerNanos() / writes);
    }

    private void load(int loadSeconds) throws IOException, InterruptedException {
        for (long startNs = System.nanoTime(); secondsSince(startNs) < loadSeconds; ) {
            List<Report> reports = ask(hosts, BusyHost.LOAD);
            if (++polls % 10 == 0) {
                System.err.printf(
                        "%.0f s: %s writes, %s failures, at most %s MB resident%n",
                        secondsSince(startNs),
                        sum(reports, Report::writes),
                        sum(reports, Report::failures),
                        peakResidentKb / 1024);
            }
            Thread.sleep(1_000);
        }
    }

    /** A host is ready once all its replicas have caught up. The others take over its groups' load meanwhile. */
    private void measureRestart(JsonLine line) throws IOException, InterruptedException {
        ChildJvm.kill(hosts.get(0));
        long startNs = System.nanoTime();
        hosts.set(0, launch(0));
        send(hosts.get(0), BusyHost.LOAD);
        while (!hosts.get(0).inputReader(StandardCharsets.UTF_8).ready()
                && hosts.get(0).isAlive()) {
            ask(hosts.subList(1, hosts.size()), BusyHost.LOAD);
            pause(startNs, "the replicas do not start");
        }
        receive(hosts.get(0));
        line.put("restart_opened_s", secondsSince(startNs));
        while (!ask(hosts, BusyHost.LOAD).get(0).ready()) {
            pause(startNs, "the host does not catch up");
        }
        line.put("restart_caught_up_s", secondsSince(startNs)).put("peak_rss_with_restart_mb", peakResidentKb / 1024);
    }

    private List<Report> ask(List<Process> some, String request) throws IOException {
        List<Report> reports = new ArrayList<>();
        for (Process host : some) {
            send(host, request);
        }
        for (Process host : some) {
            reports.add(receive(host));
        }
        return reports;
    }

    private static void send(Process host, String request) throws IOException {
        host.getOutputStream().write((request + "\n").getBytes(StandardCharsets.UTF_8));
        host.getOutputStream().flush();
    }

    private Report receive(Process host) throws IOException {
        String answer = host.inputReader(StandardCharsets.UTF_8).readLine();
        while (answer != null && !answer.startsWith("{")) {
            System.err.println(answer); // a JVM prints its warnings to the standard output
            answer = host.inputReader(StandardCharsets.UTF_8).readLine();
        }
        if (answer == null) {
            throw new IOException("a host has ended");
        }
        Report report = new Gson().fromJson(answer, Report.class);
        peakResidentKb = Math.max(peakResidentKb, report.residentKb());
        return report;
    }

    private static void pause(long startNs, String problem) throws InterruptedException {
        if (secondsSince(startNs) > MAX_WAIT_SECONDS) {
            throw new IllegalStateException(problem + " within " + MAX_WAIT_SECONDS + " s");
        }
        Thread.sleep(POLL_MS);
    }

    private static double secondsSince(long startNs) {
        return (System.nanoTime() - startNs) / (double) TimeUnit.SECONDS.toNanos(1);
    }

    private static long sum(List<Report> reports, ToLongFunction<Report> figure) {
        return reports.stream().mapToLong(figure).sum();
    }

    private static long max(List<Report> reports, ToLongFunction<Report> figure) {
        return reports.stream().mapToLong(figure).max().orElseThrow();
    }
}
