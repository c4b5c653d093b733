package io.flotilla.sim.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.NodeHost;
import io.flotilla.sim.Quiet;
import io.flotilla.sim.Shape;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.Violation;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.watch.Leaders.Timeouts;
import io.flotilla.sim.work.Clients;
import io.flotilla.sim.work.KvWorkload;
import io.flotilla.testkit.InMemoryDisk.FailedSave;
import java.util.Objects;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The checker detects a leader without a quorum or with a failed or hung log store, and accepts a healthy one. */
class LeadersTest {
    private static final long MS = 1_000_000;
    private static final Timeouts USUAL = Timeouts.of(Shape.plain());
    /** Shorter than the engine's stall timeout. */
    private static final long HANGS_NS = 3_000 * MS;

    private final World world = World.still(Shape.plain());
    private final Quiet quiet = new Quiet();

    @BeforeEach
    void someoneLeads() {
        world.hosts().forEach(SimHost::start);
        world.runFor(8_000 * MS);
    }

    @AfterEach
    void speakAgain() {
        quiet.close();
    }

    private SimHost leader() {
        return world.host(1 + SimHost.indexOf(nodeOf(world.host(1)).leader(1).hostId()));
    }

    private static NodeHost nodeOf(SimHost host) {
        return Objects.requireNonNull(host.node());
    }

    private ThrowingCallable check(SimHost host, Timeouts timeouts) {
        return () -> Leaders.check(world, host, nodeOf(host), timeouts);
    }

    private void propose(SimHost host) {
        KvWorkload workload = new KvWorkload();
        new Clients(world, workload, 1).call(workload.probe(world, 1), host, () -> {});
    }

    @Test
    void onlyASilentLeaderIsSuspected() {
        SimHost leader = leader();
        Timeouts none = new Timeouts(1, USUAL.hangNs(), USUAL.failureNs());
        for (SimHost host : world.hosts()) {
            assertThatCode(check(host, USUAL)).doesNotThrowAnyException();
            if (host != leader) {
                assertThatCode(check(host, none)).doesNotThrowAnyException();
            }
        }
        assertThat(leader.undisturbedSinceNs()).isLessThan(world.nowNs() - 1);
        assertThatThrownBy(check(leader, none))
                .isInstanceOf(Violation.class)
                .hasMessageStartingWith(Invariant.NO_VAIN_WORK + ": ")
                .hasMessageContaining(leader + " leads alone");
    }

    @Test
    void aLeaderWhoseStoreHasFailedIsNoticed() {
        SimHost leader = leader();
        leader.disk().failNextSave(FailedSave.LOST, 60_000 * MS);
        propose(leader);
        while (leader.disk().failedNs() < 0 && world.step()) {
            // it leads until it notices the failure
        }
        assertThatCode(check(leader, USUAL)).doesNotThrowAnyException();
        assertThatThrownBy(check(leader, new Timeouts(USUAL.silenceNs(), USUAL.hangNs(), -1)))
                .isInstanceOf(Violation.class)
                .hasMessageStartingWith(Invariant.NO_VAIN_WORK + ": ")
                .hasMessageContaining(leader + " leads although its log store has failed");
    }

    @Test
    void aLeaderWhoseStoreHangsIsNoticedWhileOthersCouldLead() {
        SimHost leader = leader();
        Timeouts less = new Timeouts(USUAL.silenceNs(), HANGS_NS / 2, USUAL.failureNs());
        leader.disk().hang(world.nowNs() + 60_000 * MS);
        propose(leader);
        world.runFor(HANGS_NS);
        assertThatCode(check(leader, USUAL)).doesNotThrowAnyException();
        assertThatThrownBy(check(leader, less))
                .isInstanceOf(Violation.class)
                .hasMessageStartingWith(Invariant.NO_VAIN_WORK + ": ")
                .hasMessageContaining(leader + " leads although its log store hangs");
        world.host(leader.number() % 3 + 1).pause(1);
        assertThatCode(check(leader, less)).as("another is in trouble too").doesNotThrowAnyException();
    }
}
