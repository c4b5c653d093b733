package io.flotilla.sim.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.sim.Quiet;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.Violation;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.work.Clients;
import io.flotilla.sim.work.KvWorkload;
import io.flotilla.sim.work.Operation;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The operator detects a quarantine without a cause, and a replica that stays active after its state machine threw. */
class OperatorTest {
    private static final long MS = 1_000_000;
    private static final long GROUP = 1;
    /** The delay from the exception to the process restart. The replica is stopped after half of it. */
    private static final long RESTART_NS = 4_000 * MS;

    private final World world = World.still(Shape.plain().with(Setting.MACHINE, Setting.ON_DISK));
    private final SimHost host = world.host(1);
    private final Quiet quiet = new Quiet();

    @BeforeEach
    void someoneLeads() {
        world.hosts().forEach(SimHost::start);
        world.runFor(5_000 * MS);
    }

    @AfterEach
    void speakAgain() {
        quiet.close();
    }

    private NodeHost node() {
        return Objects.requireNonNull(host.node());
    }

    /** Makes the state machine throw at a valid command. */
    private void failMachine() {
        KvWorkload workload = new KvWorkload();
        host.machines().failNextUpdate(GROUP, RESTART_NS);
        new Clients(world, workload, 1).call(workload.probe(world, GROUP), host, () -> {});
        world.runFor(RESTART_NS / 4);
        assertThat(node().info(GROUP).problemsOf(ProblemKind.QUARANTINED)).isNotEmpty();
    }

    private void assertNoticed(Invariant invariant, String words) {
        assertThatThrownBy(() -> world.runFor(RESTART_NS + 1_000 * MS))
                .isInstanceOf(Violation.class)
                .hasMessageStartingWith(invariant + ": ")
                .hasMessageContaining(words);
    }

    @Test
    void replicaIsActiveAgainAfterResumingItsFailedStateMachine() {
        failMachine();
        world.runFor(RESTART_NS / 2 + RESTART_NS);
        assertThat(node().info(GROUP).status()).isEqualTo("ok");
    }

    @Test
    void aQuarantineWithoutAReasonIsNoticed() {
        byte[] noCommand = {1}; // every state machine throws at this
        Operation operation = Operation.propose(GROUP, noCommand, "nonsense");
        operation.ask(host);
        world.checkers().onCall(world.facts().group(GROUP), operation);
        var unused = node().propose(GROUP, noCommand, Duration.ofSeconds(5), Routing.FORWARD);
        assertNoticed(Invariant.STAYS_UP, "a replica is quarantined for no reason");
    }

    @Test
    void aReplicaThatTakesPartAndWasNotResumedIsNoticed() {
        host.operator().neverResumeInPlace();
        failMachine();
        world.runFor(RESTART_NS / 2);
        assertThat(host.runs(GROUP)).as("left alone until the process ends").isFalse();
        var unused = node().groups().resume(GROUP); // behind the operator's back
        assertNoticed(Invariant.LOUD_DAMAGE, "nobody has resumed a replica that takes part");
    }

    @Test
    void aReplicaThatGoesOnAlthoughItsMachineThrewIsNoticed() {
        new Operator(world, host).onMachineThrew(GROUP, RESTART_NS / 2);
        assertNoticed(Invariant.LOUD_DAMAGE, "h1 goes on with group 1 although its machine threw");
    }

    @Test
    void detectsRestartFromFailedInMemoryState() {
        new Operator(world, host).onMachineThrew(GROUP, MS);
        assertNoticed(Invariant.LOUD_DAMAGE, "h1 starts group 1 from what failed in memory");
    }
}
