package io.flotilla.example.benchmark;

import static io.flotilla.example.infrastructure.Flags.requireWithin;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.flotilla.ClusterClient;
import io.flotilla.example.infrastructure.Directories;
import io.flotilla.example.infrastructure.Flags;
import io.flotilla.example.infrastructure.Ports;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Runs three host processes under a light load, and takes away the one with the most leaders. Measures the time from
 * the signal until a write to every group, sent right after it, has succeeded. Prints one JSON line.
 */
@Command(name = "benchmark.sh failover", sortOptions = false, showDefaultValues = true)
public final class FailoverBench {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int WRITES_PER_GROUP_AND_SECOND = 10;
    private static final int MAX_WRITES_PER_SECOND = 1_000;
    private static final int PAUSES = 10;

    enum Fault {
        KILL,
        SILENCE,
        PAUSE
    }

    @Option(names = "--groups", description = "Groups, each with three replicas.")
    int groups = 10;

    @Option(names = "--fault", description = "KILL, SILENCE (SIGSTOP), or PAUSE: ten stops of 0.9 s.")
    Fault fault = Fault.KILL;

    @Option(names = "--warmup", description = "Seconds of load before the fault.")
    int warmupSeconds = 20;

    @Option(names = "--dir", description = Flags.DIRECTORY)
    Path directory = Path.of("examples/target/benchmark").toAbsolutePath();

    @Parameters(paramLabel = "HOST", description = "The command that runs a host of another library.")
    List<String> peerCommand = new ArrayList<>();

    private final List<HostProcess> hosts = new ArrayList<>();
    private final AtomicLong errors = new AtomicLong();
    private final JsonLine line = new JsonLine();

    private FailoverBench() {}

    /** Exits with 1 if the run fails, and with 2 for invalid arguments. */
    public static void main(String[] arguments) {
        FailoverBench bench = Flags.parseOrExit(FailoverBench.class, FailoverBench::parse, arguments);
        boolean good = false;
        try {
            bench.run();
            good = true;
        } catch (IOException | InterruptedException | RuntimeException e) {
            e.printStackTrace();
            bench.line.put("failed", e.toString());
        } finally {
            bench.hosts.forEach(HostProcess::close);
            Directories.remove(bench.directory);
        }
        System.out.println(bench.line);
        Runtime.getRuntime().halt(good ? 0 : 1);
    }

    private static FailoverBench parse(List<String> arguments) {
        FailoverBench bench = Flags.parse(new FailoverBench(), arguments);
        requireWithin("--groups", bench.groups, 1, 100_000);
        requireWithin("--warmup", bench.warmupSeconds, 0, 3600);
        return bench;
    }

    private void run() throws IOException, InterruptedException {
        line.put("workload", "failover")
                .put("fault", fault.name())
                .put("groups", groups)
                .put("warmup_s", warmupSeconds);
        Benchmark.putEnvironment(line);
        Directories.makeEmpty(directory);
        List<String> ports = Ports.nonEphemeral(Target.REPLICAS).stream()
                .map(String::valueOf)
                .toList();
        for (int number = 0; number < Target.REPLICAS; number++) {
            List<String> command = new ArrayList<>(peerCommand.isEmpty() ? ownHostCommand() : peerCommand);
            command.addAll(List.of("" + number, directory.resolve("h" + number).toString(), "" + groups));
            command.addAll(ports);
            hosts.add(new HostProcess(command));
        }
        awaitLeaders();
        if (peerCommand.isEmpty()) {
            List<String> seeds = ports.stream().map(port -> "127.0.0.1:" + port).toList();
            ClusterClient client = ClusterClient.connect(
                    Cluster.DEPLOYMENT, seeds, Wiring.real().transport());
            measure(group -> client.propose(group, new byte[16], TIMEOUT), victim -> {});
        } else {
            PeerWriter writer = new PeerWriter(hosts, groups);
            measure(writer::write, writer::avoid);
        }
    }

