package io.flotilla.example.benchmark;

import com.google.gson.Gson;
import io.flotilla.example.benchmark.OperationsHost.Failures;
import io.flotilla.example.benchmark.OperationsHost.Report;
import io.flotilla.example.infrastructure.ChildJvm;
import io.flotilla.example.infrastructure.CpuTimes;
import io.flotilla.example.infrastructure.Directories;
import io.flotilla.example.infrastructure.Ports;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The {@link OperationsHost} processes h1 to h5. Their logs stay in the directory. Not thread safe. */
final class OperationsCluster implements AutoCloseable {
    static final String HEAP = "512m";

    private static final int HOSTS = 5;

    private final Path directory;
    private final int groups;
    private final OperationsHost.Setup setup;
    private final List<Integer> ports;
    private final SortedMap<Integer, Process> running = new TreeMap<>();
    /** The CPU time of the processes that have ended. */
    private long endedNanos;

    OperationsCluster(Path directory, int groups, OperationsHost.Setup setup) throws IOException {
        this.setup = setup;
        this.directory = directory;
        this.groups = groups;
        this.ports = Ports.free(HOSTS);
        Directories.makeEmpty(directory);
    }

    /** RocksDB's directory of that host's shared store, until a repair. */
    Path stateDirectory(int host) {
        return directory.resolve("data/h" + host + "/state/all-groups/initial/state");
    }

    /** The size of that host's shared store. */
    long stateBytes(int host) {
        File[] files = stateDirectory(host).toFile().listFiles();
        return Stream.of(Objects.requireNonNull(files)).mapToLong(File::length).sum();
    }

    String address(int host) {
        return "127.0.0.1:" + ports.get(host - 1);
    }

    /** Returns once the host has opened its replicas. */
    void start(int host) {
        ChildJvm jvm = ChildJvm.of(OperationsHost.class, MeasuredJvm.withHeap(HEAP))
                .with(host, directory.resolve("data/h" + host), groups, setup)
                .with(ports.toArray())
                .logErrorsTo(directory.resolve("h" + host + ".log"));
        jvm.builder().environment().putIfAbsent("LOG", "info");
        try {
            running.put(host, jvm.start());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        ask(host, "join");
    }

    /** Closes a host. The CPU time of the close is not counted, so drain it first. */
    void stop(int host) {
        Process process = Objects.requireNonNull(running.remove(host));
        endedNanos += cpuNanos(process);
        try {
            process.getOutputStream().close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        process.onExit().join();
    }

    /** Runs an operation for all groups, and waits for the results. */
    Failures loop(int host, String operation) {
        ask(host, operation);
        return ask(host, "join").failures();
    }

    /** By host. */
    SortedMap<Integer, Report> figures() {
        SortedMap<Integer, Report> all = new TreeMap<>();
        running.keySet().forEach(host -> all.put(host, ask(host, "figures")));
        return all;
    }

    Report ask(int host, String request) {
        Process process = Objects.requireNonNull(running.get(host));
        try {
            process.getOutputStream().write((request + "\n").getBytes(StandardCharsets.UTF_8));
            process.getOutputStream().flush();
            String answer = process.inputReader(StandardCharsets.UTF_8).readLine();
            while (answer != null && !answer.startsWith("{")) {
                System.err.println(answer); // a JVM prints its warnings to the standard output
                answer = process.inputReader(StandardCharsets.UTF_8).readLine();
            }
            if (answer == null) {
                throw new IOException("host h" + host + " has ended; see its log in " + directory);
            }
            return new Gson().fromJson(answer, Report.class);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The CPU time of all hosts so far, without their compilers. */
    long cpuNanos() {
        return endedNanos
                + running.values().stream()
                        .mapToLong(OperationsCluster::cpuNanos)
                        .sum();
    }

    private static long cpuNanos(Process process) {
        CpuTimes times = CpuTimes.of(List.of(process.pid()));
        return times.totalNanos() - times.compilerNanos();
    }

    /** The lines that all hosts have logged so far. */
    long logLines() {
        long count = 0;
        for (int host = 1; host <= HOSTS; host++) {
            Path log = directory.resolve("h" + host + ".log");
            try (Stream<String> lines = Files.exists(log) ? Files.lines(log) : Stream.empty()) {
                count += lines.count();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return count;
    }

    @Override
    public void close() {
        running.values().forEach(ChildJvm::kill);
        Directories.remove(directory.resolve("data"));
    }
}
