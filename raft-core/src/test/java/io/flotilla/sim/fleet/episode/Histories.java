package io.flotilla.sim.fleet.episode;

import static io.flotilla.sim.fleet.episode.Episode.TIMEOUT;

import io.flotilla.FlotillaException;
import io.flotilla.LogEntry;
import io.flotilla.LogPosition;
import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.StoppedHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.sim.Stage;
import io.flotilla.sim.check.Invariant;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;

/**
 * Gives a group or a host an unusual past, which must not keep it from serving, changing its members or being
 * destroyed.
 */
final class Histories {
    enum Kind {
        CREATED_WHILE_DOWN,
        REJOIN_AFTER_RESTORE,
        DESTROY_AFTER_RESTORE,
        DESTROY_AFTER_LOSS,
        CLIENT_LEAVES
    }

    private static final byte[] COMMAND = {1};
    private static final List<String> FIRST_HOSTS = List.of("h1", "h2", "h3");

    private final Episode episode;
    private final Stage stage;
    private final Path backup;

    private Histories(Episode episode, Path backup) {
        this.episode = episode;
        this.stage = episode.stage;
        this.backup = backup;
    }

    static void run(long seed, Kind kind, Path directory) {
        boolean registry = kind != Kind.REJOIN_AFTER_RESTORE && kind != Kind.CLIENT_LEAVES;
        try (Episode episode = new Episode(seed, Invariant.LIVENESS, registry)) {
            Histories histories = new Histories(episode, directory.resolve("backup-" + seed));
            switch (kind) {
                case CREATED_WHILE_DOWN -> histories.createWhileDown();
                case REJOIN_AFTER_RESTORE -> histories.rejoinAfterRestore();
                case DESTROY_AFTER_RESTORE -> histories.destroyAfterLoss(true);
                case DESTROY_AFTER_LOSS -> histories.destroyAfterLoss(false);
                case CLIENT_LEAVES -> histories.clientLeaves();
            }
        }
    }

    private void createWhileDown() {
        NodeHost host = openWithRegistry(FIRST_HOSTS, Map.of());
        episode.await(host.groups().create(0, TIMEOUT));
        stage.crash("h3");
        stage.runFor(3000);
        episode.await(host.groups().create(1, TIMEOUT));
        episode.await(host.sessions().propose(1, COMMAND, TIMEOUT));
        stage.crash("h2");
        if (episode.numbers.chance(50)) {
            stage.crash("h1");
            host = episode.open("h1");
        }
        stage.runFor(episode.numbers.pick(0, 3000, 40_000));
        episode.open("h3");
        long count = episode.await(host.sessions().propose(1, COMMAND, TIMEOUT)).value();
        episode.require(count == 2, () -> "the second write has the result " + count);
    }

    private void rejoinAfterRestore() {
        FIRST_HOSTS.forEach(episode::open);
        episode.create(1, 2, "h1", "h2", "h3");
        episode.await(stage.host("h1").propose(1, COMMAND, TIMEOUT, Routing.FORWARD));
        stage.host("h1").exportSnapshot(1, backup);
        FIRST_HOSTS.forEach(stage::crash);
        String former = "h" + episode.numbers.pick(2, 3);
        try (StoppedHost stopped = stage.stopped(former)) {
            stopped.discard(1);
        }
        episode.open(former);
        NodeHost host = restoreOn("h4");
        for (int round = 0; round < 2; round++) {
            episode.await(host.addMember(1, former, "", TIMEOUT));
            Object count = episode.await(stage.host(former).read(1, COMMAND, TIMEOUT));
            episode.require(Objects.equals(count, 1L), () -> former + " has the count " + count);
            episode.await(host.groups().removeMember(1, former, TIMEOUT));
            episode.until(() -> stage.host(former).groups().recorded().isEmpty(), "a removed replica stays");
            if (episode.numbers.chance(50)) {
                stage.crash(former);
                episode.open(former);
            }
        }
    }

    private void destroyAfterLoss(boolean restores) {
        NodeHost host = openWithRegistry(List.of("h1", "h2", "h3", "h4"), Map.of(1L, List.of("h4")));
        episode.await(host.groups().create(1, TIMEOUT));
        episode.await(host.propose(1, COMMAND, TIMEOUT, Routing.FORWARD));
        CompletableFuture<Throwable> ended = new CompletableFuture<>();
        if (restores) {
            stage.host("h4").exportSnapshot(1, backup);
        } else {
            host.reads().subscribe(1, LogPosition.START).subscribe(new UntilError(ended));
        }
        stage.runFor(1000);
        stage.crash("h4");
        stage.wipe("h4");
        NodeHost successor = restores ? restoreOn("h5") : episode.open("h4");
        stage.runFor(episode.numbers.pick(3000, 10_000));
        episode.await(host.groups().forceDestroy(1, TIMEOUT));
        episode.until(
                () -> successor.groups().recorded().stream().noneMatch(replica -> replica.groupId() == 1),
                "a replica of the destroyed group stays");
        episode.require(
                restores || episode.await(ended) instanceof FlotillaException.GroupDestroyed,
                () -> "the subscription ends with " + ended.join());
    }

    private void clientLeaves() {
        Map<String, String> servers = Map.of("h1", "h1:1", "h2", "h2:1", "h3", "h3:1");
        Episode.HOSTS.forEach(hostId -> stage.setPeerAddresses(hostId, servers));
        FIRST_HOSTS.forEach(episode::open);
        episode.create(1, 2, "h1", "h2");
        for (int round = 0; round < 2; round++) {
            episode.await(episode.open("h5").sessions().propose(1, COMMAND, TIMEOUT));
            closeAndExpect("h5", false);
        }
        episode.open("h4");
        episode.create(2, 3, "h4");
        stage.runFor(1000);
        closeAndExpect("h4", true); // it has a replica
        closeAndExpect("h3", true); // it is configured
    }

    private void closeAndExpect(String hostId, boolean remembered) {
        stage.host(hostId).close();
        stage.runFor(5000);
        stage.crash(hostId);
        List<String> problems = stage.host("h1").health().problems();
        episode.require(
                problems.stream().anyMatch(line -> line.contains(hostId)) == remembered,
                () -> "after " + hostId + " has closed, h1 reports " + problems);
    }

    private NodeHost restoreOn(String hostId) {
        try (StoppedHost stopped = stage.stopped(hostId)) {
            stopped.importSnapshot(GroupConfig.founding(1, 1, Map.of(1L, hostId)), backup);
        }
        NodeHost host = episode.open(hostId);
        int count = episode.await(host.groups().findLeader(1, TIMEOUT)).repairCount();
        episode.require(count == 1, () -> "the repair count after a restore is " + count);
        return host;
    }

    private NodeHost openWithRegistry(List<String> hostIds, Map<Long, List<String>> pins) {
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        for (String hostId : hostIds) {
            episode.open(hostId).placement().bootstrap(FIRST_HOSTS);
            hosts.put(hostId, new PlacementConfig.Host("", "", false));
        }
        NodeHost first = stage.host("h1");
        episode.await(
                first.placement().update(PlacementConfig.ofRegistry(3, hosts).withPins(pins), TIMEOUT));
        return first;
    }

    private record UntilError(CompletableFuture<Throwable> ended) implements Flow.Subscriber<LogEntry> {
        @Override
        public void onSubscribe(Flow.Subscription subscription) {
            subscription.request(Long.MAX_VALUE);
        }

        @Override
        public void onNext(LogEntry entry) {}

        @Override
        public void onError(Throwable cause) {
            ended.complete(cause);
        }

        @Override
        public void onComplete() {}
    }
}
