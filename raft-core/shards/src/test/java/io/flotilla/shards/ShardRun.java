package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.GroupCaller;
import io.flotilla.GroupInfo;
import io.flotilla.GroupState;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.RocksDbMetric;
import io.flotilla.rocksdb.TinyFilters;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.machine.MemoryStore;
import io.flotilla.shards.operator.ShardInspector;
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
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * One seed: resizes under load, crashes, partitions, late steps, replica moves, backups and quorum repairs. Three seeds
 * in four start in an old format, 1, 2 or 3, whose log the replicas later replay.
 */
final class ShardRun {
    /** Only entities use format 5. */
    private static final int NEWEST_FORMAT = 4;

    static final Duration SHORT = Duration.ofSeconds(5);
    static final String EQUAL_HASHES = "replicas with and without filters have equal state hashes";
    private static final int ROUNDS = 24;
    private static final String UNEQUAL = "unequal hashes";
    private static final String STALE = "stale hot key";

    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    private record Sent(long group, byte[] command) {
        boolean isTake(long target) {
            return group == target && command[0] == Opcode.TAKE.code();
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
    private final FeatureChecks features;
    private final Bank bank;
    private final Owners owners = new Owners();
    private final Map<String, Shards> routers = new TreeMap<>();
    /** Every step that a driver has sent, by group and index. */
    private final Map<String, Sent> steps = new TreeMap<>();

    private final List<Sent> history = new ArrayList<>();
    /** The attempts and settlements of the relays, and the entries that fire timers. */
    private final List<Sent> deliveries = new ArrayList<>();

    private boolean usesMessages;
    private boolean inMemory = true;
    private boolean faults = true;
    private String hungHost = "";
    private long hungGroup;
    /** Whether the application has its bug. */
    private boolean buggy;
    /** The group and index of the command that meets it; empty until one does. */
    private String fatalCommand = "";

    ShardRun(long seed, Mistake mistake) {
        this.seed = seed;
        this.mistake = mistake;
        this.random = new SplittableRandom(seed);
        this.cluster = new ShardStage(seed, 1 + random.nextInt(3), mayHang());
        this.stage = cluster.stage;
        this.workload = new Workload(cluster.scheduler, random.split());
        this.features = new FeatureChecks(cluster, workload, random.split(), this::count);
        workload.usesFeatures = oldFormat() >= 2;
        this.bank = new Bank(cluster, random.split(), this::count);
        cluster.stateFormat = oldFormat();
        usesMessages = oldFormat() >= 3;
        features.echoes = usesMessages;
        workload.hasSortKeys = usesMessages;
        cluster.around = this::update;
        cluster.afterLookup = mistake::afterLookup;
    }

    /** Real files are slow, and their sizes can make two runs of a seed differ. */
    ShardRun onRocksDb(Path directory) {
        cluster.useRocksDb(directory);
        inMemory = false;
        cluster.onHotKey = this::compareHotKey;
        return this;
    }

    /** Plants a false "absent" in the filters of one host. Call it before {@link #onRocksDb}. */
    ShardRun withFiltersThatLoseKeys() {
        cluster.filtersLoseKeys = true;
        return this;
    }

    /** Builds the filters that are due, and compares the replicas of the groups that can answer now. */
    private void checkFilters() {
        if (inMemory) {
            return;
        }
        HOSTS.forEach(id -> TinyFilters.build(cluster.databases(id)));
        reached.put("filtered get", (int) HOSTS.stream()
                .mapToDouble(id -> cluster.databases(id).metric(RocksDbMetric.FILTERED_GETS))
                .sum());
        NodeHost host = stage.host(cluster.up().get(0));
        for (long group : shardGroupsOf(host)) {
            var unused = host.groups().checkConsistency(group, SHORT).thenAccept(report -> {
                if (report.hashes().size() > 1) {
                    count(report.divergent().isEmpty() ? "compared hashes" : UNEQUAL);
                }
            });
        }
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
        assertThat(reached).as(EQUAL_HASHES).doesNotContainKey(UNEQUAL);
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
        if (inMemory) {
            new NeighboursEpisode(seed, mistake).play();
            count("busy neighbours");
        }
        return this;
    }

    /** Calls that can hang need threads, which are slow, so only some seeds have them. */
    private boolean mayHang() {
        return seed % 5 == 0;
    }

    /** The format of the groups at the start: today's, or that of release 0.8, 0.9 or 0.7. */
    private int oldFormat() {
        return List.of(NEWEST_FORMAT, 2, 3, 1).get((int) (seed % 4));
    }

    private void runRounds() {
        cluster.bootstrap();
        stage.setDelays(List.of(0L, 2L, 20L).get(random.nextInt(3)));
        GroupCaller client = mistake.wrap(cluster.client("web"));
        routers.put("client", Shards.of(client, cluster.scheduler));
        HOSTS.forEach(id -> routers.put(id, cluster.on(id)));
        operate();
        skipEvents(ShardInspector.of(cluster.client("ops"), cluster.scheduler));
        for (int round = 0; round < ROUNDS; round++) {
            if (random.nextInt(3) > 0) {
                var unused = cluster.on(pick(cluster.up())).startResize(1 + random.nextInt(6), SHORT);
            }
            stage.runFor(random.nextInt(600));
            if (oldFormat() < NEWEST_FORMAT && round == ROUNDS / 3) {
                upgrade();
            }
            features.refusedKey = round >= ROUNDS / 2 ? Workload.KEYS.get((int) (seed % 10)) : "";
            injectFault(round);
            checkFilters();
            owners.check(); // first, because a second owner also breaks the later checks
            features.check();
            workload.checkCalls();
            bank.check();
            checkHotKey();
        }
        fillDisks();
        throwUntilFixed();
        stopSink();
        faults = false;
        heal();
        int groups = 1 + random.nextInt(5);
        stage.runFor(10_000);
        new LargeKeyEpisode(this, cluster).play();
        cluster.await(cluster.on("h1").startResize(groups, TIMEOUT));
        audit(groups);
        new LastingFault(this, cluster, mistake).check(seed);
    }

    private void injectFault(int round) {
        String host = pick(HOSTS);
        RepairEpisodes repairs = new RepairEpisodes(this, cluster, stage, random, workload, owners, bank);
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
                if (seed % 2 == 0 && round >= ROUNDS / 3 && random.nextInt(3) == 0) {
                    repairs.forgetHost(host);
                } else if (seed % 2 == 0 && round >= ROUNDS / 3) {
                    repairs.repair(host);
                } else if (seed % 2 == 1) {
                    repairs.repairRegistry(host);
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

    /** One log's disk fills during a resize, and then all state disks run low. The resize waits, but no key does. */
    private void fillDisks() {
        heal();
        var unused = cluster.on("h1").startResize(1 + random.nextInt(6), SHORT);
        String full = pick(HOSTS);
        stage.runFor(random.nextInt(300));
        stage.disk(full).setFull(true);
        stage.runFor(random.nextInt(1_000));
        cluster.lowDisks.addAll(HOSTS);
        stage.runFor(random.nextInt(1_000));
        stage.disk(full).setFull(false);
        NodeHost freed = stage.host(full);
        assertThat(stage.runUntil(() -> !freed.health().has(ProblemKind.LOG_STORE_FULL), TIMEOUT.toMillis()))
                .as("a host notices free space")
                .isTrue();
        checkAllKeys("state on low disks");
        if (cluster.await(cluster.on("h1").status(TIMEOUT))
                .problems()
                .toString()
                .contains("no space")) {
            count("move without room");
        }
        cluster.lowDisks.clear();
    }

    /** A command throws during a resize. A rolling restart with the fix needs no other call. */
    private void throwUntilFixed() {
        buggy = true;
        stage.runFor(500 + random.nextInt(3_000));
        buggy = false;
        for (String id : HOSTS) {
            cluster.crash(id);
            start(id);
            stage.runFor(random.nextInt(500));
        }
        checkAllKeys("state after the fix");
    }

    /**
     * All hosts restart on old data, replay their logs, and raise the format by themselves. Calls that need the new
     * format arrive before their groups have it.
     */
    private void upgrade() {
        heal();
        stopAll();
        cluster.stateFormat = ShardState.NEWEST_FORMAT;
        workload.usesFeatures = true;
        usesMessages = true;
        for (String id : HOSTS) {
            start(id);
            stage.runFor(random.nextInt(2_000));
        }
        count("upgrade from format " + oldFormat());
    }

    /** The sink stays down during a resize and a backup. Health must say so, and no key may wait. */
    private void stopSink() {
        features.sinkIsDown = true;
        stage.runFor(3_000);
        var unused = cluster.on("h1").startResize(1 + random.nextInt(6), SHORT);
        for (int second = 0; !reportsSink(); second++) {
            assertThat(second).as("health reports a sink that is down").isLessThan(60);
            stage.runFor(1_000);
        }
        checkAllKeys("state without a sink");
        if (inMemory && seed % 2 == 0) {
            new RestoreEpisode(this, cluster, workload, features, bank, seed).check();
        }
        features.sinkIsDown = false;
    }

    private boolean reportsSink() {
        return HOSTS.stream()
                .anyMatch(id -> cluster.service(id).health.problems().stream()
                        .anyMatch(problem -> problem.kind() == ProblemKind.EVENTS_WAIT));
    }

    private void checkAllKeys(String what) {
        long startMs = stage.nowMs();
        Shards shards = cluster.on("h1");
        Map<String, CompletableFuture<byte[]>> reads = new TreeMap<>();
        Workload.KEYS.forEach(key -> reads.put(
                key, shards.read(Lists.bytes(key), new byte[0], TIMEOUT).thenApply(Objects::requireNonNull)));
        reads.forEach((key, read) -> workload.checkList(key, new String(cluster.await(read), UTF_8), startMs, what));
    }

    private void operate() {
        if (faults) {
            workload.operate(() -> pick(List.copyOf(routers.values())));
            if (usesMessages && random.nextInt(12) == 0) {
                bank.transfer(pick(List.copyOf(routers.values())));
            }
            resendAny(history);
            resendAny(deliveries);
            cluster.scheduler.schedule(random.nextInt(30), this::operate);
        }
    }

    private void skipEvents(ShardInspector inspector) {
        if (faults) {
            features.skipAnyEvent(inspector);
            cluster.scheduler.schedule(random.nextInt(5_000), () -> skipEvents(inspector));
        }
    }

    private void resendAny(List<Sent> sent) {
        if (!sent.isEmpty() && random.nextInt(10) == 0) {
            resend(sent.get(sent.size() - 1 - random.nextInt(Math.min(sent.size(), 1 << random.nextInt(12)))));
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
        if (buggy && bytes[0] == Opcode.USER.code()) {
            String place = group + "/" + command.index();
            fatalCommand = fatalCommand.isEmpty() ? place : fatalCommand;
            if (fatalCommand.equals(place)) {
                update.call(); // its writes must not last
                count("thrown command");
                throw new IllegalStateException("a bug");
            }
        }
        boolean step = bytes[0] != Opcode.USER.code()
                && bytes[0] != Opcode.EXTENDED.code()
                && bytes[0] != Opcode.RESIZE.code()
                && bytes[0] != Opcode.ACCEPT_LOSS.code()
                && bytes[0] != Opcode.SURVIVORS.code();
        boolean stalls = step && new SplittableRandom(seed + 31 * group + 1_000_003 * command.index()).nextInt(40) == 0;
        Sent sent = new Sent(group, bytes);
        boolean delivery =
                bytes[0] == Opcode.DELIVER.code() || bytes[0] == Opcode.SETTLE.code() || bytes[0] == Opcode.FIRE.code();
        if (step && steps.putIfAbsent(group + "/" + command.term() + "/" + command.index(), sent) == null) {
            (delivery ? deliveries : history).add(sent);
            count(stalls ? "late step" : "step " + bytes[0]);
            if (stalls) {
                cluster.scheduler.schedule(random.nextInt(1 << random.nextInt(14)), () -> resend(sent));
            }
        }
        if (stalls) {
            return Result.of(Envelope.refusal());
        }
        if (group == Shards.MAP_GROUP) {
            return update.call();
        }
        Result result = mistake.update(command, store, () -> mistake.onMessages(command, store, update));
        if (step && bytes[0] != Opcode.DELIVERED.code() && !delivery) {
            ShardState state = ShardState.decode(store.get(RowKeys.state()));
            owners.onStep(group, command, state);
        }
        if (bytes[0] == Opcode.RESOLVE.code() || command.index() % (inMemory ? 50 : 500) == 0) {
            features.checkTables(group, store);
        }
        return result;
    }

    private void resend(Sent sent) {
        if (!cluster.up().isEmpty()) {
            var unused = stage.host(pick(cluster.up())).propose(sent.group, sent.command, SHORT, Routing.FORWARD);
        }
    }

    void isolate(String host) {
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

    void heal() {
        hungGroup = 0;
        stage.heal();
        HOSTS.stream().filter(id -> !cluster.up().contains(id)).forEach(this::start);
    }

    void start(String id) {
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

    void backUp() {
        new BackupEpisode(this, cluster, random, workload, bank, mistake).check();
    }

    void stopAll() {
        HOSTS.forEach(cluster::crash);
        HOSTS.forEach(routers::remove);
    }

    boolean hasJustTaken(long target) {
        return history.get(history.size() - 1).isTake(target);
    }

    private void audit(int groups) {
        ShardStatus status = cluster.awaitSettled();
        assertThat(status.lost()).isEmpty();
        assertThat(status.groups()).hasSize(groups).allMatch(group -> Math.abs(group.share() * groups - 1) < 1e-6);
        Shards shards = cluster.on("h2");
        Workload.KEYS.forEach(key -> workload.checkList(key, cluster.read(shards, key), Long.MAX_VALUE, "final state"));
        workload.checkHistory();
        features.checkOtherKeys();
        features.audit();
        bank.audit();
        owners.check();
        NodeHost host = stage.host("h3");
        for (ShardStatus.Group group : status.groups()) {
            byte[] dump = cluster.await(host.query(group.id(), new byte[] {ObservedMachine.DUMP}, TIMEOUT));
            MemoryStore store = MemoryStore.decode(Objects.requireNonNull(dump));
            Ranges owned = store.state().owned;
            assertThat(store.state().format()).as("the format turns itself on").isEqualTo(NEWEST_FORMAT);
            features.checkTables(group.id(), store);
            assertThat(store.scan(RowKeys.start(0), null, Integer.MAX_VALUE))
                    .as("the rows of group %s are its own", group.id())
                    .allMatch(row -> RowKeys.hasHash(row.key()) && owned.at(RowKeys.hashOf(row.key())) == Ranges.IN);
        }
        features.check();
        stage.runFor(2 * ShardStage.LIMITS.destroyAfterMs());
        Map<Long, GroupState> left = cluster.await(host.groups().list(TIMEOUT));
        assertThat(left).as("retired groups are destroyed").hasSize(groups + 1);
        reached.put("read after a repair", workload.readsAfterRepair);
        reached.put("listing", workload.listings);
        reached.put("ordered search", workload.sorted.completed);
        reached.put("bulk load", workload.loads);
        reached.put("search", workload.searches);
        reached.put("failure in a search", workload.reportedFailures);
        reached.put("repeated request", workload.repeatedRequests);
        reached.put("rejected command", workload.rejections);
        reached.put("acknowledged", (int) workload.appends.stream()
                .filter(each -> each.ackedMs < Long.MAX_VALUE)
                .count());
    }

    static List<Long> shardGroupsOf(NodeHost host) {
        return host.info().groups().stream()
                .map(GroupInfo::groupId)
                .filter(id -> id == Shards.MAP_GROUP || Shards.isShard(id))
                .toList();
    }

    <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    void count(String situation) {
        reached.merge(situation, 1, Integer::sum);
    }
}
