package io.flotilla.example.kv.cli;

import static java.util.Objects.requireNonNull;

import io.flotilla.RepairPlan;
import io.flotilla.StoppedHost;
import io.flotilla.example.kv.api.GroupNames;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.config.KvConfigException;
import io.flotilla.example.kv.config.KvConfigReader;
import io.flotilla.example.kv.config.RepairRecord;
import io.flotilla.example.kv.config.Settings;
import io.flotilla.example.kv.node.HostWiring;
import io.flotilla.example.kv.store.KvStoreException;
import io.flotilla.placement.Placement;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Stack;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code flotilla-kv repair}: recovers groups that have lost their quorum from the data of a stopped node. Without
 * {@code --apply} it only prints the plan.
 */
@Command(
        name = "repair",
        preprocessor = RepairCommand.UnquoteValues.class,
        sortOptions = false,
        synopsisHeading = "usage: ",
        description = {
            "Recover a stopped node from permanent loss of quorum.",
            "The node becomes the only member of its groups and keeps its data; writes that only other nodes had are lost.",
            "New revisions are higher than all that those had."
        },
        footerHeading = "%nSteps:%n",
        footer = {
            "1  Stop all surviving nodes, and run this command on each without --apply.",
            "2  Repair each group on one node: the one whose last entry has the highest",
            "   term, then the highest index.",
            "3  On every other node, delete those groups' replicas with --discard --apply.",
            "4  Start the nodes. On the repaired node, add each other node with",
            "   POST /raft/join?host=ID&addr=HOST:PORT. Start new nodes with --join."
        })
@SuppressWarnings("NullAway.Init") // set by picocli
final class RepairCommand implements Callable<Integer> {
    private static final Set<String> KNOWN = Set.of("data.dir", "groups", "discard", "apply");

    @Spec
    CommandSpec spec;

    @Parameters(arity = "0..1", paramLabel = "FILE", description = "A properties file with defaults for the options.")
    @Nullable
    String file;

    @Option(names = "--data.dir", paramLabel = "DIR", description = "The data directory of the stopped node.")
    @Nullable
    String directory;

    @Option(names = "--groups", paramLabel = "0,1,metadata", description = "The groups (default: all).")
    @Nullable
    String groups;

    @Option(names = "--discard", description = "Delete the replicas instead of repairing them.")
    boolean discard;

    @Option(names = "--apply", description = "Make the changes. Without it, only print the plan.")
    boolean apply;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help.")
    boolean help;

    /** Accepts quotes and spaces around a value, as a node's flags do. */
    static final class UnquoteValues implements IParameterPreprocessor {
        @Override
        public boolean preprocess(
                Stack<String> arguments, CommandSpec command, ArgSpec none, Map<String, Object> info) {
            arguments.replaceAll(argument -> {
                int start = argument.indexOf('=') + 1;
                return argument.startsWith("--") && start > 0
                        ? argument.substring(0, start) + Settings.unquote(argument.substring(start))
                        : argument;
            });
            return false;
        }
    }

    /** Ignores the environment, so that a variable cannot direct a repair at another node's directory. */
    private void readDefaultsFromFile(List<String> problems) {
        Settings defaults = new Settings(file == null ? List.of() : List.of(file), KNOWN, problems);
        var given = spec.commandLine().getParseResult();
        directory = given.matchedOptionValue("--data.dir", defaults.get("data.dir"));
        if (directory == null || directory.isEmpty()) {
            problems.add("data.dir is missing");
        }
        groups = given.matchedOptionValue("--groups", defaults.get("groups"));
        discard = given.matchedOptionValue("--discard", defaults.flag("discard"));
        apply = given.matchedOptionValue("--apply", defaults.flag("apply"));
    }

    @Override
    public Integer call() throws IOException, KvConfigException, KvStoreException {
        List<String> problems = new ArrayList<>();
        readDefaultsFromFile(problems);
        Set<Long> chosen = parseGroups(groups, problems);
        if (!problems.isEmpty()) {
            throw new KvConfigException(problems);
        }
        PrintStream out = ((Cli) spec.root().userObject()).out;
        // The command opens no connection, so TLS settings are ignored.
        KvConfig config = KvConfigReader.readForStoppedNode(Path.of(requireNonNull(directory)));
        RepairCheck.requireLogStore(config);
        try (DirectoryOwner owner = new DirectoryOwner(config.dataDir());
                StoppedHost host = StoppedHost.open(HostWiring.host(config))) {
            out.println("node " + config.hostId() + " of deployment " + config.deployment());
            List<RepairPlan> plans = plans(host, chosen);
            Map<Long, String> damage = discard ? Map.of() : RepairCheck.findDamage(config, host, plans);
            if (apply && !discard) {
                RepairRecord.add(
                        config.dataDir(),
                        plans.stream()
                                .filter(plan ->
                                        isRepairable(plan, damage) && plan.groupId() != Placement.METADATA_GROUP)
                                .collect(Collectors.toMap(RepairPlan::groupId, RepairPlan::commitIndex)));
            }
            return run(host, plans, damage, out);
        }
    }

    /** Parses {@code --groups}. Returns null for all groups. */
    private static @Nullable Set<Long> parseGroups(@Nullable String text, List<String> problems) {
        if (text == null || text.isEmpty()) {
            return null;
        }
        Set<Long> groups = new TreeSet<>();
        for (String group : text.split(",", -1)) {
            if (group.equals("metadata")) {
                groups.add(Placement.METADATA_GROUP);
            } else if (group.matches("[0-9]{1,9}")) {
                groups.add(Long.valueOf(group));
            } else {
                problems.add("groups must be numbers separated by commas, not \"" + text + "\"");
                break;
            }
        }
        return groups;
    }

    private static List<RepairPlan> plans(StoppedHost host, @Nullable Set<Long> chosen) {
        return chosen == null ? host.plans() : chosen.stream().map(host::plan).toList();
    }

    private static boolean isRepairable(RepairPlan plan, Map<Long, String> damage) {
        return plan.obstacle() == null && !damage.containsKey(plan.groupId());
    }

    private int run(StoppedHost host, List<RepairPlan> plans, Map<Long, String> damage, PrintStream out) {
        int left = 0;
        for (RepairPlan plan : plans) {
            boolean possible = discard || isRepairable(plan, damage);
            out.println(GroupNames.nameMetadataGroup(
                    discard
                            ? "group " + plan.groupId() + ": delete the local replica (last index " + plan.lastIndex()
                                    + ")"
                            : damage.getOrDefault(
                                    plan.groupId(),
                                    plan
                                            + host.parts()
                                                    .records()
                                                    .difference(plan.groupId())
                                                    .map(note -> "; " + note + ", so prefer another node")
                                                    .orElse(""))));
            left += possible ? 0 : 1;
            if (apply && discard) {
                host.discard(plan.groupId());
            } else if (apply && possible) {
                host.repair(plan);
            }
        }
        if (apply) {
            out.println((plans.size() - left) + " groups " + (discard ? "discarded" : "repaired") + ", " + left
                    + " unchanged");
            return left == 0 ? 0 : CommandFailure.FAILED;
        }
        out.println("Nothing was changed. Add --apply to proceed "
                + (discard
                        ? "if this data is no longer needed."
                        : "if the other members are permanently lost; see --help for how to choose the node."));
        return 0;
    }
}
