package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.GroupCaller;
import io.flotilla.GroupInfo;
import io.flotilla.GroupState;
import io.flotilla.NodeHost;
import io.flotilla.RepairPlan;
import io.flotilla.StoppedHost;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;

/** One seed: resizes under load, crashes, partitions, late steps, replica moves, backups and quorum repairs. */
final class ShardRun {
    private static final Duration SHORT = Duration.ofSeconds(5);
    private static final int ROUNDS = 24;
    private static final String STALE = "stale hot key";

    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    private record Sent(long group, byte[] command) {
        boolean isTake(long target) {
            return group == target && command[0] == Step.Take.KIND;
        }
    }

    /** How often each situation was reached. */
    final Map<String, Integer> reached = new TreeMap<>();

    private final long seed;
    private final Mistake mistake;
    private final SplittableRandom random;
    private final ShardStage cluster;
    private final Stage stage;
    private final Workload workload;
    private final Owners owners = new Owners();
    private final Map<String, Shards> routers = new TreeMap<>();
    /** Every step that a driver has sent, by group and index. */
    private final Map<String, Sent> steps = new TreeMap<>();

    private final List<Sent> history = new ArrayList<>();
    private boolean faults = true;
    private String hungHost = "";
    private long hungGroup;

    ShardRun(long seed, Mistake mistake) {
        this.seed = seed;
        this.mistake = mistake;
        this.random = new SplittableRandom(seed);
        this.cluster = new ShardStage(seed, 1 + random.nextInt(3), mayHang());
        this.stage = cluster.stage;
        this.workload = new Workload(cluster.scheduler, random.split());
        cluster.around = this::update;
    }

    /** Real files are slow, and their sizes can make two runs of a seed differ. */
    ShardRun onRocksDb(Path directory) {
        cluster.useRocksDb(directory);
        cluster.onHotKey = this::compareHotKey;
        return this;
    }

    /** A scan always reads the database, and a get of this key may read the heap. */
    private void compareHotKey(byte[] key, ReadView view) {
        List<ReadView.Entry> stored = view.scan(key, Arrays.copyOf(key, key.length + 1), 1);
        count(
                Arrays.equals(
                                view.get(key),
                                stored.isEmpty() ? null : stored.get(0).value())
                        ? "hot key"
                        : STALE);
    }

    private void checkHotKey() {
        assertThat(reached).as("the hot key has its stored value").doesNotContainKey(STALE);
    }

    /** @param abandoned whether the result is no longer needed */
    ShardRun run(BooleanSupplier abandoned) {
        cluster.abandoned = abandoned;
        try {
            runRounds();
        } finally {
            cluster.close();
        }
        checkHotKey();
        return this;
    }

    /** Calls that can hang need threads, which are slow, so only some seeds have them. */
    private boolean mayHang() {
        return seed % 5 == 0;
    }

    private void runRounds() {
        cluster.bootstrap();
        stage.setDelays(List.of(0L, 2L, 20L).get(random.nextInt(3)));
        GroupCaller client = mistake.wrap(cluster.client("web"));
        routers.put("client", Shards.of(client, cluster.scheduler));
        HOSTS.forEach(id -> routers.put(id, cluster.on(id)));
        operate();
        for (int round = 0; round < ROUNDS; round++) {
            if (random.nextInt(3) > 0) {
                var unused = cluster.on(pick(cluster.up())).startResize(1 + random.nextInt(6), SHORT);
            }
            stage.runFor(random.nextInt(600));
            injectFault(round);
            owners.check();
            checkHotKey();
        }
        faults = false;
        heal();
        int groups = 1 + random.nextInt(5);
        stage.runFor(10_000);
        cluster.await(cluster.on("h1").startResize(groups, TIMEOUT));
        audit(groups);
    }

