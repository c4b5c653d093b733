package io.flotilla.sim.liveness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.sim.Quiet;
import io.flotilla.sim.RunReport;
import io.flotilla.sim.Scenario;
import io.flotilla.sim.SeededNumbers;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Setup;
import io.flotilla.sim.Shape;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.Simulation;
import io.flotilla.sim.Violation;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.work.KvWorkload;
import io.flotilla.sim.work.MachineDisk;
import io.flotilla.sim.work.MachineMaker;
import io.flotilla.sim.work.Operation;
import io.flotilla.sim.work.Workload;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The recovery phase detects a core that does not converge, holds needless elections, or leaks. */
@Tag("long")
@Tag("virtual")
@Tag("release")
class LivenessTest {
    private static final long MS = 1_000_000;
    private static final Shape SHAPE =
            Shape.plain().with(Setting.HOSTS, 5).with(Setting.VOTERS, 5).with(Setting.EVENTS, 2_000);
    /** The time from the recovery phase's first request to the start of its idle check. */
    private static final long QUIET_AFTER_MS = 26_200;
    /** By this time every host has served a request, and the ready check has not begun. */
    private static final long SERVED_AFTER_MS = 100;
    /** A query that no state machine can answer. */
    private static final Object NO_QUESTION = "nothing";

    private static final BiFunction<World, Long, Operation> USUAL_LOOK = new KvWorkload()::look;
    /** An election timeout that is long enough for the high-latency check. */
    private static final Shape PATIENT = SHAPE.with(Setting.ELECTION_MS, 1_000);
    /** The first seed whose core includes all hosts. */
    private static final long SEED = LongStream.iterate(1, seed -> seed + 1)
            .filter(LivenessTest::givesNoHostUp)
            .findFirst()
            .orElseThrow();

    private static boolean givesNoHostUp(long seed) {
        AtomicBoolean allAreUp = new AtomicBoolean();
        run(
                seed,
                SHAPE,
                MachineMaker.kv(0),
                world -> allAreUp.set(world.hosts().stream().allMatch(SimHost::isUp)),
                USUAL_LOOK);
        return allAreUp.get();
    }

    /** Runs a simulation, and calls {@code onRecovery} at the recovery phase's first request. */
    private static RunReport run(Consumer<World> onRecovery) {
        return run(onRecovery, USUAL_LOOK);
    }

    private static RunReport run(Consumer<World> onRecovery, BiFunction<World, Long, Operation> look) {
        return run(SHAPE, MachineMaker.kv(0), onRecovery, look);
    }

    private static RunReport run(
            Shape shape, MachineMaker machines, Consumer<World> onRecovery, BiFunction<World, Long, Operation> look) {
        return run(SEED, shape, machines, onRecovery, look);
    }

    private static RunReport run(
            long seed,
            Shape shape,
            MachineMaker machines,
            Consumer<World> onRecovery,
            BiFunction<World, Long, Operation> look) {
        KvWorkload usual = new KvWorkload();
        Workload workload = new Workload() {
            private boolean begun;

            @Override
            public Operation next(World world, SeededNumbers numbers) {
                return usual.next(world, numbers);
            }

            @Override
            public Operation probe(World world, long group) {
                if (!begun) {
                    begun = true;
                    onRecovery.accept(world);
                }
                return usual.probe(world, group);
            }

            @Override
            public Operation look(World world, long group) {
                return look.apply(world, group);
            }
        };
        try (Quiet quiet = new Quiet()) {
            return Simulation.run(new Scenario(seed, shape, List.of()), Setup.of(machines, () -> workload));
        }
    }

    /** Keeps all hosts isolated from now on. */
    private static void keepApart(World world) {
        for (int host = 1; host <= 5; host++) {
            world.network().split(1L << (host - 1), world.nowNs() + 100 * MS);
        }
        world.after(50 * MS, () -> keepApart(world));
    }

    /** Isolates the group's leader for a while. */
    private static void isolateLeader(World world) {
        NodeHost any = world.hosts().stream()
                .map(SimHost::node)
                .filter(Objects::nonNull)
                .findFirst()
                .orElseThrow();
        int leader = SimHost.indexOf(any.leader(1).hostId());
        world.network().split(1L << leader, world.nowNs() + 1_500 * MS);
    }

