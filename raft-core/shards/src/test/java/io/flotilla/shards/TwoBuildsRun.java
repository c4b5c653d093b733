package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.HOSTS;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.GroupInfo;
import io.flotilla.ReplicaRole;
import io.flotilla.entities.EmittedEvent;
import io.flotilla.entities.EntityClient;
import io.flotilla.shards.TwoBuilds.Answer;
import io.flotilla.shards.TwoBuilds.Change;
import io.flotilla.shards.TwoBuilds.Get;
import io.flotilla.shards.TwoBuilds.Newer;
import io.flotilla.shards.TwoBuilds.Use;
import io.flotilla.shards.recording.BuildNames;
import io.flotilla.shards.recording.LeaderMachine;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/** One seed in which three voters change between {@link TwoBuilds}, crash and are cut off, under a steady load. */
final class TwoBuildsRun extends ShardFaults {
    static final String YIELDS = "no older build answers while a newer voter can lead";

    private static final List<String> VOTERS = List.of("h1", "h2", "h3");
    private static final int GROUPS = 6;
    private static final int ROUNDS = 10;
    private static final int CARDS = 40;
    /** A host has caught up this long after its start, so it can lead. */
    private static final long CATCH_UP_MS = 5_000;
    /** After a second crash within this time, a host that has kept its build counts only once it is up for as long. */
    private static final long AFTER_CRASH_MS = 60_000;

    /** How often each situation was reached. */
    final Map<String, Integer> reached = new TreeMap<>();

    private final SplittableRandom random;
    private final Set<String> newerHosts = new TreeSet<>();
    /** By running and connected host with the newer build: from when it can lead. */
    private final Map<String, Long> canLeadFromMs = new TreeMap<>();

    /** By host whose newer build has crashed: when it has started again. */
    private final Map<String, Long> restartedMs = new TreeMap<>();

    private final Set<String> frozen = new TreeSet<>();
    private final Set<String> delivered = new TreeSet<>();
    private final List<String> violations = new ArrayList<>();
    private final List<String> failures = new ArrayList<>();
    private boolean loaded = true;
    private int calls;

    /** @param hidesNames a planted mistake: the newer build reports only its new commands and events */
    TwoBuildsRun(long seed, boolean hidesNames) {
        random = new SplittableRandom(seed);
        cluster = new ShardStage(seed, GROUPS);
        List<Change> changes = List.of(Change.values());
        Change change = changes.get(Math.floorMod(seed, changes.size()));
        count("new names: " + change);
        cluster.machinesOf = id -> {
            PartitionMachine build = change.build(newerHosts.contains(id));
            return hidesNames ? withOlderNames((LeaderMachine) build, change) : build;
        };
        cluster.sink = EmittedEvent.sink(event -> {
            if (cluster.up().stream().noneMatch(newerHosts::contains)) {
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
                while (newerHosts.contains(host) && random.nextInt(3) == 0) {
                    cluster.stage.runFor(random.nextInt(12_000));
                    restart(host, true);
                }
                cluster.stage.runFor(random.nextInt(12_000));
                if (random.nextInt(3) == 0) {
                    cutOff(VOTERS.get(random.nextInt(VOTERS.size())));
                }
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
        canLeadFromMs.remove(host);
        cluster.stage.runFor(random.nextInt(4_000));
        long nowMs = cluster.stage.nowMs();
        Long lastMs = restartedMs.remove(host);
        if (newer) {
            // A peer may have noticed the last start late.
            boolean isSecondCrash = lastMs != null && nowMs - lastMs < AFTER_CRASH_MS + CATCH_UP_MS;
            if (!newerHosts.add(host)) {
                restartedMs.put(host, nowMs);
                count((isSecondCrash ? "second" : "first") + " crash of a newer host");
            }
            canLeadFromMs.put(host, nowMs + CATCH_UP_MS + (isSecondCrash ? AFTER_CRASH_MS : 0));
        } else {
            newerHosts.remove(host);
        }
        cluster.start(host);
        cluster.stage.runFor(2_000);
    }

    private void cutOff(String host) {
        Long fromMs = canLeadFromMs.remove(host);
        cluster.stage.partition(
                List.of(host), HOSTS.stream().filter(id -> !id.equals(host)).toList());
        cluster.stage.runFor(random.nextInt(8_000));
        cluster.stage.heal();
        if (fromMs != null) {
            canLeadFromMs.put(host, Math.max(fromMs, cluster.stage.nowMs() + CATCH_UP_MS));
        }
        cluster.stage.runFor(CATCH_UP_MS + random.nextInt(5_000));
        count(fromMs == null ? "partition of an older host" : "partition of a newer host");
    }

    private static LeaderMachine withOlderNames(LeaderMachine build, Change change) {
        BuildNames older = ((LeaderMachine) change.build(false)).names();
        BuildNames names = new BuildNames(older.stored(), build.names().sent(), older.removed(), older.answers());
        return (LeaderMachine) Proxy.newProxyInstance(
                LeaderMachine.class.getClassLoader(),
                new Class<?>[] {LeaderMachine.class},
                (proxy, method, arguments) -> {
                    try {
                        return method.getName().equals("names") ? names : method.invoke(build, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getTargetException();
                    }
                });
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
        Shards shards = queries && choice > 16
                ? cluster.on(cluster.up().get(random.nextInt(cluster.up().size())))
                : client;
        EntityClient<Newer> cards = EntityClient.of(shards, Newer.class);
        CompletableFuture<Answer> call = queries
                ? cards.query(card, new Get())
                : cards.call(card, "r" + ++calls, freezes ? new Newer.Freeze() : new Use());
        long startMs = cluster.stage.nowMs();
        var unused = call.whenComplete((answer, failure) -> {
            if (failure != null) {
                failures.add(card + ": " + failure);
            } else if (answer.newer()) {
                if (freezes) {
                    frozen.add(card);
                }
                count(newerHosts.size() < VOTERS.size() ? "newer answer beside an older build" : "newer answer");
            } else if (canLeadFromMs.values().stream().anyMatch(fromMs -> fromMs < startMs)) {
                violations.add(YIELDS + ", but one has for " + card + " at " + startMs + " beside " + canLeadFromMs);
            } else {
                count("older answer without a newer voter");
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