    private void injectFault(int round) {
        String host = pick(HOSTS);
        // Few seeds may hang, so they do not leave it to chance.
        switch (mayHang() && round % 6 == 0 ? 8 : random.nextInt(mayHang() ? 10 : 8)) {
            case 0, 1 -> {
                routers.remove(host);
                cluster.crash(host);
                count("crash");
            }
            case 2 -> isolate(host);
            case 3 -> moveReplicas(host);
            case 4 -> backUp();
            case 5 -> {
                if (seed % 2 == 0 && round >= ROUNDS / 3) {
                    repair(host);
                } else if (seed % 2 == 1) {
                    repairRegistry(host);
                }
            }
            case 8, 9 -> hang(host);
            default -> heal();
        }
        stage.runFor(random.nextInt(2_500));
        if (cluster.up().size() < HOSTS.size() - 1) {
            heal();
        }
    }

    private void operate() {
        if (faults) {
            workload.operate(pick(List.copyOf(routers.values())));
            if (!history.isEmpty() && random.nextInt(10) == 0) {
                int back = random.nextInt(Math.min(history.size(), 1 << random.nextInt(12)));
                resend(history.get(history.size() - 1 - back));
            }
            cluster.scheduler.schedule(random.nextInt(30), this::operate);
        }
    }

    /** Holds back some steps, as a stalled driver would, and delivers them late. */
    private Result update(long group, Command command, WriteView store, Callable<Result> update) throws Exception {
        while (group == hungGroup) {
            long beforeMs = stage.nowMs();
            if (cluster.up().contains(hungHost)) {
                stage.block(hungHost, 100);
            }
            if (stage.nowMs() == beforeMs) {
                break; // this replica is on another host
            }
            count("hung update");
        }
        byte[] bytes = command.copyBytes();
        boolean step = bytes[0] != Envelope.USER && bytes[0] != Envelope.RESIZE && bytes[0] != Envelope.ACCEPT_LOSS;
        boolean stalls = step && new SplittableRandom(seed + 31 * group + 1_000_003 * command.index()).nextInt(40) == 0;
        Sent sent = new Sent(group, bytes);
        if (step && steps.putIfAbsent(group + "/" + command.term() + "/" + command.index(), sent) == null) {
            history.add(sent);
            count(stalls ? "late step" : "step " + bytes[0]);
            if (stalls) {
                cluster.scheduler.schedule(random.nextInt(1 << random.nextInt(14)), () -> resend(sent));
            }
        }
        if (stalls) {
            return Result.of(Envelope.refusal());
        }
        Result result = update.call();
        if (group == Shards.MAP_GROUP) {
            return result;
        }
        if (step) {
            owners.onStep(group, command, ShardState.decode(store.get(RowKeys.state())));
        }
        return mistake.afterUpdate(command, store, result);
    }

    private void resend(Sent sent) {
        if (!cluster.up().isEmpty()) {
            var unused = stage.host(pick(cluster.up())).propose(sent.group, sent.command, SHORT);
        }
    }

    private void isolate(String host) {
        stage.partition(
                List.of(host), HOSTS.stream().filter(id -> !id.equals(host)).toList());
        count("partition");
    }

    /** The updates of one replica do not return until the next {@link #heal}. */
    private void hang(String host) {
        List<Long> groups = cluster.up().contains(host) ? shardGroupsOf(stage.host(host)) : List.of();
        if (!groups.isEmpty()) {
            hungHost = host;
            hungGroup = pick(groups);
        }
    }

    private void heal() {
        hungGroup = 0;
        stage.heal();
        HOSTS.stream().filter(id -> !cluster.up().contains(id)).forEach(this::start);
    }

    private void start(String id) {
        cluster.start(id);
        routers.put(id, cluster.on(id));
    }

    /** Pins a group to three hosts. */
    private void moveReplicas(String without) {
        NodeHost host = stage.host(pick(cluster.up()));
        PlacementConfig config = host.placement().cached();
        List<Long> groups = shardGroupsOf(host);
        if (config != null && !groups.isEmpty()) {
            List<String> others =
                    HOSTS.stream().filter(id -> !id.equals(without)).toList();
            var unused = host.placement()
                    .update(config.withPins(Map.of(pick(groups), others)), SHORT)
                    .thenRun(() -> count("replica move"));
        }
    }

