package io.flotilla.sim.fleet.episode;

import io.flotilla.GroupInfo;
import io.flotilla.NodeHost;
import io.flotilla.ReplicaRole;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.sim.Stage;
import io.flotilla.sim.check.Invariant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Two operators follow the manual's rolling restart at the same time, while replicas are rebuilt and moved, and hosts
 * return without their disks. Whenever a host is down, every group must accept a write before that host returns.
 */
final class RollingRestart {
    private static final List<String> SERVERS = List.of("h1", "h2", "h3", "h4");
    private static final int GROUPS = 4;
    private static final int RESTARTS = 5;
    private static final long STEP_MS = 300_000;

    private final Episode episode;
    private final Stage stage;
    private final long[] counts = new long[GROUPS];

    private RollingRestart(Episode episode) {
        this.episode = episode;
        this.stage = episode.stage;
    }

    static void run(long seed) {
        try (Episode episode = new Episode(seed, Invariant.SAFE_RESTARTS, true)) {
            new RollingRestart(episode).run();
        }
    }

    private void run() {
        Episode.HOSTS.forEach(episode::open);
        Map<String, PlacementConfig.Host> placed = new TreeMap<>();
        for (String hostId : SERVERS) {
            stage.host(hostId).placement().bootstrap(SERVERS.subList(0, 3));
            placed.put(hostId, new PlacementConfig.Host("", "", false));
        }
        episode.await(stage.host("h1").placement().update(PlacementConfig.ofRegistry(3, placed), Episode.TIMEOUT));
        for (long group = 0; group < GROUPS; group++) {
            episode.await(stage.host("h1").groups().create(group, Episode.TIMEOUT));
            episode.callMs.put(group, episode.numbers.pick(0, 100));
        }
        stage.setDelays(episode.numbers.pick(0, 0, 40));
        episode.cleanupMs = episode.numbers.pick(0, 3_000);
        writeToAll();
        for (int i = 0; i < RESTARTS; i++) {
            disturb();
            stage.runFor(episode.numbers.below(1_500));
            restart();
        }
        within(
                () -> SERVERS.stream()
                        .map(hostId -> stage.host(hostId).health())
                        .allMatch(health -> health.ready() && health.problems().isEmpty()),
                "problems remain");
        writeToAll();
    }

    private String anyServer() {
        return SERVERS.get((int) episode.numbers.below(SERVERS.size()));
    }

    /** Starts rebuilds at random moments, also between a check and its stop, and moves a group. */
    private void disturb() {
        for (long left = episode.numbers.below(4); left > 0; left--) {
            episode.after(episode.numbers.below(3_000), () -> {
                NodeHost host = stage.hosts().get(anyServer());
                if (host != null) {
                    var unused = host.groups().rebuild(episode.numbers.below(GROUPS), Episode.TIMEOUT);
                }
            });
        }
        if (episode.numbers.chance(50)) {
            List<String> pin = new ArrayList<>(SERVERS);
            pin.remove(anyServer());
            Map<Long, List<String>> pins = Map.of(episode.numbers.below(GROUPS), pin);
            Placement placement = stage.host("h5").placement();
            var unused = placement
                    .read(Episode.TIMEOUT)
                    .thenCompose(config ->
                            placement.update(Objects.requireNonNull(config).withPins(pins), Episode.TIMEOUT));
        }
    }

    private void restart() {
        Set<String> stopping = new TreeSet<>();
        within(() -> stopping.addAll(askToStop(new TreeSet<>(List.of(anyServer(), anyServer())))), "no host may stop");
        stage.runFor(episode.numbers.pick(0, 1_000));
        stopping.forEach(stage::crash);
        writeToAll();
        for (String hostId : stopping) {
            if (episode.numbers.chance(30)) {
                stage.wipe(hostId);
            }
            episode.open(hostId);
            within(() -> stage.host(hostId).health().ready(), hostId + " does not become ready");
            requireNoLostVoter(hostId);
        }
    }

    /** Returns the hosts that may stop. The others end their drain. */
    private List<String> askToStop(Set<String> hostIds) {
        Map<String, CompletableFuture<SortedMap<Long, String>>> checks = new TreeMap<>();
        for (String hostId : hostIds) {
            NodeHost host = stage.host(hostId);
            checks.put(hostId, host.drain(Duration.ofSeconds(5)).thenCompose(kept -> host.checkStop(Episode.TIMEOUT)));
        }
        List<String> safe = new ArrayList<>();
        checks.forEach((hostId, check) -> {
            if (episode.await(check).isEmpty()) {
                safe.add(hostId);
            } else {
                stage.host(hostId).undrain();
            }
        });
        if (safe.isEmpty()) {
            stage.runFor(episode.numbers.below(2_000));
        }
        return safe;
    }

    private void requireNoLostVoter(String hostId) {
        for (NodeHost host : stage.hosts().values()) {
            for (GroupInfo info : host.info().groups()) {
                if (info.replicaRole() == ReplicaRole.LEADER
                        && info.membership().voters().containsValue(hostId)) {
                    episode.require(
                            stage.host(hostId).info().groups().stream()
                                    .anyMatch(own -> own.groupId() == info.groupId()
                                            && hostId.equals(
                                                    info.membership().voters().get(own.replicaId()))),
                            () -> hostId + " is ready without its replica of " + info);
                }
            }
        }
    }

    private void writeToAll() {
        for (int group = 0; group < GROUPS; group++) {
            long result = episode.await(stage.host("h5").sessions().propose(group, new byte[8], Episode.TIMEOUT))
                    .value();
            long expected = ++counts[group];
            episode.require(result == expected, () -> "write " + expected + " returns " + result);
        }
        episode.await(stage.host("h5").placement().read(Episode.TIMEOUT));
    }

    private void within(BooleanSupplier condition, String violation) {
        long deadlineMs = stage.nowMs() + STEP_MS;
        while (!condition.getAsBoolean()) {
            episode.require(stage.nowMs() < deadlineMs, () -> violation + episode.describeHosts());
            stage.runFor(100);
        }
    }
}