    private static List<String> ownHostCommand() {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
        command.addAll(List.of("-Xms512m", "-Xmx512m", "-cp", System.getProperty("java.class.path")));
        command.add(FailoverHost.class.getName());
        return command;
    }

    private void awaitLeaders() throws InterruptedException {
        long deadlineNs = System.nanoTime() + TIMEOUT.toNanos();
        while (leaders(hosts).stream().mapToLong(count -> count).sum() < groups) {
            if (System.nanoTime() - deadlineNs > 0) {
                throw new IllegalStateException("not every group has a leader: the hosts lead " + leaders(hosts));
            }
            Thread.sleep(100);
        }
    }

    private void measure(IntFunction<CompletableFuture<?>> write, Consumer<HostProcess> onLost)
            throws IOException, InterruptedException {
        writeToAll(write);
        startLoad(write);
        // The random part keeps the fault from always falling on the same moment between two heartbeats.
        Thread.sleep(
                SECONDS.toMillis(warmupSeconds) + ThreadLocalRandom.current().nextInt(1_000));
        List<Long> before = leaders(hosts);
        List<HostProcess> others = new ArrayList<>(hosts);
        HostProcess victim = others.remove(before.indexOf(Collections.max(before)));
        long terms = answer(others.get(0), HostProcess.TERMS);
        line.put("victim_leaders", Collections.max(before));
        if (fault == Fault.PAUSE) {
            pause(victim);
        } else {
            onLost.accept(victim);
            long beganNs = System.nanoTime();
            CompletableFuture<Long> ended = fault == Fault.KILL ? victim.kill() : null;
            if (ended == null) {
                victim.stop();
            }
            writeToAll(write);
            line.put("failover_ms", NANOSECONDS.toMillis(System.nanoTime() - beganNs));
            // The kernel frees the memory of a process before it closes its sockets.
            line.put("exit_ms", ended == null ? null : NANOSECONDS.toMillis(ended.join() - beganNs));
        }
        Thread.sleep(1_000);
        line.put("leaders_before", before.toString())
                .put("survivor_leaders", leaders(others).toString());
        if (peerCommand.isEmpty()) {
            line.put("new_terms", answer(others.get(0), HostProcess.TERMS) - terms)
                    .put("errors", errors.get());
        }
    }

    private static void pause(HostProcess victim) throws IOException, InterruptedException {
        for (int i = 0; i < PAUSES; i++) {
            victim.pause();
            Thread.sleep(1_000 + ThreadLocalRandom.current().nextInt(300));
        }
    }

    private void startLoad(IntFunction<CompletableFuture<?>> write) {
        long periodNs = SECONDS.toNanos(1) / Math.min(MAX_WRITES_PER_SECOND, WRITES_PER_GROUP_AND_SECOND * groups);
        AtomicLong sent = new AtomicLong();
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        var unused = timer.scheduleAtFixedRate(
                () -> countFailure(write.apply((int) (sent.getAndIncrement() % groups) + 1)), 0, periodNs, NANOSECONDS);
    }

    private void writeToAll(IntFunction<CompletableFuture<?>> write) {
        CompletableFuture.allOf(IntStream.rangeClosed(1, groups).mapToObj(write).toArray(CompletableFuture<?>[]::new))
                .orTimeout(TIMEOUT.toSeconds(), SECONDS)
                .join();
    }

    private void countFailure(CompletableFuture<?> call) {
        var unused = call.whenComplete((result, failure) -> errors.addAndGet(failure == null ? 0 : 1));
    }

    private static List<Long> leaders(List<HostProcess> among) {
        return among.stream().map(host -> answer(host, HostProcess.LEADERS)).toList();
    }

    private static long answer(HostProcess host, long request) {
        return host.ask(request).orTimeout(TIMEOUT.toSeconds(), SECONDS).join();
    }
}
