package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.entities.Command;
import io.flotilla.entities.Entities;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.EventHandlers;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.shards.MoodyAccount.Answer;
import io.flotilla.shards.MoodyAccount.Ask;
import io.flotilla.shards.MoodyAccount.Cancel;
import io.flotilla.shards.MoodyAccount.Change;
import io.flotilla.shards.MoodyAccount.Fill;
import io.flotilla.shards.MoodyAccount.Get;
import io.flotilla.shards.MoodyAccount.Retag;
import io.flotilla.shards.MoodyAccount.Schedule;
import io.flotilla.shards.MoodyAccount.State;
import io.flotilla.shards.MoodyAccount.Transfer;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.ShardItem;
import io.flotilla.shards.format.ShardLimits;
import io.flotilla.shards.operator.ShardInspector;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.Result;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.agrona.IoUtil;

/**
 * One seed for entities: {@link MoodyAccount}s under resizes, crashes, partitions, full disks, late entries, replica
 * moves, a lasting bug and its fix, a restore and a quorum repair. Every second seed has a {@link WrongOverlay}.
 * Two of three seeds have event handlers, which reply, and fail at random.
 * With {@link #withPauses}, handlers also pause across these faults, and across other calls to their key, and a {@link
 * SlowKeysEpisode} runs through them.
 */
final class EntityRun extends ShardFaults {
    static final String PIPELINED = "no call of a busy key waits";
    static final String EQUAL = "replicas stay equal";
    static final String CONTAINED = "a bug harms only its own calls";

    private static final int ROUNDS = 14;
    private static final long LONGEST_PAUSE_MS = 12_000;
    private static final List<String> ACCOUNTS =
            IntStream.range(0, 12).mapToObj(i -> "a" + i).toList();

    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    private record Sent(long group, byte[] command) {}

    /** How often each situation was reached. */
    final Map<String, Integer> reached = new TreeMap<>();

    private final long seed;
    private final boolean pauses;
    private final boolean hasHandlers;
    private final Set<String> asked = new TreeSet<>();
    private final SplittableRandom random;
    private final Stage stage;
    private final EntityHistory history = new EntityHistory();
    private final MoodyAccount.Mood mood = new MoodyAccount.Mood();
    private final WrongOverlay overlay;
    private final List<Sent> sent = new ArrayList<>();
    private final List<Shards> clients = new ArrayList<>();
    private final Map<String, String> lastSchedules = new TreeMap<>();
    private final List<String> divergences = new ArrayList<>();
    private boolean inMemory = true;
    private boolean loaded;
    private int calls;
    private int waitingEntries;
    private int leaderChanges;
    private int moveSteps;
    private final Map<Long, Long> terms = new TreeMap<>();

    EntityRun(long seed, EntityMistake mistake) {
        this(seed, mistake, false);
    }

    private EntityRun(long seed, EntityMistake mistake, boolean pauses) {
        this.pauses = pauses;
        this.seed = seed;
        this.random = new SplittableRandom(seed);
        this.cluster = stageOf(seed, 1 + random.nextInt(3));
        this.stage = cluster.stage;
        this.overlay = new WrongOverlay(random.split(), mistake);
        this.hasHandlers = seed % 3 != 0;
        cluster.sink = hasHandlers ? handlersOf(history::onChange) : history.sink();
        cluster.aroundPreparing = overlay;
        overlay.onCommand = (group, command) -> {
            if (command[0] != Opcode.USER.code() && command[0] != Opcode.EXTENDED.code()) {
                sent.add(new Sent(group, command));
            }
        };
        cluster.around = (group, command, store, update) -> {
            if (pauses && Shards.isShard(group)) {
                leaderChanges += command.term() > terms.getOrDefault(group, 0L) ? 1 : 0;
                terms.merge(group, command.term(), Math::max);
                moveSteps += command.copyBytes()[0] == Opcode.GIVE.code() ? 1 : 0;
            }
            Result result = update.call();
            waitingEntries += Envelope.isRefusal(result.data()) ? 1 : 0;
            if (Shards.isShard(group) && command.index() % (inMemory ? 100 : 500) == 0) {
                String problem = LookupTables.difference(store);
                if (!problem.isEmpty()) {
                    divergences.add(problem);
                }
            }
            return result;
        };
    }

    /** On RocksDB, because a state in memory is locked during a lookup, so that no call is detached. */
    static EntityRun withPauses(long seed, Path directory) {
        return new EntityRun(seed, EntityMistake.NONE, true).onRocksDb(directory);
    }

    EntityRun onRocksDb(Path directory) {
        cluster.useRocksDb(directory);
        inMemory = false;
        return this;
    }