    /** Runs an action as soon as a condition holds. */
    private static void when(World world, Predicate<World> isSo, Consumer<World> then) {
        if (isSo.test(world)) {
            then.accept(world);
        } else {
            world.after(50 * MS, () -> when(world, isSo, then));
        }
    }

    private static boolean isPaused(World world) {
        return world.host(1).pausedUntilNs() > world.nowNs();
    }

    private static boolean isFar(World world) {
        return world.network().link(1, 2).extraDelayNs(world.nowNs()) > 0;
    }

    /** True while host 1 cannot reach all others. */
    private static boolean isCut(World world) {
        return LongStream.rangeClosed(2, 5)
                .anyMatch(host -> world.network().link(1, host).isCut(world.nowNs()));
    }

    /** Uses the usual read once per host, then {@code later}, whose reads coincide with the short cut. */
    private static BiFunction<World, Long, Operation> looks(BiFunction<World, Long, Operation> later) {
        AtomicInteger looks = new AtomicInteger();
        return (world, group) -> (looks.incrementAndGet() > 5 ? later : USUAL_LOOK).apply(world, group);
    }

    /** Blocks commits without making the first group's leader step down, so that its requests wait. */
    private static void hangFollowers(World world) {
        String leader = Objects.requireNonNull(world.host(1).node()).leader(1).hostId();
        for (SimHost host : world.hosts()) {
            if (!host.toString().equals(leader)) {
                host.disk().hang(world.nowNs() + 60_000 * MS);
            }
        }
    }

    private static void assertNoticed(ThrowingCallable run, Invariant invariant, String text) {
        assertThatThrownBy(run)
                .isInstanceOf(Violation.class)
                .hasMessageStartingWith(invariant + ": ")
                .hasMessageContaining(text);
    }

    @Test
    void recoveryPhasePassesAfterAQuietRun() {
        RunReport report = run(world ->
                assertThat(world.hosts()).as("a seed that gives no host up").allMatch(SimHost::isUp));
        assertThat(report.events()).isGreaterThan(2_000);
        assertThat(run(PATIENT, MachineMaker.kv(0), world -> {}, USUAL_LOOK).events())
                .isGreaterThan(2_000);
        assertThat(run(SHAPE, MachineMaker.kv(2), world -> {}, USUAL_LOOK).events())
                .isGreaterThan(2_000);
    }

    @Test
    void aHostOfTheCoreThatIsGoneIsNoticed() {
        assertNoticed(
                () -> run(world -> world.after(SERVED_AFTER_MS * MS, world.host(1)::crash)),
                Invariant.LIVENESS,
                "h1 of the core is down");
    }

    @Test
    void aReplicaThatIsNeverReadyIsNoticed() {
        assertNoticed(
                () -> run(world -> world.after(SERVED_AFTER_MS * MS, () -> keepApart(world))),
                Invariant.LIVENESS,
                "is never ready");
    }

    @Test
    void detectsRequestWaitingForItsDeadlineAfterABriefPartition() {
        BiFunction<World, Long, Operation> look = looks((world, group) -> {
            hangFollowers(world);
            return USUAL_LOOK.apply(world, group);
        });
        assertNoticed(() -> run(world -> {}, look), Invariant.LIVENESS, "waits for its deadline after a short cut");
    }

    @Test
    void readThatFailsDuringABriefCutIsDetected() {
        BiFunction<World, Long, Operation> look =
                looks((world, group) -> Operation.read(group, NO_QUESTION, "nothing"));
        assertNoticed(() -> run(world -> {}, look), Invariant.LIVENESS, "failed for a short cut");
    }

    @Test
    void readThatFailsUnderHighLatencyIsDetected() {
        BiFunction<World, Long, Operation> look = (world, group) ->
                isFar(world) ? Operation.read(group, NO_QUESTION, "nothing") : USUAL_LOOK.apply(world, group);
        assertNoticed(
                () -> run(PATIENT, MachineMaker.kv(0), world -> {}, look), Invariant.LIVENESS, "failed for a long way");
    }

