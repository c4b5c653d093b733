package io.flotilla.fleet;

import static io.flotilla.engine.runtime.InternalLimits.PRODUCTION;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.ReplicaResolver;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.host.calls.ServiceCodec;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.testkit.CounterMachine;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Simulated hosts for tests of the public API. Each replica counts its commands.
 *
 * <ul>
 *   <li>The constructors and {@link #blocking} make hosts h1 to h5, with several step workers and a resolver for every
 *       group. The test then calls {@link #create}.
 *   <li>{@link #ready}, {@link #unstarted}, {@link #on} and {@link #manyGroups} put groups 1 to {@link #groupCount} on
 *       h1 to h3, without a resolver.
 * </ul>
 */
public final class Fleet extends Rig {
    public static final Duration TIMEOUT = Duration.ofSeconds(10);
    public static final Duration SHORT = Duration.ofMillis(300);
    public static final Duration MEDIUM = Duration.ofSeconds(5);
    public static final Duration LONG = Duration.ofSeconds(60);

    public static final List<String> HOSTS = List.of("h1", "h2", "h3");
    /** The initial members of the groups that {@link #startHost} bootstraps. */
    public static final Map<Long, String> MEMBERS = Map.of(1L, "h1", 2L, "h2", 3L, "h3");

    @SuppressWarnings("MutablePublicArray") // hosts copy each command
    public static final byte[] COMMAND = {1, 2, 3};

    /** The number of groups that {@link #startHost} bootstraps. */
    public final int groupCount;
    /** The failures that have ended {@link #keepWriting}. */
    public final List<Throwable> failures = new ArrayList<>();
    /** The state on disk, by "host/group". */
    public final Map<String, HostCounter> disks = new TreeMap<>();

    private final StateMachineKind kind;

    private long writes;
    /** The hosts on which the factories of {@link #factory} throw. */
    public final Set<String> failingToOpen = new TreeSet<>();

    public boolean cleanupFails;
    /** Adjusts the settings of each new replica. */
    public UnaryOperator<GroupConfig> groupSettings = UnaryOperator.identity();

    /** By host and group. Replace it before the first group is created. */
    public BiFunction<String, Long, StateMachineFactory> machines =
            (host, group) -> disk(host, group).factory();

    public Fleet(StateMachineKind kind) {
        this(kind, (host, config) -> {});
    }

    /** Starts h1 to h4. */
    public Fleet(StateMachineKind kind, BiConsumer<String, NodeHostConfig.Builder> settings) {
        this(new Stage(5, 11, EngineConfig.forProcessors(16)), kind, settings);
    }

    /** Hosts whose state machines can take time, with {@link Stage#block}. */
    public static Fleet blocking(StateMachineKind kind, BiConsumer<String, NodeHostConfig.Builder> settings) {
        Shape shape = fastShape(5).with(Setting.UPDATE_US, 1);
        return new Fleet(
                new Stage(shape, 11, EngineConfig.forProcessors(4), InternalLimits.PRODUCTION), kind, settings);
    }

    /** Hosts h1 to h3, none of them running. */
    public static Fleet unstarted(long seed, int groupCount, boolean applyWithStep) {
        return unstarted(seed, groupCount, EngineConfig.DEFAULT.withApplyWithStep(applyWithStep));
    }

    public static Fleet unstarted(long seed, int groupCount, EngineConfig engine) {
        return on(new Stage(3, seed, engine), groupCount);
    }

    /** As {@link #unstarted}, on a stage that may have more than three hosts. */
    public static Fleet on(Stage stage, int groupCount) {
        return new Fleet(stage, StateMachineKind.IN_MEMORY, groupCount, 10_000);
    }

    /** Hosts h1 to h3 run, and all groups are ready. */
    public static Fleet ready(long seed, int groupCount) {
        Fleet fleet = unstarted(seed, groupCount, true);
        fleet.startAll();
        fleet.awaitReady();
        return fleet;
    }

    /** As {@link #ready}, for hundreds of groups, and with the network and disks of {@link Shape#plain}. */
    public static Fleet manyGroups(int groupCount, InternalLimits limits) {
        return manyGroups(groupCount, EngineConfig.DEFAULT, limits);
    }

    public static Fleet manyGroups(int groupCount, EngineConfig engine, InternalLimits limits) {
        Fleet fleet = on(new Stage(Shape.plain().with(Setting.HOSTS, 3), 7, engine, limits), groupCount);
        fleet.startAll();
        fleet.poll(
                () -> HOSTS.stream()
                        .allMatch(host -> fleet.stage.host(host).health().ready()),
                30_000);
        fleet.stage.runFor(1_000);
        return fleet;
    }

    private Fleet(Stage stage, StateMachineKind kind, int groupCount, long waitMs) {
        super(stage, waitMs);
        this.kind = kind;
        this.groupCount = groupCount;
    }

    private Fleet(Stage stage, StateMachineKind kind, BiConsumer<String, NodeHostConfig.Builder> settings) {
        this(stage, kind, 0, 30_000);
        stage.configure(settings.andThen((host, config) -> config.resolver(new ReplicaResolver() {
            @Override
            public StateMachineFactory factory(long groupId) {
                return Fleet.this.factory(host, groupId);
            }

            @Override
            public GroupConfig settings(GroupConfig defaults) {
                return groupSettings.apply(defaults);
            }

            @Override
            public void deleteState(long groupId, long replicaId) throws IOException {
                if (cleanupFails) {
                    throw new IOException("cannot delete");
                }
                disks.remove(host + "/" + groupId);
            }
        })));
        IntStream.rangeClosed(1, 4).forEach(this::start);
    }

    /** The production limits, with these in their place. */
    public static InternalLimits limits(int pacedRounds, int groupsInProgress, long logBlocks) {
        return limits(pacedRounds, groupsInProgress, PRODUCTION.manyAwake(), logBlocks, PRODUCTION.maxLogBytes());
    }

    public static InternalLimits limits(
            int pacedRounds, int groupsInProgress, int manyAwake, long logBlocks, long maxLogBytes) {
        return new InternalLimits(
                PRODUCTION.maxMessageBytes(),
                PRODUCTION.maxSessions(),
                pacedRounds,
                groupsInProgress,
                manyAwake,
                logBlocks,
                maxLogBytes,
                PRODUCTION.laggingLogBytes(),
                PRODUCTION.maxResultBytes(),
                PRODUCTION.maxPartBytes(),
                PRODUCTION.deferral());
    }

    public static InternalLimits limits(int pacedRounds, int groupsInProgress) {
        return limits(pacedRounds, groupsInProgress, PRODUCTION.logBlocks());
    }

    public HostCounter disk(String host, long group) {
        return disks.computeIfAbsent(host + "/" + group, key -> new HostCounter(kind, 0));
    }

    public StateMachineFactory factory(String host, long group) {
        return failingToOpen.contains(host)
                ? StateMachineFactory.inMemory((groupId, replicaId) -> {
                    throw new IOException("too many open files");
                })
                : machines.apply(host, group);
    }

    public void start(int host) {
        assertThat(stage.start("h" + host).groups().startAll(group -> machines.apply("h" + host, group)))
                .isEmpty();
    }

    public void startAll() {
        for (long replica = 1; replica <= 3; replica++) {
            startHost(replica, CounterMachine.factory());
        }
    }

    public NodeHost startHost(long replica, StateMachineFactory factory) {
        NodeHost host = stage.start("h" + replica);
        for (long group = 1; group <= groupCount; group++) {
            host.startReplica(GroupConfig.founding(group, replica, MEMBERS), factory);
        }
        return host;
    }

    public void awaitReady() {
        for (NodeHost host : stage.hosts().values()) {
            for (long group = 1; group <= groupCount; group++) {
                await(host.ready(group, MEDIUM));
            }
        }
    }

    public void crash(int host) {
        stage.crash("h" + host);
    }

    public void restart(int host) {
        crash(host);
        start(host);
    }

    /** Restarts a host with an empty disk, and lets it meet the others. */
    public void wipe(int host) {
        crash(host);
        stage.wipe("h" + host);
        start(host);
        stage.runFor(2_000);
    }

    /** Wipes a host and adds it to group 1 again. */
    public void rebuild(int host) {
        wipe(host);
        await(host(1).addMember(1, "h" + host, "", TIMEOUT));
    }

    /** Creates a group on the first hosts, led by h1. */
    public Fleet create(long group, int voters) {
        Map<Long, String> members = membersOn(
                IntStream.rangeClosed(1, voters).mapToObj(id -> "h" + id).toList());
        Runnable start = () -> members.forEach((id, host) -> stage.host(host)
                .startReplica(
                        groupSettings.apply(GroupConfig.founding(group, id, members)), machines.apply(host, group)));
        if (voters == 1) {
            bootstrapAlone("h1", group, start);
        } else {
            start.run();
        }
        await(host(1).transferLeadership(group, 1, TIMEOUT));
        members.values().forEach(host -> await(stage.host(host).ready(group, TIMEOUT)));
        return this;
    }

    /** Drops all frames between two hosts without breaking their connections. */
    public void mute(int one, int other) {
        stage.setLoss("h" + one, "h" + other, 100);
        stage.setLoss("h" + other, "h" + one, 100);
    }

    public ProposalResult write(int host) {
        return await(host(host).propose(1, COMMAND, TIMEOUT, Routing.FORWARD));
    }

    @Nullable
    public Object count(int host) {
        return await(host(host).read(1, "count", TIMEOUT));
    }

    public CompletableFuture<ProposalResult> propose(long replica, long group, String text) {
        return host(replica).propose(group, text.getBytes(StandardCharsets.UTF_8), MEDIUM, Routing.FORWARD);
    }

    /** Replica id of the group's leader as {@code replica}'s host knows it. */
    public long leaderOf(long group, long asking) {
        return host(asking).leader(group).replicaId();
    }

    @Nullable
    public Object localCount(long replica, long group) {
        return host(replica).staleRead(group, "count");
    }

    /** Keeps one write in flight until one fails. */
    public void keepWriting(NodeHost host, long group) {
        var unused = host.propose(group, COMMAND, TIMEOUT, Routing.FORWARD).whenComplete((result, cause) -> {
            if (cause != null) {
                failures.add(cause);
                return;
            }
            writes++;
            keepWriting(host, group);
        });
    }

    /** Writes once to each group through h1, and checks that all writes succeed. */
    public void assertAllAcceptWrites() {
        List<? extends CompletableFuture<?>> results = ids().mapToObj(
                        group -> stage.host("h1").propose(group, COMMAND, TIMEOUT, Routing.FORWARD))
                .toList();
        poll(() -> results.stream().allMatch(CompletableFuture::isDone), 11_000);
        assertThat(results).noneMatch(CompletableFuture::isCompletedExceptionally);
    }

    /** The writes that {@link #keepWriting} has completed. */
    public long writes() {
        return writes;
    }

    public LongStream ids() {
        return LongStream.rangeClosed(1, groupCount);
    }

    public NodeHost leaderHost(long group) {
        return stage.host(stage.host("h1").leader(group).hostId());
    }

    /** The sum of a counter over all hosts. */
    public long counter(String name) {
        return stage.hosts().values().stream()
                .mapToLong(host -> host.info().counters().getOrDefault(name, 0L))
                .sum();
    }

    /** Compacts the log of group 1 on these hosts. */
    public void compact(int... hosts) {
        for (int host : hosts) {
            count(host);
            await(host(host).snapshot(1, TIMEOUT));
            until(() -> host(host).info(1).firstIndex() > 2);
        }
    }

    /** Checks the condition every 50 ms, because it may look at every group. */
    public void poll(BooleanSupplier condition, long ms) {
        poll("the condition holds", condition, 50, ms);
    }

    /** Waits for the future, and returns its exception. */
    public Throwable failure(CompletableFuture<?> future) {
        return await(future.<Throwable>handle((value, cause) -> cause));
    }

    public void assertFails(CompletableFuture<?> future, Class<? extends FlotillaException> type, Outcome outcome) {
        assertThat(failure(future))
                .isInstanceOfSatisfying(
                        type, failure -> assertThat(failure.outcome()).isEqualTo(outcome));
    }

    /** Has the host verify its state of group 1, so that a rebuild in the next minute need not wait for that. */
    public void verifyState(int number) {
        await(host(number).calls().call("h" + number, "flotilla.group.verify", ServiceCodec.longs(1), TIMEOUT));
        stage.runFor(1_000);
    }
}