    EntityRun run() {
        try {
            cluster.bootstrap();
            stage.setDelays(pick(List.of(0L, 2L, 20L)));
            clients.add(Shards.of(cluster.client("web"), cluster.scheduler));
            clients.add(Shards.of(cluster.client("web"), cluster.scheduler));
            checkPipelining();
            overlay.percent = seed % 2 == 0 ? 3 : 0;
            mood.throwsPercent = 10;
            mood.asks = hasHandlers;
            mood.pause = pauses ? this::pauseSometimes : account -> {};
            startLoad();
            SlowKeysEpisode slowKeys = pauses ? new SlowKeysEpisode(cluster, clients.get(0)) : null;
            for (int round = 0; round < ROUNDS; round++) {
                injectFault();
                compareReplicas();
            }
            heal();
            if (slowKeys != null) {
                endPauses(slowKeys);
            }
            deployBugAndFix();
            audit();
            if (inMemory) {
                startLoad();
                restore();
                audit();
            }
            repair();
            return this;
        } finally {
            cluster.close();
        }
    }

    private ShardStage stageOf(long stageSeed, int groups) {
        ShardStage next = new ShardStage(stageSeed, groups, pauses);
        SplittableRandom draws = random.split();
        next.limits = new ShardLimits(2_000, 4 << 20, ShardStage.LIMITS.step(), 30_000, 30_000);
        next.machinesOf =
                id -> Entities.of(new MoodyAccount(draws, mood, HOSTS.indexOf(id) % 2), new SlowKeysEpisode.Meter(next))
                        .get();
        return next;
    }

    /** The broken account's events fail too, until the fix. */
    private EventHandlers handlersOf(EventHandlers.Handler<Change> onChange) {
        SplittableRandom draws = random.split();
        return EventHandlers.builder()
                .concurrency(1 + draws.nextInt(8))
                .on(Change.class, onChange)
                .reply(Ask.class, (ask, event) -> {
                    if (!asked.add(event.id())) {
                        count("repeated event");
                    }
                    if (draws.nextInt(100) < mood.throwsPercent / 2
                            || event.entityId().equals(mood.brokenAccount)) {
                        throw new IOException("the provider is down");
                    }
                    return new Answer(ask.call());
                })
                .build();
    }