    @Test
    void leaderlessGroupWithoutFaultsIsDetected() {
        assertNoticed(
                () -> run(world -> world.after((QUIET_AFTER_MS - 3_000) * MS, () -> keepApart(world))),
                Invariant.LIVENESS,
                "no leader is known");
    }

    @Test
    void anElectionAfterAPauseOfAllIsNoticed() {
        assertNoticed(
                () -> run(world -> when(world, LivenessTest::isPaused, LivenessTest::isolateLeaderAfterPause)),
                Invariant.NO_VAIN_WORK,
                "a pause of all starts elections");
    }

    private static void isolateLeaderAfterPause(World world) {
        world.after(world.host(1).pausedUntilNs() - world.nowNs(), () -> isolateLeader(world));
    }

    @Test
    void anElectionWhenAHostComesBackIsNoticed() {
        Consumer<World> paused = world -> when(world, LivenessTest::isCut, LivenessTest::isolateLeader);
        assertNoticed(
                () -> run(world -> when(world, LivenessTest::isPaused, paused)),
                Invariant.NO_VAIN_WORK,
                " comes back: terms");
    }

    /** The state machine keeps its data elsewhere, and so starts although its disk was lost. */
    @Test
    void aMachineThatStartsWithoutItsDataIsNoticed() {
        Map<Long, MachineDisk> elsewhere = new TreeMap<>();
        MachineMaker machines = (group, replica, disk, stateHash) ->
                MachineMaker.kv(2).make(group, replica, elsewhere.computeIfAbsent(replica, first -> disk), stateHash);
        assertNoticed(
                () -> run(SHAPE, machines, world -> {}, USUAL_LOOK),
                Invariant.LOUD_DAMAGE,
                "starts a machine of group 1 with a hole");
    }

    @Test
    void coreThatDoesNotConvergeIsDetected() {
        assertThatThrownBy(() -> run(LivenessTest::keepApart))
                .isInstanceOf(Violation.class)
                .hasMessageStartingWith(Invariant.LIVENESS + ": ")
                .hasMessageContaining("does not come together: group 1 is not served");
    }

    @Test
    void replicasThatAnswerNoReadAreNoticed() {
        assertThatThrownBy(() -> run(world -> {}, (world, group) -> Operation.read(group, NO_QUESTION, "nothing")))
                .isInstanceOf(Violation.class)
                .hasMessageStartingWith(Invariant.LIVENESS + ": ")
                .hasMessageContaining("does not come together: group 1 is not served");
    }

    @Test
    void electionWithoutFaultsIsDetected() {
        assertThatThrownBy(() -> run(world -> world.after(QUIET_AFTER_MS * MS, () -> isolateLeader(world))))
                .isInstanceOf(Violation.class)
                .hasMessageStartingWith(Invariant.NO_VAIN_WORK + ": ")
                .hasMessageContaining("elections go on in peace");
    }

    @Test
    void unansweredProposalFailsTheIdleCheck() {
        World world = World.still(Shape.plain());
        try (Quiet quiet = new Quiet()) {
            world.hosts().forEach(SimHost::start);
            world.runFor(5_000 * MS);
            new IdleCheck(world, world.hosts()).await();
            SimHost host = world.host(1);
            NodeHost node = host.node();
            assertThat(node).isNotNull();
            if (node == null) {
                return;
            }
            hangFollowers(world);
            NodeHost leader = world.hosts().stream()
                    .map(each -> Objects.requireNonNull(each.node()))
                    .filter(each -> each.info(1).role().equals("leader"))
                    .findFirst()
                    .orElseThrow();
            var unused = leader.propose(1, new byte[] {1}, Duration.ofSeconds(60), Routing.FORWARD);
            assertThatThrownBy(() -> new IdleCheck(world, world.hosts()).await())
                    .isInstanceOf(Violation.class)
                    .hasMessageStartingWith(Invariant.BOUNDED + ": ")
                    .hasMessageContaining("proposal_bytes=65");
        }
    }
}
