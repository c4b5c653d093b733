package io.flotilla.server;

import io.flotilla.ClusterId;
import io.flotilla.placement.PlacementConfig;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Gives a cluster with data of release 0.7 an id and system groups, once all its servers are up. It does so again if a
 * repair has rolled them back. Methods block.
 */
record ClusterUpgrade(ServerParts server) {
    /**
     * Copies the id from another member. That needs no quorum, whose servers may refuse this one until it has the id.
     */
    void learnId(PlacementConfig config) {
        if (server.identity().id() == null) {
            adoptFrom(Await.get(Hello.ask(server, config.hosts().keySet())));
        }
    }

    /** Called on the metadata group's leader. Returns the configuration that it should store. */
    PlacementConfig advance(PlacementConfig config, ServiceState state, Duration timeout) {
        Set<Long> system = new TreeSet<>(config.systemGroups());
        if (!system.addAll(server.systemGroups().keySet()) && state.cluster() != null) {
            return config;
        }
        Map<String, Hello> answers = Await.get(Hello.ask(server, config.hosts().keySet()));
        if (!answers.keySet().containsAll(config.hosts().keySet())) {
            return config;
        }
        adoptFrom(answers);
        ClusterId proposed = Objects.requireNonNullElseGet(server.identity().id(), ServerIdentity::newId);
        Await.get(ServiceState.EMPTY.withCluster(proposed).store(server.host(), timeout));
        return config.withSystemGroups(system);
    }

    private void adoptFrom(Map<String, Hello> answers) {
        answers.values().stream()
                .filter(Hello::configured)
                .flatMap(hello -> Stream.ofNullable(hello.cluster()))
                .findFirst()
                .ifPresent(server.identity()::adopt);
    }
}