    /** Reads the groups one after another. Some backups are so slow that their suspension ends. */
    private void backUp() {
        String id = pick(cluster.up());
        NodeHost host = stage.host(id);
        long startMs = stage.nowMs();
        int pauseMs = random.nextBoolean() ? 100 : 3_000;
        List<MemoryStore> exports = new ArrayList<>();
        try {
            long token = cluster.await(cluster.service(id).beginBackup(SHORT));
            for (long group : cluster.await(host.groups().list(SHORT)).keySet()) {
                stage.runFor(random.nextInt(pauseMs));
                byte[] dump = cluster.await(host.query(group, new byte[] {ObservedMachine.DUMP}, SHORT));
                if (Shards.isShard(group)) {
                    exports.add(MemoryStore.decode(Objects.requireNonNull(dump)));
                }
            }
            if (mistake != Mistake.BACKUP_IS_NOT_CHECKED) {
                cluster.await(cluster.service(id).finishBackup(token, SHORT));
            }
        } catch (CompletionException e) {
            count("failed backup");
            return;
        }
        count("backup");
        assertThat(exports.stream()
                        .mapToLong(each -> each.state().owned.sizeOf(Ranges.IN))
                        .sum())
                .as("the hashes of a backup")
                .isEqualTo(Ranges.END);
        for (String key : Workload.KEYS) {
            long hash = RowKeys.hash(Lists.bytes(key));
            List<MemoryStore> holders = exports.stream()
                    .filter(each -> each.state().owned.at(hash) == Ranges.IN)
                    .toList();
            assertThat(holders).as("the owners of %s in a backup", key).hasSize(1);
            byte[] list = new Lists()
                    .lookup(new byte[0], new PartitionView(holders.get(0), RowKeys.prefix(hash, Lists.bytes(key))));
            workload.checkList(key, new String(list, UTF_8), startMs, "backup");
        }
    }

    /** Cuts a host off during a resize, and then repairs some of its groups there, which undoes all that it missed. */
    private void repair(String survivor) {
        heal();
        stage.runFor(3_000);
        var unused = cluster.on(survivor).startResize(1 + random.nextInt(6), SHORT);
        stage.runFor(random.nextInt(500));
        long safeMs = stage.nowMs();
        owners.mark();
        TreeSet<Long> chosen = new TreeSet<>();
        for (long group : shardGroupsOf(stage.host(survivor))) {
            if (random.nextBoolean() && isCaughtUp(stage.host(survivor), group)) {
                chosen.add(group);
            }
        }
        if (chosen.contains(Shards.MAP_GROUP) && random.nextInt(3) > 0) {
            chosen.add(Placement.METADATA_GROUP);
        }
        isolate(survivor);
        stage.runFor(random.nextInt(6_000));
        workload.repaired = true;
        stopAndRepair(survivor, chosen);
        for (Workload.Append append : workload.appends) {
            long hash = RowKeys.hash(Lists.bytes(append.key));
            append.mayBeLost |=
                    append.ackedMs >= safeMs && chosen.stream().anyMatch(group -> owners.hasHeldSinceMark(group, hash));
        }
        heal();
        acceptLoss(chosen);
    }

