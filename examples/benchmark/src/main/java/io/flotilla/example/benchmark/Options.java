package io.flotilla.example.benchmark;

import io.flotilla.config.Limits;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings of one run.
 *
 * @param workload what is measured
 * @param groups number of groups, each with three replicas
 * @param payloadBytes of every proposal
 * @param window requests outstanding per group
 * @param rate requests per second of an open loop; 0 for a closed loop
 * @param zipf the open loop picks groups by Zipf's law instead of uniformly
 * @param warmupSeconds load before the measurement; over its first half the window is opened
 * @param seconds of measurement
 * @param stepWorkers per host
 * @param applyWorkers per host
 * @param applyWithStep run the counting machine, which never blocks, on the step worker's thread
 * @param eventLoop run step workers on the transport's event loop
 * @param onDisk the counting machine keeps its count on disk, so that logs are compacted behind it
 * @param sessions write through one client session per group
 * @param metrics publish every host's metrics through the Micrometer binder
 * @param lease read with a leader lease instead of ReadIndex
 * @param directory where the hosts keep their stores; removed before and after the run
 * @param recording where to write a flight recording of the measured interval; null for none
 */
record Options(
        Workload workload,
        int groups,
        int payloadBytes,
        int window,
        int rate,
        boolean zipf,
        int warmupSeconds,
        int seconds,
        int stepWorkers,
        int applyWorkers,
        boolean applyWithStep,
        boolean eventLoop,
        boolean onDisk,
        boolean sessions,
        boolean metrics,
        boolean lease,
        Path directory,
        @Nullable Path recording) {
    static final String USAGE = """
            usage: benchmark.sh write|read|idle [--name=value ...]
              --groups=48         groups, each with three replicas
              --payload=16        bytes of a proposal
              --window=256        requests outstanding per group
              --rate=0            requests per second of an open loop, in place of the window; 0 for a closed loop
              --distribution=uniform   how the open loop picks groups: uniform or zipf
              --warmup=20         seconds of load before the measurement (idle: without load)
              --seconds=10        seconds of measurement
              --step-workers=1    protocol threads per host
              --apply-workers=1   state machine threads per host
              --apply-with-step=true   run the state machine on the protocol thread
              --event-loop=true   run the protocol on the transport's event loop
              --machine=disk      disk: on-disk state machine with log compaction; memory: no compaction
              --sessions=false    write through one client session per group
              --metrics=false     record metrics with the Micrometer binder and scrape them every second
              --lease=false       read with a 500 ms leader lease
              --dir=DIR           data directory on the disk to measure; deleted before and after the run
              --jfr=FILE          flight recording of the measured interval
            """;

    /**
     * Reads the command line: the workload, then {@code --name=value}.
     *
     * @throws IllegalArgumentException in words for the user
     */
    static Options parse(List<String> arguments) {
        if (arguments.isEmpty() || arguments.get(0).startsWith("--")) {
            throw new IllegalArgumentException("missing workload; specify write, read or idle");
        }
        Workload workload = Workload.ofLabel(arguments.get(0));
        Flags flags = new Flags(arguments.subList(1, arguments.size()));
        String recording = flags.text("jfr", "");
        Options options = new Options(
                workload,
                flags.number("groups", 48, 1, 1_000_000),
                flags.number("payload", 16, 0, 1 << 20),
                flags.number("window", 256, 1, 1 << 20),
                flags.number("rate", 0, 0, 100_000_000),
                !flags.choice("distribution", "uniform", "zipf"),
                flags.number("warmup", 20, 0, 3600),
                flags.number("seconds", 10, 1, 3600),
                flags.number("step-workers", 1, 1, 64),
                flags.number("apply-workers", 1, 1, 256),
                flags.truth("apply-with-step", true),
                flags.truth("event-loop", true),
                flags.choice("machine", "disk", "memory"),
                flags.truth("sessions", false),
                flags.truth("metrics", false),
                flags.truth("lease", false),
                Path.of(flags.text("dir", "examples/target/benchmark")).toAbsolutePath(),
                recording.isEmpty() ? null : Path.of(recording).toAbsolutePath());
        flags.requireAllUsed();
        if (options.sessions && workload != Workload.WRITE) {
            throw new IllegalArgumentException("--sessions=true needs the write workload, not " + workload.label());
        }
        if (options.sessions && options.window > Limits.SESSION_WINDOW) {
            throw new IllegalArgumentException(
                    "--sessions=true needs a --window of at most " + Limits.SESSION_WINDOW + ", not " + options.window);
        }
        if (options.rate > 0 && workload == Workload.IDLE) {
            throw new IllegalArgumentException("--rate needs the write or read workload, not idle");
        }
        if (options.zipf && options.rate == 0) {
            throw new IllegalArgumentException("--distribution=zipf needs an open loop; set --rate");
        }
        if (options.lease && workload != Workload.READ) {
            throw new IllegalArgumentException("--lease=true needs the read workload, not " + workload.label());
        }
        return options;
    }
}
