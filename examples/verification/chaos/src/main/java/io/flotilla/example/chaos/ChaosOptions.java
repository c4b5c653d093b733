package io.flotilla.example.chaos;

import static io.flotilla.example.infrastructure.Flags.require;
import static io.flotilla.example.infrastructure.Flags.requireWithin;

import io.flotilla.example.chaos.operator.DuringOperation;
import io.flotilla.example.chaos.service.KillDuringOperation;
import io.flotilla.example.infrastructure.Flags;
import io.flotilla.example.infrastructure.Infrastructure;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of {@link Chaos}. */
@Command(name = "examples/chaos.sh", sortOptions = false, showDefaultValues = true)
final class ChaosOptions {
    @Option(names = "--seconds", paramLabel = "N", description = "Duration of fault injection.")
    int seconds = 120;

    @Option(names = "--seed", paramLabel = "N", description = "Seed for faults and requests.")
    long seed = 1;

    @Option(names = "--nodes", paramLabel = "N", description = "Cluster size: 3 (the default) or 5.")
    private @Nullable Integer nodes;

    @Option(names = "--replicas", paramLabel = "3", description = "Nodes per group; adds moves. Default: every node.")
    private @Nullable Integer replicas;

    @Option(
            names = "--workload",
            paramLabel = "NAME",
            description = "faults, coordination, operator, service or entities.")
    private String workload = "faults";

    @Option(names = "--coordination", description = "Adds transactions, TTLs, locks and watchers to the load on kv.")
    private boolean coordination;

    @Option(names = "--operations", paramLabel = "A,B", description = "The operator's tasks. Default: all.")
    private @Nullable String operations;

    @Mixin
    Infrastructure infrastructure = new Infrastructure();

    @Option(names = "--history", paramLabel = "FILE", description = "The client history. Default: kept on failure.")
    @Nullable
    Path history;

    /** Changes one response in the history, to test that the checker detects it. */
    @Option(names = "--sabotage", hidden = true)
    boolean sabotage;

    /** The parent of this run's directory. */
    @Option(names = "--directory", hidden = true)
    Path directory = Path.of("examples", "target", "chaos");

    /** @throws IllegalArgumentException with a message for the user */
    static ChaosOptions parse(List<String> arguments) {
        ChaosOptions options = Flags.parseWithUsage(new ChaosOptions(), arguments);
        options.validate();
        return options;
    }

    private void validate() {
        infrastructure.validate();
        requireWithin("--seconds", seconds, 1, 86_400);
        requireWithin("--seed", seed, 0, Long.MAX_VALUE);
        require(nodes() == 3 || nodes() == 5, "--nodes must be 3 or 5, not \"" + nodes + "\"");
        require(replicas == null || replicas == 3, "--replicas must be 3, not " + replicas);
        require(
                operator() || service() || onlyKillsAndPartitions() || workload.equals("faults"),
                "--workload must be faults, coordination, operator, service or entities, not \"" + workload + "\"");
        require(!operator() || nodes() == 5, "--workload=operator needs 5 nodes, not 3; omit --nodes");
        require(operator() || service() || operations == null, "--operations needs --workload=operator or service");
        require(
                !service() || !(coordination || infrastructure.slowsLinks() || infrastructure.flushMs > 0),
                "--workload=service does not support --coordination, --round-trip-ms, --bandwidth-mbit or --flush-ms");
        require(
                allOperations().containsAll(operations()),
                "--operations must list some of " + allOperations() + ", not \"" + operations + "\"");
        require(history == null || !history.toString().isEmpty(), "--history needs a value");
        require(!directory.toString().isEmpty(), "--directory needs a value");
    }

    /** Whether an operator changes the cluster during the faults. */
    boolean operator() {
        return workload.equals("operator");
    }

    /** Whether document servers run in place of key-value nodes. */
    boolean service() {
        return workload.equals("service") || entities();
    }

    /** The workload "service", with entities in the shards. */
    boolean entities() {
        return workload.equals("entities");
    }

    /** Whether transactions, TTLs, locks and watchers join the load. */
    boolean coordination() {
        return coordination || onlyKillsAndPartitions();
    }

    boolean onlyKillsAndPartitions() {
        return workload.equals("coordination");
    }

    int nodes() {
        return nodes != null ? nodes : operator() ? 5 : 3;
    }

    /** Nodes per group; 0 for every node. */
    int replicas() {
        return operator() || replicas != null ? 3 : 0;
    }

    List<String> operations() {
        return operations == null ? allOperations() : List.of(operations.split(",", -1));
    }

    private List<String> allOperations() {
        return service() ? KillDuringOperation.names() : DuringOperation.names();
    }
}
