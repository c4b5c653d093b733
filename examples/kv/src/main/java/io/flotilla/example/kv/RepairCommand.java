package io.flotilla.example.kv;

import io.flotilla.FlotillaException;
import io.flotilla.RepairPlan;
import io.flotilla.StoppedHost;
import io.flotilla.example.kv.api.GroupNames;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.config.KvConfigException;
import io.flotilla.example.kv.config.KvConfigReader;
import io.flotilla.example.kv.config.Settings;
import io.flotilla.example.kv.node.HostWiring;
import io.flotilla.example.kv.store.KvStoreException;
import io.flotilla.placement.Placement;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * {@code flotilla-kv repair}: recovers groups that have lost their quorum from the data of a stopped node. Without
 * {@code --apply} it only prints the plan.
 */
final class RepairCommand {
    static final String NAME = "repair";

    private static final String USAGE = """
        usage: flotilla-kv repair --data.dir=DIR [--groups=0,1,...] [--discard] [--apply]

        Recovers groups that have permanently lost their quorum. The stopped node in DIR becomes their only member
        and keeps its data; writes that only other nodes had are lost. Without --apply, only prints the plan.

          1  Stop all surviving nodes, and run this command on each without --apply.
          2  Repair each group on one node: the one whose last entry has the highest term, then the highest index.
             --groups selects groups (default: all). The metadata group is named metadata.
          3  On every other node, delete the replicas of those groups with --discard --apply.
          4  Start the nodes. Add each other node with POST /raft/join?host=ID&addr=HOST:PORT on the repaired node.
             Start new nodes with --join.
        """;

    private static final Set<String> KNOWN = Set.of("data.dir", "groups", "discard", "apply");
    private static final int EXIT_FAILED = 1;
    private static final int EXIT_SETTINGS = 2;

    private RepairCommand() {}

    /**
     * Runs the command. Blocks. Returns 0 if the repair is done or planned, 1 if part of it is impossible, and 2 for
     * invalid arguments.
     */
    static int run(List<String> arguments, PrintStream out, PrintStream err) {
        if (arguments.contains("--help")) {
            out.print(USAGE);
            return 0;
        }
        try {
            List<String> problems = new ArrayList<>();
            Settings settings = new Settings(arguments, KNOWN, problems);
            boolean discard = settings.flag("discard");
            boolean apply = settings.flag("apply");
            Set<Long> chosen = parseGroups(settings.get("groups"), problems);
            String directory = settings.require("data.dir");
            if (!problems.isEmpty()) {
                throw new KvConfigException(problems);
            }
            // The command opens no connection, so TLS settings are ignored.
            KvConfig config = KvConfigReader.readForStoppedNode(Path.of(directory));
            RepairCheck.requireLogStore(config);
            try (StoppedHost host = StoppedHost.open(HostWiring.host(config))) {
                out.println("node " + config.hostId() + " of deployment " + config.deployment());
                List<RepairPlan> plans = plans(host, chosen);
                Map<Long, String> damage = discard ? Map.of() : RepairCheck.findDamage(config, host, plans);
                return run(host, plans, damage, discard, apply, out);
            }
        } catch (KvConfigException e) {
            e.problems().forEach(problem -> err.println("flotilla-kv repair: " + problem));
            return EXIT_SETTINGS;
        } catch (FlotillaException | KvStoreException e) {
            err.println("flotilla-kv repair: " + e.getMessage());
            return EXIT_FAILED;
        }
    }

    /** Parses {@code --groups}. Returns null for all groups. */
    private static @Nullable Set<Long> parseGroups(@Nullable String text, List<String> problems) {
        if (text == null) {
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

    private static int run(
            StoppedHost host,
            List<RepairPlan> plans,
            Map<Long, String> damage,
            boolean discard,
            boolean apply,
            PrintStream out) {
        int left = 0;
        for (RepairPlan plan : plans) {
            boolean possible = discard || (plan.obstacle() == null && !damage.containsKey(plan.groupId()));
            out.println(GroupNames.nameMetadataGroup(
                    discard
                            ? "group " + plan.groupId() + ": delete the local replica (last index " + plan.lastIndex()
                                    + ")"
                            : damage.getOrDefault(plan.groupId(), plan.toString())));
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
            return left == 0 ? 0 : EXIT_FAILED;
        }
        out.println("Nothing was changed. Add --apply to proceed "
                + (discard
                        ? "if this data is no longer needed."
                        : "if the other members are permanently lost; see --help for how to choose the node."));
        return 0;
    }
}
