package io.flotilla.example.benchmark;

import static io.flotilla.example.infrastructure.Flags.require;
import static io.flotilla.example.infrastructure.Flags.requireWithin;
import static picocli.CommandLine.Help.Visibility.ALWAYS;

import io.flotilla.config.Limits;
import io.flotilla.example.infrastructure.Flags;
import io.flotilla.example.infrastructure.Infrastructure;
import io.flotilla.model.Compression;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of {@link Benchmark}. */
@Command(name = "benchmark.sh write|read|idle", sortOptions = false, showDefaultValues = true)
final class Options {
    /** Where writes are proposed. */
    enum Caller {
        LEADER,
        HOST,
        CLIENT
    }

    Workload workload = Workload.WRITE;

    @Option(names = "--groups", description = "Groups, each with three replicas.")
    int groups = 48;

    @Option(names = "--payload", description = "Bytes of a proposal.")
    int payloadBytes = 16;

    @Option(names = "--content", description = "Content of a proposal: ZEROS, JSON or RANDOM.")
    Content content = Content.ZEROS;

    @Option(names = "--compression", description = "Compression of all groups: NONE or LZ4.")
    Compression compression = Compression.NONE;

    @Option(names = "--window", description = "Requests outstanding per group.")
    int window = 256;

    @Option(names = "--caller", description = "Who writes: LEADER, a HOST without replicas, or a CLIENT.")
    Caller caller = Caller.LEADER;

    @Option(names = "--rate", description = "Requests per second of an open loop; 0 for a closed loop.")
    int rate = 0;

    @Option(
            names = "--reads",
            description = "Percent of an open loop's requests that are reads on any host. Arrivals are then random.")
    int readPercent = 0;

    @Option(names = "--warmup", description = "Seconds of load before the measurement (idle: without load).")
    int warmupSeconds = 20;

    @Option(names = "--seconds", description = "Seconds of measurement.")
    int seconds = 10;

    @Option(names = "--step-workers", description = "Protocol threads per host.")
    int stepWorkers = 1;

    @Option(names = "--apply-workers", description = "State machine threads per host.")
    int applyWorkers = 1;

    @Option(names = "--distribution", description = "How the open loop picks groups: uniform or zipf.")
    private String distribution = "uniform";

    @Option(
            names = "--machine",
            description = "disk: on-disk state machine; rocksdb: a row for each write; memory: no log compaction.")
    String machine = "disk";

    @Option(
            names = "--apply-with-step",
            arity = "1",
            paramLabel = "BOOL",
            showDefaultValue = ALWAYS,
            description = "Run the state machine on the protocol thread.")
    boolean applyWithStep = true;

    @Option(
            names = "--event-loop",
            arity = "1",
            paramLabel = "BOOL",
            showDefaultValue = ALWAYS,
            description = "Run the protocol on the transport's event loop.")
    boolean eventLoop = true;

    @Option(
            names = "--metrics",
            arity = "1",
            paramLabel = "BOOL",
            showDefaultValue = ALWAYS,
            description = "Record Micrometer metrics and scrape them every second.")
    boolean metrics;

    @Option(
            names = "--tls",
            arity = "0..1",
            paramLabel = "BOOL",
            showDefaultValue = ALWAYS,
            description = "Connect the hosts with mutual TLS.")
    boolean tls;

    @Option(
            names = "--lease",
            arity = "1",
            paramLabel = "BOOL",
            showDefaultValue = ALWAYS,
            description = "Read with a 500 ms leader lease.")
    boolean lease;

    @Mixin
    Infrastructure infrastructure = new Infrastructure();

    @Option(names = "--dir", description = Flags.DIRECTORY)
    Path directory = Path.of("examples/target/benchmark").toAbsolutePath();

    @Option(names = "--jfr", description = "File for a flight recording of the measured interval.")
    private String recording = "";

    /**
     * Parses the workload, then the options.
     *
     * @throws IllegalArgumentException with a message for the user
     */
    static Options parse(List<String> arguments) {
        require(
                !arguments.isEmpty() && !arguments.get(0).startsWith("--"),
                "missing workload; specify write, read or idle");
        Options options = new Options();
        options.workload = Workload.ofLabel(arguments.get(0));
        Flags.parse(options, arguments.subList(1, arguments.size())).validate();
        return options;
    }

    private void validate() {
        infrastructure.validate();
        requireWithin("--groups", groups, 1, 1_000_000);
        requireWithin("--payload", payloadBytes, 0, Limits.MAX_LARGE_MESSAGE_BYTES);
        requireWithin("--window", window, 1, 1 << 20);
        requireWithin("--rate", rate, 0, 100_000_000);
        requireWithin("--warmup", warmupSeconds, 0, 3600);
        requireWithin("--seconds", seconds, 1, 3600);
        requireWithin("--step-workers", stepWorkers, 1, 64);
        requireWithin("--apply-workers", applyWorkers, 1, 256);
        require(zipf() || distribution.equals("uniform"), "--distribution must be uniform or zipf");
        require(List.of("disk", "rocksdb", "memory").contains(machine), "--machine must be disk, rocksdb or memory");
        require(rate == 0 || workload != Workload.IDLE, "--rate needs the write or read workload, not idle");
        require(content == Content.ZEROS || rate == 0, "--content needs a closed loop; omit --rate");
        require(
                caller == Caller.LEADER || (workload == Workload.WRITE && rate == 0 && !tls),
                "--caller needs the write workload, a closed loop and no TLS");
        require(!zipf() || rate > 0, "--distribution=zipf needs an open loop; set --rate");
        requireWithin("--reads", readPercent, 0, 99);
        require(
                readPercent == 0 || (rate > 0 && workload == Workload.WRITE),
                "--reads needs the write workload and an open loop; set --rate");
        require(!lease || workload == Workload.READ, "--lease=true needs the read workload, not " + workload.label());
    }

    boolean zipf() {
        return distribution.equals("zipf");
    }

    @Nullable
    Path recording() {
        return recording.isEmpty() ? null : Path.of(recording).toAbsolutePath();
    }
}
