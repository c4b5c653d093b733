package io.flotilla.example.benchmark;

import static io.flotilla.example.infrastructure.Flags.requireWithin;

import io.flotilla.example.infrastructure.Flags;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The options of {@link SnapshotBench}. */
@Command(name = "benchmark.sh snapshots", sortOptions = false, showDefaultValues = true)
final class SnapshotOptions {
    @Option(names = "--state", description = "MiB of state that a new member is sent.")
    int stateMb = 1024;

    @Option(names = "--others", description = "Groups that are written to meanwhile.")
    int others = 48;

    @Option(names = "--groups", description = "Small groups that snapshot repeatedly; as many others never do.")
    int groups = 1000;

    @Option(
            names = "--snapshot-after",
            description = "Snapshot interval in commands; a replica uses 50 to 100 %% of it.")
    int snapshotAfter = 100;

    @Option(names = "--payload", description = "Bytes of a command.")
    int payloadBytes = 16;

    @Option(names = "--window", description = "Requests outstanding per group.")
    int window = 1;

    @Option(names = "--warmup", description = "Seconds of load on each kind of group before the measurement.")
    int warmupSeconds = 20;

    @Option(names = "--seconds", description = "Seconds of each measurement.")
    int seconds = 10;

    @Option(names = "--turns", description = "Alternating measurements with and without snapshots.")
    int turns = 3;

    @Option(names = "--dir", description = Flags.DIRECTORY)
    Path directory = Path.of("examples/target/snapshots").toAbsolutePath();

    /** @throws IllegalArgumentException with a message for the user */
    static SnapshotOptions parse(List<String> arguments) {
        SnapshotOptions options = Flags.parse(new SnapshotOptions(), arguments);
        options.validate();
        return options;
    }

    private void validate() {
        requireWithin("--state", stateMb, 1, 1 << 20);
        requireWithin("--others", others, 1, 1_000_000);
        requireWithin("--groups", groups, 1, 1_000_000);
        requireWithin("--snapshot-after", snapshotAfter, 1, Integer.MAX_VALUE);
        requireWithin("--payload", payloadBytes, 0, 1 << 20);
        requireWithin("--window", window, 1, 1 << 20);
        requireWithin("--warmup", warmupSeconds, 0, 3600);
        requireWithin("--seconds", seconds, 1, 3600);
        requireWithin("--turns", turns, 1, 1000);
    }
}