    /**
     * Repairs only the registry, from a replica that has missed the creation of a group. That group's only host starts
     * late. Before that, a backup is taken, or the host is thought to be lost. Nothing may be lost.
     */
    private void repairRegistry(String survivor) {
        heal();
        ShardStatus before = cluster.awaitSettled();
        String late = pick(HOSTS.stream().filter(id -> !id.equals(survivor)).toList());
        long next = cluster.await(new ShardCalls(stage.host(late), TIMEOUT).map()).lastGroup + 1;
        int groups = before.groups().size() + 1;
        boolean interrupted = random.nextBoolean() && interruptCreation(survivor, next, groups);
        isolate(survivor);
        stage.runFor(3_000);
        configure(late, config -> config.withPins(Map.of(next, List.of(late))));
        var unused = cluster.on(late).startResize(groups, SHORT);
        stage.runUntil(() -> shardGroupsOf(stage.host(late)).contains(next), 10_000);
        boolean removed = random.nextBoolean();
        if (removed) {
            stage.runUntil(() -> history.get(history.size() - 1).isTake(next), 10_000);
        }
        stage.runFor(random.nextInt(1 << random.nextInt(removed ? 8 : 14)));
        Set<Long> chosen = new TreeSet<>(Set.of(Placement.METADATA_GROUP));
        boolean forgotten = HOSTS.stream()
                .filter(id -> shardGroupsOf(stage.host(id)).contains(next))
                .toList()
                .equals(List.of(late));
        stopAndRepair(survivor, chosen);
        stage.heal();
        HOSTS.stream().filter(id -> !id.equals(late)).forEach(this::start);
        configure(survivor, config -> withHost(config.withPins(Map.of()), late, removed));
        stage.runFor(random.nextInt(8_000));
        if (!removed) {
            backUp();
        } else if (reconcileUnasked(survivor).contains("no known server has")) {
            count("missing target");
        }
        if (forgotten && !chosen.isEmpty()) {
            count(interrupted ? "uncommitted creation" : "forgotten group");
            assertThat(cluster.up())
                    .as("group %s is not created twice", next)
                    .noneMatch(id -> shardGroupsOf(stage.host(id)).contains(next));
        }
        heal();
        for (int attempt = 0; !configure(survivor, config -> withHost(config, late, false)); attempt++) {
            assertThat(attempt).as("attempts to add %s again", late).isLessThan(60);
            stage.runFor(1_000);
        }
        stage.runFor(5_000); // a group that was thought to be lost registers itself
        assertThat(cluster.awaitSettled().lost()).isEmpty();
    }

    /** Starts a reconciliation as a repaired group would, and returns what it waits for. */
    private String reconcileUnasked(String id) {
        ShardCalls calls = new ShardCalls(stage.host(id), SHORT);
        var unused = calls.map().thenCompose(map -> calls.change(map, next -> next.reconciling = true));
        stage.runFor(8_000);
        return cluster.await(
                calls.report(Shards.MAP_GROUP).thenApply(Report::obstacle).exceptionally(failure -> ""));
    }

    /** Runs until this host, as the registry's leader, has appended the creation of a group on itself. */
    private boolean interruptCreation(String id, long group, int groups) {
        NodeHost host = stage.host(id);
        long registry = Placement.METADATA_GROUP;
        if (!configure(id, config -> config.withPins(Map.of(group, List.of(id))))
                || !cluster.await(host.groups()
                        .transferLeadership(registry, id, SHORT)
                        .handle((done, failure) -> failure == null))) {
            return false;
        }
        stage.runFor(2_000);
        if (!host.groups().hasActiveVoter(registry)) {
            return false;
        }
        long last = host.info(registry).lastIndex();
        var unused = cluster.on(id).startResize(groups, SHORT);
        return stage.runUntil(() -> host.info(registry).lastIndex() > last, 5_000);
    }

    private static PlacementConfig withHost(PlacementConfig config, String id, boolean leaving) {
        return config.withHost(id, new PlacementConfig.Host("", "", leaving));
    }

