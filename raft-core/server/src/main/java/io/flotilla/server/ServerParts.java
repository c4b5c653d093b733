package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Problem;
import io.flotilla.ReplicaRole;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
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

    /** Puts the names of system groups in place of their ids. */
    List<Problem> withNames(List<Problem> problems) {
        SortedMap<Long, String> names = systemGroups();
        return problems.stream()
                .map(problem -> problem.withText(withNames(problem.text(), problem.group(), names)))
                .toList();
    }

    /**
     * Names a system group where a text first mentions it as a group or in a replica's key. A later mention, or one in
     * the problem of another {@code group}, may be part of a user's text.
     */
    static String withNames(String text, @Nullable Long group, Map<Long, String> names) {
        String named = text;
        for (Map.Entry<Long, String> each : names.entrySet()) {
            if (group == null || group.equals(each.getKey())) {
                named = named.replaceFirst(
                        "(?<=group )" + each.getKey() + "\\b|(?<=\\[)" + each.getKey() + "(?=:[0-9]+])",
                        Matcher.quoteReplacement(each.getValue()));
            }
        }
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
