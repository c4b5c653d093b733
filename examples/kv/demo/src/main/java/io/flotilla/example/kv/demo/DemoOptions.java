package io.flotilla.example.kv.demo;

import io.flotilla.example.infrastructure.Flags;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The options of {@link Demo}. */
@Command(name = "examples/demo.sh", sortOptions = false, showDefaultValues = true, footer = """

        FILE is split at line feeds only; a line may be empty or hold any bytes, including a trailing carriage \
        return. The last line needs no line feed. The key is the SHA-256 of these bytes in lower-case hexadecimal \
        digits, the value is the line. Equal lines are one record.

        Exit code: 0 if every write was acknowledged and found on each node, 1 if anything is wrong, 2 for invalid \
        arguments or input.""")
final class DemoOptions {
    @Option(names = "--records", paramLabel = "N", description = "Records of about 2 KB to generate.")
    int records = 20_000;

    @Option(names = "--groups", paramLabel = "N", description = "Number of Raft groups.")
    int groups = 32;

    @Option(names = "--input", paramLabel = "FILE", description = "Your own data, a record per line.")
    @Nullable
    Path input;

    @Option(names = "--clients", paramLabel = "N", description = "Concurrent client connections.")
    int clients = 64;

    @Option(names = "--keep", description = "Leave the three nodes running, and print their addresses.")
    boolean keep;

    @Option(names = "--thrift", description = "Serve Thrift as well as HTTP.")
    boolean thrift;

    /** Deletes one acknowledged key, to test that the demo detects the loss. */
    @Option(names = "--sabotage", hidden = true)
    boolean sabotage;

    /** The parent of this run's directory. */
    @Option(names = "--directory", hidden = true)
    Path directory = Path.of("examples", "target", "demo");

    /** @throws IllegalArgumentException with a message for the user */
    static DemoOptions parse(List<String> arguments) {
        DemoOptions options = Flags.parseWithUsage(new DemoOptions(), arguments);
        Flags.requireWithin("--records", options.records, 1, 100_000_000);
        Flags.requireWithin("--groups", options.groups, 1, 10_000);
        Flags.requireWithin("--clients", options.clients, 1, 900);
        return options;
    }
}
