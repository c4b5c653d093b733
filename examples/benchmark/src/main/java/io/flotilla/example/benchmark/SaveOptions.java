package io.flotilla.example.benchmark;

import static io.flotilla.example.infrastructure.Flags.require;
import static io.flotilla.example.infrastructure.Flags.requireWithin;

import io.flotilla.example.infrastructure.Flags;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The options of {@link SaveBench}. Every combination of the comma-separated lists is measured. */
@Command(name = "benchmark.sh save", sortOptions = false, showDefaultValues = true)
final class SaveOptions {
    @Option(
            names = "--layouts",
            description = "keyed: one LMDB value per entry; batch: one per batch (the best case for LMDB);"
                    + " journal: the real log store. They alternate every 250 ms.")
    private String layouts = "keyed,batch,journal";

    @Option(names = "--groups", description = "Active groups.")
    private String groups = "1,48,1000";

    @Option(names = "--payload", description = "Bytes of an entry.")
    private String payloads = "16,1024";

    @Option(names = "--batch", description = "Entries of a batch, all groups together.")
    private String entries = "16,128,1024";

    @Option(names = "--keep", description = "Batches that stay in the store; 0 keeps everything.")
    int kept = 200;

    @Option(names = "--warmup", description = "Seconds of warm-up per case.")
    int warmupSeconds = 1;

    @Option(names = "--seconds", description = "Seconds of measurement per case.")
    int seconds = 2;

    @Option(names = "--dir", description = Flags.DIRECTORY)
    Path directory = Path.of("examples/target/save").toAbsolutePath();

    /** @throws IllegalArgumentException with a message for the user */
    static SaveOptions parse(List<String> arguments) {
        SaveOptions options = Flags.parse(new SaveOptions(), arguments);
        options.validate();
        return options;
    }

    private void validate() {
        require(
                List.of("keyed", "batch", "journal").containsAll(layouts()),
                "--layouts accepts keyed, batch and journal, not " + layouts);
        groups().forEach(count -> requireWithin("--groups", count, 1, 1_000_000));
        payloads().forEach(bytes -> requireWithin("--payload", bytes, 0, 1 << 20));
        entries().forEach(count -> requireWithin("--batch", count, 1, 1 << 20));
        requireWithin("--keep", kept, 0, 1 << 20);
        requireWithin("--warmup", warmupSeconds, 0, 3600);
        requireWithin("--seconds", seconds, 1, 3600);
    }

    List<String> layouts() {
        return List.of(layouts.split(",", -1));
    }

    List<Integer> groups() {
        return numbers("--groups", groups);
    }

    List<Integer> payloads() {
        return numbers("--payload", payloads);
    }

    List<Integer> entries() {
        return numbers("--batch", entries);
    }

    private static List<Integer> numbers(String name, String text) {
        require(text.matches("[0-9]{1,9}(,[0-9]{1,9})*"), name + " must list numbers, not \"" + text + "\"");
        return Stream.of(text.split(",")).map(Integer::valueOf).toList();
    }
}
