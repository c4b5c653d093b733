package io.flotilla.fleet.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.sim.check.Invariant;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.WriteBatch;
import io.flotilla.testkit.CounterMachine;
import io.flotilla.testkit.InMemoryDisk;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * A host whose directory was rolled back to an older copy has lost acknowledged state. It must not work with any peer,
 * and must report why.
 */
class RollbackTest {
    private static final String WORDS = "was rolled back";

    private final Fleet sim = Fleet.ready(21, 2);

    private void restart(long replica) {
        sim.stage.crash("h" + replica);
        sim.startHost(replica, CounterMachine.factory());
    }

    /** Starts h1 on the copy of its disk, which the others must notice. */
    private NodeHost startOn(InMemoryDisk copy) {
        sim.stage.crash("h1");
        sim.stage.restore("h1", copy);
        NodeHost back = sim.startHost(1, CounterMachine.factory());
        assertThat(sim.stage.runUntil(() -> back.health().has(ProblemKind.ROLLED_BACK), 5_000))
                .as(back.status())
                .isTrue();
        return back;
    }

    private void assertTakesNoPart(NodeHost back) {
        assertThat(sim.failure(sim.propose(1, 1, "never")))
                .isInstanceOf(FlotillaException.Unavailable.class)
                .hasMessageContaining(WORDS)
                .hasMessageContaining("move the data directory aside, and rejoin");
        assertThat(sim.failure(back.read(1, "count", Fleet.MEDIUM))).isInstanceOf(FlotillaException.Unavailable.class);
        sim.stage.runFor(3_000);
        assertThat(back.info(1).role()).isEqualTo("failed");
        assertThat(back.leader(1).isKnown()).isFalse();
        assertThat(sim.host(2).health().problemsOf(ProblemKind.PEER_DISCONNECTED))
                .extracting(Problem::host)
                .containsExactly("h1");
        assertThat(back.health()).matches(found -> found.has(ProblemKind.ROLLED_BACK));
        assertThat(sim.host(2).leader(1).hostId()).isIn("h2", "h3");
        sim.await(sim.propose(2, 1, "by the others"));
        sim.stage.crash("h3");
        assertThat(sim.failure(sim.propose(2, 1, "with one voter"))).isInstanceOf(FlotillaException.class);
        sim.startHost(3, CounterMachine.factory());
        sim.await(sim.host(2).ready(1, Fleet.MEDIUM));
    }

    @Test
    void aRestoredCopyIsRefusedUntilItJoinsAnew() {
        sim.stage.waive(Invariant.RECOVERY); // a disk is rolled back
        sim.await(sim.propose(1, 1, "in the copy"));
        sim.stage.crash("h1");
        InMemoryDisk copy = sim.stage.disk("h1").copy();
        sim.startHost(1, CounterMachine.factory());
        sim.awaitReady();
        sim.await(sim.propose(1, 1, "after it"));
        assertTakesNoPart(startOn(copy));
        restart(1);
        assertThat(sim.host(1).health().has(ProblemKind.ROLLED_BACK))
                .as("at once")
                .isTrue();
        sim.stage.crash("h1");
        sim.stage.wipe("h1");
        NodeHost anew = sim.stage.start("h1");
        anew.startReplica(GroupConfig.joining(1), CounterMachine.factory());
        sim.stage.runFor(5_000); // the others have met its new store
        sim.await(sim.host(2).addMember(1, "h1", "h1:1", Fleet.MEDIUM));
        assertThat(sim.await(anew.read(1, "count", Fleet.MEDIUM)))
                .isEqualTo(sim.await(sim.host(2).read(1, "count", Fleet.MEDIUM)));
    }

    @Test
    void aDiskThatWasRolledBackWhileItsHostRanIsNoticed() {
        sim.stage.waive(Invariant.RECOVERY); // a disk is rolled back
        InMemoryDisk copy = sim.stage.disk("h1").copy();
        for (int i = 0; i < 30; i++) {
            sim.await(sim.propose(1, 1, "after the copy"));
            sim.stage.runFor(100);
        }
        assertTakesNoPart(startOn(copy));
    }

    @Test
    void consistentCopiesOfAllHostsAreAccepted() {
        sim.stage.waive(Invariant.RECOVERY); // the disks are rolled back
        sim.await(sim.propose(1, 1, "in the copies"));
        Map<String, InMemoryDisk> copies = new TreeMap<>();
        for (String host : new String[] {"h1", "h2", "h3"}) {
            sim.stage.crash(host);
            copies.put(host, sim.stage.disk(host).copy());
        }
        sim.startAll();
        sim.awaitReady();
        sim.await(sim.propose(2, 1, "after them"));
        for (int time = 0; time < 2; time++) {
            copies.keySet().forEach(sim.stage::crash);
            copies.forEach(sim.stage::restore);
            sim.startAll();
            sim.awaitReady();
            assertThat(sim.await(sim.propose(3, 1, "on the copies")).value()).isEqualTo(2);
        }
    }

    @Test
    void repeatedRestartsAreNoRollback() {
        for (int i = 0; i < 12; i++) {
            restart(i % 3 + 1);
            if (i % 4 == 0) {
                sim.stage.runFor(1_500);
            }
            sim.await(sim.host(i % 3 + 1).ready(1, Fleet.MEDIUM));
            assertThat(sim.await(sim.propose(i % 3 + 1, 1, "again")).value()).isEqualTo(i + 1);
        }
        restart(1);
        restart(1);
        restart(2);
        restart(3);
        sim.awaitReady();
    }

    @Test
    void hostStartedOnAFullDiskJoinsOnceThereIsSpace() {
        sim.stage.crash("h1");
        InMemoryDisk disk = sim.stage.disk("h1");
        disk.setFull(true);
        sim.startHost(1, CounterMachine.factory());
        sim.stage.runFor(2_000);
        assertThat(sim.host(1).leader(1).isKnown()).as("with a reserve").isTrue();
        sim.stage.crash("h1");
        disk.setNoReserve(true);
        NodeHost host = sim.startHost(1, CounterMachine.factory());
        sim.stage.runFor(5_000);
        assertThat(host.leader(1).isKnown()).isFalse();
        assertThat(host.health()).matches(found -> found.has(ProblemKind.LOG_STORE_FULL));
        assertThat(sim.host(2).health().problemsOf(ProblemKind.PEER_DISCONNECTED))
                .extracting(Problem::host)
                .containsExactly("h1");
        disk.setFull(false);
        sim.await(host.ready(1, Fleet.MEDIUM));
        assertThat(sim.stage.runUntil(() -> host.status().startsWith("ok"), 5_000))
                .as(host.status())
                .isTrue();
    }

    @Test
    void aDamagedRecordIsNamed() throws LogDbException {
        for (String key : new String[] {"opening/1", "seen/h2", "went-back"}) {
            sim.stage.crash("h1");
            InMemoryDisk damaged = sim.stage.disk("h1").copy();
            WriteBatch damage = new WriteBatch();
            damage.records().add(new WriteBatch.RecordWrite(key, new byte[] {1, 2, 3}));
            try (LogDb store = damaged.open()) {
                store.save(damage);
            }
            sim.stage.restore("h1", damaged);
            assertThatThrownBy(() -> sim.stage.start("h1"))
                    .isInstanceOf(FlotillaException.BadDirectory.class)
                    .hasMessageContaining("\"" + key + "\" is damaged");
            damage.clear();
            damage.records().add(new WriteBatch.RecordWrite(key, null));
            try (LogDb store = damaged.open()) {
                store.save(damage);
            }
            sim.stage.restore("h1", damaged);
        }
    }
}