    /** Leaves in {@code chosen} the groups that could be repaired. */
    private void stopAndRepair(String survivor, Set<Long> chosen) {
        HOSTS.forEach(cluster::crash);
        HOSTS.forEach(routers::remove);
        try (StoppedHost host = stage.stopped(survivor)) {
            List<RepairPlan> plans = host.plans().stream()
                    .filter(plan -> chosen.contains(plan.groupId()) && plan.obstacle() == null)
                    .toList();
            chosen.retainAll(plans.stream().map(RepairPlan::groupId).toList());
            for (RepairPlan plan : plans) {
                host.repair(plan);
                if (plan.groupId() == Placement.METADATA_GROUP) {
                    count("repair of the registry");
                    continue;
                }
                owners.onRepair(plan.groupId(), Envelope.repairsOf(plan.lastTerm()) + 1);
                count(plan.groupId() == Shards.MAP_GROUP ? "repair of the map" : "repair");
            }
        }
        for (String other : HOSTS.stream().filter(id -> !id.equals(survivor)).toList()) {
            try (StoppedHost host = stage.stopped(other)) {
                host.plans().stream()
                        .map(RepairPlan::groupId)
                        .filter(chosen::contains)
                        .forEach(host::discard);
            }
        }
    }

    /** Returns whether the change is known to be stored. */
    private boolean configure(String through, UnaryOperator<PlacementConfig> change) {
        Placement placement = stage.host(through).placement();
        return cluster.await(placement
                .read(SHORT)
                .thenCompose(config -> placement.update(change.apply(Objects.requireNonNull(config)), SHORT))
                .handle((done, failure) -> failure == null));
    }

    private boolean isCaughtUp(NodeHost host, long group) {
        try {
            cluster.await(host.read(group, new byte[] {Envelope.STATE}, SHORT));
            return true;
        } catch (CompletionException e) {
            return false;
        }
    }

    /** Only what a repaired group has held may be reported as lost. */
    private void acceptLoss(Set<Long> repaired) {
        ShardStatus status = cluster.awaitSettled();
        for (Workload.Append append : workload.appends) {
            byte[] key = Lists.bytes(append.key);
            if (status.lost().stream().anyMatch(range -> range.contains(key))) {
                assertThat(repaired)
                        .as("why %s is lost", append.key)
                        .anyMatch(group -> owners.hasHeldSinceMark(group, RowKeys.hash(key)));
                append.mayBeLost = true;
            }
        }
        if (!status.lost().isEmpty()) {
            count("lost range");
            cluster.await(cluster.on("h1").acceptLoss(status.lost(), TIMEOUT));
        }
    }

    private void audit(int groups) {
        ShardStatus status = cluster.awaitSettled();
        assertThat(status.lost()).isEmpty();
        assertThat(status.groups()).hasSize(groups).allMatch(group -> Math.abs(group.share() * groups - 1) < 1e-6);
        Shards shards = cluster.on("h2");
        Workload.KEYS.forEach(key -> workload.checkList(key, cluster.read(shards, key), Long.MAX_VALUE, "final state"));
        workload.checkHistory();
        owners.check();
        NodeHost host = stage.host("h3");
        for (ShardStatus.Group group : status.groups()) {
            byte[] dump = cluster.await(host.query(group.id(), new byte[] {ObservedMachine.DUMP}, TIMEOUT));
            MemoryStore store = MemoryStore.decode(Objects.requireNonNull(dump));
            Ranges owned = store.state().owned;
            assertThat(store.scan(RowKeys.start(0), null, Integer.MAX_VALUE))
                    .as("the rows of group %s are its own", group.id())
                    .allMatch(row -> RowKeys.hasHash(row.key()) && owned.at(RowKeys.hashOf(row.key())) == Ranges.IN);
        }
        stage.runFor(2 * ShardStage.LIMITS.destroyAfterMs());
        Map<Long, GroupState> left = cluster.await(host.groups().list(TIMEOUT));
        assertThat(left).as("retired groups are destroyed").hasSize(groups + 1);
        reached.put("listing", workload.listings);
        reached.put("acknowledged", (int) workload.appends.stream()
                .filter(each -> each.ackedMs < Long.MAX_VALUE)
                .count());
    }

    private static List<Long> shardGroupsOf(NodeHost host) {
        return host.info().groups().stream()
                .map(GroupInfo::groupId)
                .filter(id -> id == Shards.MAP_GROUP || Shards.isShard(id))
                .toList();
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private void count(String situation) {
        reached.merge(situation, 1, Integer::sum);
    }
}
