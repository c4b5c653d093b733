package io.flotilla.shards;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.GroupInfo;
import io.flotilla.ReplicaRole;
import io.flotilla.entities.EmittedEvent;
import io.flotilla.entities.Entities;
import io.flotilla.entities.EntityClient;
import io.flotilla.shards.TwoBuilds.Answer;
import io.flotilla.shards.TwoBuilds.Get;
import io.flotilla.shards.TwoBuilds.Newer;
import io.flotilla.shards.TwoBuilds.Older;
import io.flotilla.shards.TwoBuilds.Use;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/** One seed in which three voters change between {@link TwoBuilds} and crash, under a steady load. */
final class TwoBuildsRun extends ShardFaults {
    private static final List<String> VOTERS = List.of("h1", "h2", "h3");
    private static final int GROUPS = 6;
    private static final int ROUNDS = 10;
    private static final int CARDS = 40;
    /** A host has caught up this long after its start, so it can lead. */
    private static final long CATCH_UP_MS = 5_000;

    /** How often each situation was reached. */
    final Map<String, Integer> reached = new TreeMap<>();

    private final SplittableRandom random;
    private final Set<String> newerHosts = new TreeSet<>();
    /** By running host with the newer build: when it has started. */
    private final Map<String, Long> newerSinceMs = new TreeMap<>();

    private final Set<String> haveNewField = new TreeSet<>();
    private final Set<String> frozen = new TreeSet<>();
    private final Set<String> delivered = new TreeSet<>();
    private final List<String> violations = new ArrayList<>();
    private final List<String> failures = new ArrayList<>();
    private boolean loaded = true;
    private int calls;

    TwoBuildsRun(long seed) {
        random = new SplittableRandom(seed);
        cluster = new ShardStage(seed, GROUPS);
        cluster.machinesOf = id ->
                Entities.of(newerHosts.contains(id) ? new Newer() : new Older()).get();
        cluster.sink = EmittedEvent.sink(event -> {
            if (newerSinceMs.isEmpty()) {
                violations.add("an older build has taken the event of " + event.entityId());
            }
            delivered.add(event.entityId());
        });
    }

    TwoBuildsRun run() {
        try {
            cluster.bootstrap();
            setH4(true);
            cluster.stage.setDelays(List.of(0L, 2L, 40L).get(random.nextInt(3)));
            Shards client = Shards.of(cluster.client("web"), cluster.scheduler);
            operate(client);
            WriteChain chain = new WriteChain((key, id) -> later().thenCompose(
                            due -> EntityClient.of(client, Newer.class).call(key, id, new Use())));
            for (int round = 0; round < ROUNDS; round++) {
                String host = VOTERS.get(random.nextInt(VOTERS.size()));
                boolean keepsBuild = random.nextInt(4) == 0;
                restart(host, keepsBuild == newerHosts.contains(host));
                cluster.stage.runFor(random.nextInt(12_000));
                if (round % 4 == 3) {
                    checkSettled();
                    count(new PausedBackupEpisode(cluster, VOTERS, random).check());
                }
            }
            VOTERS.forEach(host -> restart(host, false));
            checkSettled();
            checkSpread();
            VOTERS.forEach(host -> restart(host, true));
            checkSettled();
            checkSpread();
            loaded = false;
            chain.stop();
            cluster.stage.runFor(10_000);
            assertThat(violations).isEmpty();
            assertThat(delivered).as("no event is lost").containsAll(frozen);
            return this;
        } finally {
            cluster.close();
        }
    }

    private void restart(String host, boolean newer) {
        cluster.crash(host);
        newerSinceMs.remove(host);
        cluster.stage.runFor(random.nextInt(4_000));
        if (newer) {
            newerHosts.add(host);
            newerSinceMs.put(host, cluster.stage.nowMs());
        } else {
            newerHosts.remove(host);
        }
        cluster.start(host);
        cluster.stage.runFor(2_000);
    }

    private CompletableFuture<Boolean> later() {
        CompletableFuture<Boolean> due = new CompletableFuture<>();
        cluster.scheduler.schedule(20, () -> due.complete(true));
        return due;
    }

    private void operate(Shards client) {
        if (!loaded) {
            return;
        }
        String card = "c" + random.nextInt(CARDS);
        int choice = random.nextInt(20);
        boolean freezes = choice == 0 && !newerHosts.isEmpty();
        boolean queries = choice > 14;
        // A router on a host reads from that host's own replicas.
        Shards shards = queries && choice > 16 ? cluster.on(cluster.up().get(0)) : client;
        EntityClient<Newer> cards = EntityClient.of(shards, Newer.class);
        CompletableFuture<Answer> call = queries
                ? cards.query(card, new Get())
                : cards.call(card, "r" + ++calls, freezes ? new Newer.Freeze() : new Use());
        boolean hadNewField = haveNewField.contains(card);
        long startMs = cluster.stage.nowMs();
        var unused = call.whenComplete((answer, failure) -> {
            if (failure != null) {
                failures.add(card + ": " + failure);
            } else if (answer.newer()) {
                if (!queries) {
                    haveNewField.add(card);
                }
                if (freezes) {
                    frozen.add(card);
                }
                count(newerHosts.size() < VOTERS.size() ? "newer answer beside an older build" : "newer answer");
            } else if (hadNewField) {
                count("older answer without a newer voter");
                if (newerSinceMs.values().stream().anyMatch(sinceMs -> sinceMs + CATCH_UP_MS < startMs)) {
                    violations.add(
                            "an older build has acted on " + card + " at " + startMs + " beside " + newerSinceMs);
                }
            }
        });
        cluster.scheduler.schedule(random.nextInt(100), () -> operate(client));
    }

    /** Without faults, no call fails, and after a while no leader changes. */
    private void checkSettled() {
        cluster.stage.runFor(15_000);
        failures.clear();
        cluster.stage.runFor(45_000);
        Map<Long, Long> terms = terms();
        cluster.stage.runFor(20_000);
        assertThat(terms()).as("leadership settles with %s newer", newerHosts).isEqualTo(terms);
        assertThat(failures).as("calls succeed with %s newer", newerHosts).isEmpty();
        assertThat(violations).isEmpty();
        count("settled with " + newerHosts.size() + " newer");
    }

    private void checkSpread() {
        assertThat(VOTERS)
                .as("with one build, every server leads again")
                .allMatch(id -> shardsOn(id).stream().anyMatch(group -> group.replicaRole() == ReplicaRole.LEADER));
    }

    private Map<Long, Long> terms() {
        Map<Long, Long> terms = new TreeMap<>();
        shardsOn("h1")
                .forEach(group -> terms.put(group.groupId(), group.leader().term()));
        return terms;
    }

    private List<GroupInfo> shardsOn(String id) {
        return host(id).info().groups().stream()
                .filter(group -> Shards.isShard(group.groupId()))
                .toList();
    }

    private void count(String situation) {
        reached.merge(situation, 1, Integer::sum);
    }
}