    /** Without faults, one key takes a stream of calls, with repetitions of their request ids. */
    private void checkPipelining() {
        EntityClient<MoodyAccount> accounts = EntityClient.of(clients.get(0), MoodyAccount.class);
        String account = ACCOUNTS.get(0);
        stage.runFor(10_000);
        cluster.await(history.watch(account, "first", () -> accounts.call(account, "first", new Retag("first", "t"))));
        waitingEntries = 0;
        List<CompletableFuture<?>> all = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            String call = "hot" + (i % 10 == 9 ? i - 1 - random.nextInt(9) : i);
            all.add(history.watch(account, call, () -> accounts.call(account, call, new Retag(call, call))));
            stage.runFor(i % 4 == 0 ? 1 : 0);
        }
        all.forEach(each -> assertThat(cluster.await(each)).isNull());
        assertThat(waitingEntries).as(PIPELINED).isZero();
    }

    /** Most pauses end while their callers wait. Some outlast the snapshot, so that the key counts as hung. */
    private void pauseSometimes(String account) {
        if (random.nextInt(25) > 0) {
            return;
        }
        long ms = random.nextInt(15) == 0 ? LONGEST_PAUSE_MS : 20 + random.nextInt(1 << (6 + random.nextInt(7)));
        long startMs = stage.nowMs();
        int callsBefore = calls;
        int changesBefore = leaderChanges;
        int movesBefore = moveSteps;
        if (ms == LONGEST_PAUSE_MS) {
            history.onHang(account);
        }
        cluster.work(ms);
        if (stage.nowMs() > startMs && calls > callsBefore) {
            count(ms == LONGEST_PAUSE_MS ? "hung handler" : "slow handler");
            if (leaderChanges > changesBefore) {
                count("pause across an election");
            }
            if (moveSteps > movesBefore) {
                count("pause across a move");
            }
        }
    }

    private void endPauses(SlowKeysEpisode slowKeys) {
        mood.pause = account -> {};
        stage.runFor(LONGEST_PAUSE_MS);
        cluster.awaitSettled();
        int wrongPercent = overlay.percent;
        overlay.percent = 0; // a lasting fault
        slowKeys.checkRecovery();
        overlay.percent = wrongPercent;
        count("recovery of slow keys");
    }

    private void startLoad() {
        loaded = true;
        operate();
    }

    private void operate() {
        if (!loaded) {
            return;
        }
        String account = ACCOUNTS.get(random.nextInt(1 + random.nextInt(ACCOUNTS.size())));
        for (int burst = random.nextInt(8) == 0 ? 6 : 1; burst > 0; burst--) {
            String call = "c" + ++calls;
            if (random.nextInt(8) == 0) {
                var unused = history.watch(account, "", () -> anyClient().query(account, new Get()));
            } else {
                attempt(account, call, commandFor(account, call), random.nextInt(4) > 0, 3);
            }
        }
        if (!sent.isEmpty() && !cluster.up().isEmpty() && random.nextInt(10) == 0) {
            Sent late = sent.get(sent.size() - 1 - random.nextInt(Math.min(sent.size(), 1 << random.nextInt(10))));
            var unused =
                    stage.host(pick(cluster.up())).propose(late.group, late.command, ShardRun.SHORT, Routing.FORWARD);
            count(late.command[0] == Opcode.RECORDED.code() ? "forged recording" : "late entry");
        }
        cluster.scheduler.schedule(random.nextInt(80), this::operate);
    }

    private Command<State> commandFor(String account, String call) {
        int choice = random.nextInt(100);
        if (choice < 55) {
            return new Transfer(call, pick(ACCOUNTS), 1 + random.nextInt(60));
        } else if (choice < 80) {
            return new Retag(call, "t" + random.nextInt(10));
        } else if (choice < 92) {
            lastSchedules.put(account, call);
            return new Schedule(call, random.nextInt(3_000));
        }
        return choice < 99 ? new Cancel(call, lastSchedules.getOrDefault(account, "")) : new Fill(call);
    }

    /** A call with a request id is repeated after most failures, and sometimes after its result or beside it. */
    private void attempt(String account, String call, Command<State> command, boolean hasId, int left) {
        var unused = history.watch(
                        account,
                        call,
                        () -> hasId
                                ? anyClient().call(account, call, command)
                                : anyClient().call(account, command))
                .thenAccept(failure -> {
                    if (hasId && left > 0 && loaded && random.nextInt(failure == null ? 10 : 2) == 0) {
                        attempt(account, call, command, true, left - 1);
                    }
                });
        if (hasId && left > 0 && random.nextInt(20) == 0) {
            attempt(account, call, command, true, 0);
        }
    }

    private EntityClient<MoodyAccount> anyClient() {
        return EntityClient.of(pick(clients), MoodyAccount.class)
                .withTimeout(random.nextInt(10) == 0 ? Duration.ofMillis(1 + random.nextInt(200)) : ShardRun.SHORT);
    }

    private void injectFault() {
        if (random.nextInt(3) > 0) {
            var unused = cluster.on(pick(cluster.up())).startResize(1 + random.nextInt(5), ShardRun.SHORT);
        }
        stage.runFor(random.nextInt(600));
        String host = pick(cluster.up());
        List<String> others = HOSTS.stream().filter(id -> !id.equals(host)).toList();
        List<Long> groups = ShardRun.shardGroupsOf(host(host));
        PlacementConfig config = host(host).placement().cached();
        String fault =
                pick(List.of("crash", "crash", "partition", "replica move", "transfer", "full disk", "stall", "heal"));
        switch (fault) {
            case "crash" -> cluster.crash(host);
            case "partition" -> stage.partition(List.of(host), others);
            case "replica move" -> {
                if (config != null && !groups.isEmpty()) {
                    var unused = host(host)
                            .placement()
                            .update(config.withPins(Map.of(pick(groups), others)), ShardRun.SHORT);
                }
            }
            case "transfer" ->
                groups.forEach(group -> {
                    var unused = host(host).transferLeadership(group, host, ShardRun.SHORT);
                });
            case "full disk" -> stage.disk(host).setFull(true);
            case "stall" -> stage.hangStore(host, true);
            default -> heal();
        }
        count(fault);
        stage.runFor(random.nextInt(3_000));
        if (fault.equals("full disk")) {
            stage.disk(host).setFull(false);
            assertThat(stage.runUntil(() -> !host(host).health().has(ProblemKind.LOG_STORE_FULL), TIMEOUT.toMillis()))
                    .as("a host notices free space")
                    .isTrue();
        } else if (fault.equals("stall")) {
            stage.hangStore(host, false);
        }
        if (cluster.up().size() < HOSTS.size() - 1) {
            heal();
        }
    }

    private void heal() {
        stage.heal();
        HOSTS.stream().filter(id -> !cluster.up().contains(id)).forEach(cluster::start);
    }

    private void compareReplicas() {
        NodeHost host = host(pick(cluster.up()));
        for (long group : ShardRun.shardGroupsOf(host)) {
            var unused = host.groups().checkConsistency(group, ShardRun.SHORT).thenAccept(report -> {
                if (!report.divergent().isEmpty()) {
                    divergences.add(report.toString());
                } else if (report.hashes().size() > 1) {
                    count("compared hashes");
                }
            });
        }
        assertThat(divergences).as(EQUAL).isEmpty();
    }

    /** One account's messages and timers throw through a resize. Status names it, and the other accounts go on. */
    private void deployBugAndFix() {
        // A resize from the faults may still be in flight, and would replace the resize below.
        stage.runFor(2 * ShardRun.SHORT.toMillis());
        cluster.awaitSettled();
        String broken = pick(ACCOUNTS);
        mood.brokenAccount = broken;
        mood.throwsPercent = 0;
        EntityClient<MoodyAccount> accounts = EntityClient.of(clients.get(0), MoodyAccount.class);
        cluster.await(history.watch(broken, "bug", () -> accounts.call(broken, "bug", new Schedule("bug", 0))));
        cluster.await(cluster.on("h1").resize(1 + random.nextInt(5), TIMEOUT));
        stage.runFor(5_000);
        for (String account : ACCOUNTS) {
            String call = "beside-" + account;
            assertThat(cluster.await(
                            history.watch(account, call, () -> accounts.call(account, call, new Retag(call, "t")))))
                    .as(CONTAINED)
                    .isNull();
        }
        ShardInspector inspector = ShardInspector.of(host("h1"), cluster.scheduler);
        assertThat(cluster.await(inspector.backlog(null, 1, TIMEOUT)).items())
                .as("status names a failed timer")
                .anyMatch(found -> found.item().kind() == ShardItem.Kind.TIMER
                        && new String(found.item().key(), UTF_8).equals("account/" + broken)
                        && !found.item().note().isEmpty());
        mood.brokenAccount = "";
        for (String id : HOSTS) {
            cluster.crash(id);
            cluster.start(id);
            stage.runFor(random.nextInt(1_000));
        }
        count("lasting bug");
    }

    /** Backs up under load. The restored service has all that was acknowledged, balances, and takes calls. */
    private void restore() {
        stage.runFor(3_000);
        Path directory = RestoreEpisode.temporaryDirectory();
        ShardStage restored = stageOf(seed + 1, 1);
        try {
            Map<String, Long> floors = new TreeMap<>();
            ACCOUNTS.forEach(account -> floors.put(account, history.floorOf(account)));
            RestoreEpisode.importInto(restored, RestoreEpisode.export(cluster, directory));
            restored.sink = hasHandlers ? handlersOf((change, event) -> {}) : EventSink.forEach(event -> {});
            restored.bootstrap();
            EntityClient<MoodyAccount> accounts = EntityClient.of(restored.on("h1"), MoodyAccount.class);
            var unused = restored.on("h1").startResize(1 + random.nextInt(5), TIMEOUT);
            floors.forEach((account, floor) -> assertThat(
                            restored.await(accounts.call(account, new Retag("restored", "t")))
                                    .sequence())
                    .as("a backup has what was acknowledged")
                    .isGreaterThan(floor));
            EntityHistory.checkTotal(drain(restored));
            count("restore");
        } catch (RestoreEpisode.MovedMeanwhile e) {
            count("failed backup");
        } finally {
            restored.close();
            IoUtil.delete(directory.toFile(), false);
        }
    }

    private void audit() {
        loaded = false;
        overlay.percent = 0;
        mood.throwsPercent = 0;
        stage.runFor(2 * ShardRun.SHORT.toMillis());
        history.check(drain(cluster), this::count);
        compareReplicas();
        stage.runFor(ShardRun.SHORT.toMillis());
        assertThat(divergences).as(EQUAL).isEmpty();
    }

    /** The survivor has the whole log, so the repair loses nothing, and the history continues. */
    private void repair() {
        String survivor = pick(HOSTS);
        stopAndRepair(survivor, Shards::isShard);
        heal();
        mood.throwsPercent = 10;
        startLoad();
        stage.runFor(10_000);
        audit();
        count("repair");
    }

    /** Waits until no message, event or timer is left, and returns the states. */
    private static Map<String, State> drain(ShardStage own) {
        for (int second = 0; ; second += 2) {
            ShardStatus status = own.awaitSettled();
            if (status.groups().stream()
                    .map(group -> Objects.requireNonNull(group.hidden()))
                    .allMatch(hidden -> hidden.events() + hidden.messages() + hidden.timers() == 0)) {
                break;
            }
            assertThat(second)
                    .as("%s: everything ends after the fix: %s", CONTAINED, status)
                    .isLessThan(300);
            own.stage.runFor(2_000);
        }
        EntityClient<MoodyAccount> accounts = EntityClient.of(own.on("h2"), MoodyAccount.class);
        Map<String, State> states = new TreeMap<>();
        ACCOUNTS.forEach(account -> states.put(account, own.await(accounts.query(account, new Get()))));
        return states;
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private void count(String situation) {
        reached.merge(situation, 1, Integer::sum);
    }
}
