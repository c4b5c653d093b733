package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.entities.EntityClient;
import io.flotilla.request.LeaderCalls;
import io.flotilla.shards.Providers.Job;
import io.flotilla.shards.events.HandlerSink;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;

/**
 * One seed with two types of event handler under a steady load. The provider of mails hangs permanently, and that of
 * charges is quick. Planned changes of leader come first, and then faults between them.
 */
final class ProviderRun extends ShardFaults {
    static final String BOUNDED = "a hung type delays the other only for a bounded time";
    static final String UNDOUBLED = "a planned change of leader doubles no call";

    /** A fault in the service, and the invariant that it breaks. */
    enum Mistake {
        NONE(""),
        TYPES_SHARE_A_QUEUE(BOUNDED),
        TRANSFERS_DO_NOT_WAIT(UNDOUBLED);

        final String invariant;

        Mistake(String invariant) {
            this.invariant = invariant;
        }
    }

    private static final List<String> PLANNED = List.of("drain", "restart", "stop", "transfer");
    private static final List<String> FAULTS = List.of("crash", "partition", "stall", "resize");
    private static final int CHARGED_IDS = 20;
    /** Fewer than the waiting ids that stop a group. */
    private static final int MAX_MAILS = 600;

    private static final long RECOVERY_MS = 15_000;

    /** How often each situation was reached. */
    final Map<String, Integer> reached = new TreeMap<>();

    private final SplittableRandom random;
    private final Mistake mistake;
    private final long sinkTimeoutMs;
    private final Providers providers;
    /** By number, when each charge that was sent without a fault was acknowledged. */
    private final Map<Integer, Long> acknowledgedMs = new TreeMap<>();

    private final Map<String, List<Integer>> acknowledged = new TreeMap<>();
    private boolean loaded = true;
    private boolean faulty;
    private int charges;
    private int mails;

    ProviderRun(long seed, Mistake mistake) {
        this.random = new SplittableRandom(seed);
        this.mistake = mistake;
        this.sinkTimeoutMs = seed % 2 == 0 ? 2_000 : 6_000;
        this.cluster = new ShardStage(seed, 1);
        this.providers = new Providers(cluster, 32 + random.nextInt(33));
        cluster.adjust = builder -> builder.sinkTimeout(Duration.ofMillis(sinkTimeoutMs));
        if (mistake == Mistake.TYPES_SHARE_A_QUEUE) {
            cluster.sink = new OneType((HandlerSink) Objects.requireNonNull(cluster.sink));
        }
    }

    ProviderRun run() {
        try (providers) {
            EntityClient<Job> jobs = providers.start(1 + random.nextInt(4));
            cluster.stage.setDelays(pick(List.of(0L, 2L, 20L)));
            operate(jobs.withTimeout(ShardRun.SHORT));
            for (int round = 0; round < 6; round++) {
                changeLeaders();
                assertThat(providers.doubled).as(UNDOUBLED).isEmpty();
            }
            for (int round = 0; round < 4; round++) {
                injectFault();
                changeLeaders();
            }
            loaded = false;
            cluster.stage.runFor(RECOVERY_MS);
            assertThat(providers.warnings()).as("status names the hung type").contains("job/Mail");
            acknowledged.forEach((id, numbers) -> assertThat(cluster.await(jobs.query(id, new Job.Get())))
                    .as("each charge gets one reply")
                    .doesNotHaveDuplicates()
                    .containsAll(numbers));
            reached.put("repeated charge", providers.doubled.size());
            return this;
        }
    }

    private void operate(EntityClient<Job> jobs) {
        if (!loaded) {
            return;
        }
        int number = ++charges;
        String id = "charge" + random.nextInt(CHARGED_IDS);
        var unused = jobs.call(id, Providers.charge(number, random.nextInt(400)))
                .thenRun(() -> {
                    acknowledged.computeIfAbsent(id, any -> new ArrayList<>()).add(number);
                    if (!faulty) {
                        acknowledgedMs.put(number, cluster.stage.nowMs());
                    }
                });
        for (int i = 0; i < 2 && mails < MAX_MAILS; i++) {
            var unusedMail = jobs.call("mail" + ++mails, Providers.mail(BlockingCalls.FOREVER));
        }
        cluster.scheduler.schedule(random.nextInt(200), () -> operate(jobs));
    }

    private void changeLeaders() {
        if (mistake == Mistake.TRANSFERS_DO_NOT_WAIT) {
            HOSTS.forEach(id -> host(id).hooks().leadership().setCalls(LeaderCalls.NONE));
        }
        cluster.stage.runFor(1_000 + random.nextInt(3_000));
        String id = pick(HOSTS);
        String change = pick(PLANNED);
        switch (change) {
            case "transfer" ->
                ShardRun.shardGroupsOf(host(id)).forEach(group -> {
                    var unused = host(id).transferLeadership(group, id, TIMEOUT);
                });
            case "stop" -> {
                cluster.await(cluster.service(id).finishHandlers(Duration.ofSeconds(10)));
                cluster.await(host(id).drain(Duration.ofSeconds(2)));
            }
            default -> cluster.await(host(id).drain(TIMEOUT));
        }
        if (change.equals("restart") || change.equals("stop")) {
            cluster.crash(id);
            cluster.start(id);
        } else {
            host(id).undrain();
        }
        reached.merge(change, 1, Integer::sum);
        cluster.stage.runFor(2 * sinkTimeoutMs + 3_000);
        checkDelays();
    }

    /** A charge can wait for the last moment of its group's hand-over, and for that of the balancer's move back. */
    private static long boundMs() {
        return 5_000;
    }

    private void checkDelays() {
        long nowMs = cluster.stage.nowMs();
        assertThat(acknowledgedMs).isNotEmpty();
        acknowledgedMs.forEach((number, ms) -> assertThat(providers.chargedMs.getOrDefault(number, nowMs) - ms)
                .as("%s: charge %d", BOUNDED, number)
                .isLessThan(boundMs()));
    }

    private void injectFault() {
        faulty = true;
        acknowledgedMs.clear();
        String id = pick(HOSTS);
        String fault = pick(FAULTS);
        switch (fault) {
            case "crash" -> cluster.crash(id);
            case "partition" ->
                cluster.stage.partition(
                        List.of(id),
                        HOSTS.stream().filter(other -> !other.equals(id)).toList());
            case "stall" -> cluster.stage.hangStore(id, true);
            default -> cluster.await(cluster.on(id).resize(1 + random.nextInt(4), TIMEOUT));
        }
        reached.merge(fault, 1, Integer::sum);
        cluster.stage.runFor(random.nextInt(8_000));
        cluster.stage.heal();
        if (fault.equals("crash")) {
            cluster.start(id);
        } else {
            cluster.stage.hangStore(id, false);
        }
        cluster.stage.runFor(RECOVERY_MS);
        faulty = false;
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Gives all handlers the same type. */
    private record OneType(HandlerSink handlers) implements HandlerSink {
        @Override
        public CompletionStage<?> deliver(EventBatch batch) throws Exception {
            return handlers.deliver(batch);
        }

        @Override
        public int concurrency() {
            return handlers.concurrency();
        }

        @Override
        public int types() {
            return 1;
        }

        @Override
        public Routes routesFor(PartitionMachine entities) {
            Routes routes = handlers.routesFor(entities);
            return event -> {
                Found found = (Found) routes.of(event);
                return new Found("job/Mail", found.replies(), found.handler());
            };
        }
    }
}
