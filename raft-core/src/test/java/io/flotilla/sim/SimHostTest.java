package io.flotilla.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.work.KvWorkload;
import io.flotilla.sim.work.MachineMaker;
import io.flotilla.spi.EngineAgent;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.WriteBatch;
import io.flotilla.statemachine.StateMachineFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * The checks of a simulated host: its process starts exactly when it should, refuses a configuration that contradicts
 * its record, and completes its requests.
 */
class SimHostTest {
    private static final long MS = 1_000_000;
    private static final Shape ALONE = Shape.plain().with(Setting.HOSTS, 1).with(Setting.VOTERS, 1);

    private final Quiet quiet = new Quiet();

    @AfterEach
    void speakAgain() {
        quiet.close();
    }

    /** The only host of a world. */
    private static SimHost host(World world) {
        return world.host(1);
    }

    private static NodeHost nodeOf(SimHost host) {
        return Objects.requireNonNull(host.node());
    }

    /** A world with one running host that has persisted its identity. */
    private static World running(Setup setup) {
        World world = new World(new Scenario(1, ALONE, List.of()), setup);
        host(world).start();
        world.runFor(5_000 * MS);
        return world;
    }

    private static void assertViolation(ThrowingCallable call, Invariant invariant, String words) {
        assertThatThrownBy(call)
                .isInstanceOf(Violation.class)
                .hasMessageStartingWith(invariant + ": ")
                .hasMessageContaining(words);
    }

    @Test
    void aHostThatDoesNotStartAgainIsNoticedUnlessItsRecordsAreDamaged() {
        SimHost honest = host(running(Setup.USUAL));
        honest.crash();
        honest.start();
        assertThat(honest.isUp()).isTrue();
        honest.crash();
        honest.disk().flipRecord();
        assertThatCode(honest::start).doesNotThrowAnyException();
        assertThat(honest.isUp()).isFalse();

        SimHost forgetful = host(running(Setup.USUAL.withWrite(SimHostTest::damageRecords)));
        forgetful.crash();
        assertViolation(forgetful::start, Invariant.STAYS_UP, "h1 does not start: ");
    }

    /** Replaces every record with one garbage byte, except those that the simulated disk reads itself. */
    private static WriteBatch damageRecords(WriteBatch batch) {
        WriteBatch changed = new WriteBatch();
        changed.addAll(batch);
        changed.records()
                .replaceAll(record -> record.key().startsWith("opening/")
                        ? record
                        : new WriteBatch.RecordWrite(record.key(), new byte[1]));
        return changed;
    }

    @Test
    void threadsThatOutliveAFailedOpeningAreNoticed() {
        World world = running(Setup.USUAL);
        SimHost host = host(world);
        SimAgents threads = new SimAgents(world, host);
        var thread = threads.start(new Idle(), (agent, cause) -> {});
        var why = new FlotillaException.BadDirectory("damaged", null);
        host.crash();
        host.excuse(MS);
        assertViolation(() -> host.onNotOpened(threads, why), Invariant.STAYS_UP, "h1 leaves threads behind");
        thread.stop(0);
        assertThatCode(() -> host.onNotOpened(threads, why)).doesNotThrowAnyException();
    }

    /** Never has anything to do. */
    private static final class Idle implements EngineAgent {
        @Override
        public int doWork() {
            return 0;
        }

        @Override
        public String roleName() {
            return "test";
        }
    }

    /** Another reader of the disk gets the damaged record, so the process appears to have ignored the damage. */
    @Test
    void aStartOnADamagedRecordIsNoticed() throws Exception {
        SimHost host = host(running(Setup.USUAL));
        host.crash();
        host.disk().flipRecord();
        try (LogDb other = host.disk().factory().open(Path.of("simulated"))) {
            assertThat(other.records()).isNotEmpty();
        }
        assertViolation(host::start, Invariant.LOUD_DAMAGE, "h1 starts on a record of which a bit was turned");
    }

    @Test
    void aReplicaThatDoesNotStartIsNoticed() {
        MachineMaker broken = (group, replica, disk, stateHash) -> StateMachineFactory.inMemory((g, r) -> {
            throw new IllegalStateException("no machine");
        });
        assertThat(host(running(Setup.USUAL)).runs(1)).isTrue();
        assertViolation(
                () -> running(Setup.of(broken, KvWorkload::new)), Invariant.STAYS_UP, "h1 does not start group 1: ");
    }

    @Test
    void aStartThatContradictsTheRecordMustBeRefused() {
        World world = running(Setup.USUAL);
        SimHost host = host(world);
        var stopped = nodeOf(host).groups().stopReplica(1);
        world.runFor(100 * MS);
        assertThat(stopped).isCompleted();
        assertThatCode(() -> host.startWrongly(1)).doesNotThrowAnyException();
        GroupConfig right = GroupConfig.restart(1, host.replicaOf(1));
        assertViolation(
                () -> host.mustRefuse(nodeOf(host), right),
                Invariant.ISOLATION,
                "h1 starts what contradicts its record");
    }

    @Test
    void detectsOverdueCallUnlessItsHostWasPaused() {
        World world = running(Setup.USUAL);
        SimHost host = host(world);
        host.mustEnd(CompletableFuture.completedFuture(1), 1_000 * MS, "what has ended");
        host.mustEnd(new CompletableFuture<>(), 1_000 * MS, "what it had no time for");
        host.pause(1_000 * MS);
        assertThatCode(() -> world.runFor(2_000 * MS)).doesNotThrowAnyException();
        host.mustEnd(new CompletableFuture<>(), 1_000 * MS, "a question");
        assertViolation(() -> world.runFor(2_000 * MS), Invariant.CALLS_END, "h1 does not end a question");
    }
}
