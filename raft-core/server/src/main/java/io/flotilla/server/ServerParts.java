package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.ReplicaRole;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The parts that the classes of one server share.
 *
 * @param store the incarnation of its log store
 */
record ServerParts(
        ServerSettings settings,
        NodeHostConfig config,
        NodeHost host,
        long store,
        ServerIdentity identity,
        ServerResolver resolver,
        Layers extensions) {
    /** Matches a leader's health line that lists only unresponsive followers. A dead server causes one per group. */
    private static final Pattern SILENT_FOLLOWERS = Pattern.compile("\\[[0-9:]+] (?:replica [0-9]+(?: on host [^ ]+)?"
            + " (?:has not responded for [0-9]+ ms|PROBE match [0-9]+ next [0-9]+[^;(]*)(?:; )?)+"
            + "(?: ?\\(and ([0-9]+) more like it: [^)]*\\))?");

    String id() {
        return settings.id();
    }

    /** This server's entry for the configuration. */
    PlacementConfig.Host ownEntry() {
        return new PlacementConfig.Host(host.addresses().getOrDefault(id(), ""), settings.zone(), false);
    }

    /** The names of the groups that the cluster itself depends on, by id. */
    SortedMap<Long, String> systemGroups() {
        SortedMap<Long, String> names = new TreeMap<>(extensions.systemGroups());
        names.put(ReservedGroups.SERVERS, ReservedGroups.SERVERS_NAME);
        names.put(Placement.METADATA_GROUP, "metadata");
        return names;
    }

    /** Puts the names of system groups, and the tool's commands, into the engine's messages. */
    List<String> forOperator(List<String> lines) {
        List<String> named = new ArrayList<>();
        int waiting = 0;
        for (String line : lines) {
            Matcher silent = SILENT_FOLLOWERS.matcher(line);
            if (silent.matches()) {
                waiting += 1 + (silent.group(1) == null ? 0 : Integer.parseInt(silent.group(1)));
            } else {
                named.add(line);
            }
        }
        if (waiting > 0) {
            named.add("a replica does not respond in " + waiting + " of the groups that this server leads");
        }
        named.replaceAll(line -> line.replace(
                "lost groups with Groups.forceDestroy",
                "lost groups with flotilla abandon or flotilla shards --accept-loss"));
        systemGroups().forEach((id, name) -> {
            Pattern mention = Pattern.compile("(group |\\[)" + id + "\\b");
            named.replaceAll(line -> mention.matcher(line).replaceAll("$1" + Matcher.quoteReplacement(name)));
        });
        return named;
    }

    /** Null if no replica of the metadata group runs here. */
    @Nullable
    ReplicaRole metadataRole() {
        try {
            return host.info(Placement.METADATA_GROUP).replicaRole();
        } catch (FlotillaException.UnknownGroup e) {
            return null;
        }
    }

    /** Starts the recorded replicas that may run, in the background. */
    void startReplicas() {
        var unused = host.groups().startAllAsync(resolver::factory);
    }

    /** Creates the daemon threads of one job. */
    Thread newThread(String job, Runnable task) {
        Thread thread = new Thread(task, "flotilla-" + id() + "-" + job);
        thread.setDaemon(true);
        return thread;
    }

    /** A linearizable read. Blocks. */
    PlacementConfig readConfig(Duration timeout) {
        PlacementConfig config = Await.get(host.placement().read(timeout));
        if (config == null) {
            throw new FlotillaException.Busy("the cluster has no configuration yet");
        }
        return config;
    }
}
