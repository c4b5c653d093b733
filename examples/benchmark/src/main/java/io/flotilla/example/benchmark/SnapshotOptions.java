package io.flotilla.example.benchmark;

import java.nio.file.Path;
import java.util.List;

/**
 * The settings of a run of {@link SnapshotBench}.
 *
 * @param stateMb MiB of state that a new member is sent
 * @param others groups that are written to meanwhile
 * @param groups small groups that snapshot repeatedly; as many others never do
 * @param snapshotAfter snapshot interval in commands; each replica uses 50 to 100 % of it
 * @param payloadBytes of every command
 * @param window requests outstanding per group
 * @param warmupSeconds of load on each kind of group before anything is measured
 * @param seconds of each measurement
 * @param turns number of alternating measurements with and without snapshots
 * @param directory where the hosts keep their stores; removed before and after the run
 */
record SnapshotOptions(
        int stateMb,
        int others,
        int groups,
        int snapshotAfter,
        int payloadBytes,
        int window,
        int warmupSeconds,
        int seconds,
        int turns,
        Path directory) {
    static final String USAGE = """
            usage: benchmark.sh snapshots [--name=value ...]
              --state=1024           MiB of state that a new member is sent
              --others=48            groups that are written to meanwhile
              --groups=1000          small groups that snapshot repeatedly; as many others never do
              --snapshot-after=100   snapshot interval in commands; each replica uses 50 to 100 % of it
              --payload=16           bytes of a command
              --window=1             requests outstanding per group
              --warmup=20            seconds of load on each kind of group before anything is measured
              --seconds=10           seconds of each measurement
              --turns=3              number of alternating measurements with and without snapshots
              --dir=DIR              data directory on the disk to measure; deleted before and after the run
            """;

    /** @throws IllegalArgumentException in words for the user */
    static SnapshotOptions parse(List<String> arguments) {
        Flags flags = new Flags(arguments);
        SnapshotOptions options = new SnapshotOptions(
                flags.number("state", 1024, 1, 1 << 20),
                flags.number("others", 48, 1, 1_000_000),
                flags.number("groups", 1000, 1, 1_000_000),
                flags.number("snapshot-after", 100, 1, Integer.MAX_VALUE),
                flags.number("payload", 16, 0, 1 << 20),
                flags.number("window", 1, 1, 1 << 20),
                flags.number("warmup", 20, 0, 3600),
                flags.number("seconds", 10, 1, 3600),
                flags.number("turns", 3, 1, 1000),
                Path.of(flags.text("dir", "examples/target/snapshots")).toAbsolutePath());
        flags.requireAllUsed();
        return options;
    }
}
