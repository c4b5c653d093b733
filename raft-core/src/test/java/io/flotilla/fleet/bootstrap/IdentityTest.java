package io.flotilla.fleet.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.Problems;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.SoloHost;
import io.flotilla.model.HardState;
import io.flotilla.model.LogWrite;
import io.flotilla.model.ReplicaKey;
import io.flotilla.sim.Stage;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogDbFactory;
import io.flotilla.spi.TransportException;
import io.flotilla.spi.TransportFactory;
import io.flotilla.spi.WriteBatch;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.testkit.CapturedTransport;
import io.flotilla.testkit.CounterMachine;
import io.flotilla.testkit.InMemoryDisk;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/**
 * The identities of a host and its replicas are recorded. A start that contradicts the record is refused with an error
 * that names both values.
 */
class IdentityTest {
    /** Of the records that this release writes. */
    private static final int RECORDS_VERSION = 1;

    @Test
    void wipedInitialMemberIsRefusedAndTheGroupContinues() {
        Fleet sim = Fleet.ready(11, 2);
        sim.await(sim.propose(1, 1, "before"));
        sim.stage.crash("h1");
        sim.stage.wipe("h1");
        NodeHost back = sim.startHost(1, CounterMachine.factory());
        sim.stage.runFor(5_000);
        assertThat(back.info(1).role()).isEqualTo("waiting");
        assertThat(back.health()).matches(found -> Problems.names(found, ProblemKind.AWAITING_MEMBERS, 1));
        assertThat(back.status()).contains("h2").contains("h3");
        assertThat(sim.host(2).health()).matches(found -> found.has(ProblemKind.PEER_REFUSED, "h1"));

        assertThat(sim.await(sim.propose(2, 1, "after")).value()).isEqualTo(2);
        assertThat(sim.failure(sim.propose(1, 1, "never"))).isInstanceOf(FlotillaException.NoLeader.class);
    }

    @Test
    void bootstrapWaitsForAllInitialMembers() {
        Fleet sim = Fleet.unstarted(12, 1, true);
        sim.startHost(1, CounterMachine.factory());
        sim.startHost(2, CounterMachine.factory());
        sim.stage.runFor(10_000);
        assertThat(sim.host(1).health()).matches(found -> Problems.names(found, ProblemKind.AWAITING_MEMBERS, 1));
        assertThat(sim.host(1).status()).contains("h3");
        sim.startHost(3, CounterMachine.factory());
        sim.awaitReady();
        sim.stage.crash("h3");
        sim.stage.crash("h2");
        sim.startHost(2, CounterMachine.factory());
        sim.stage.runFor(5_000);
        assertThat(sim.await(sim.propose(2, 1, "two of three")).value()).isEqualTo(1);
    }

    @Test
    void bootstrapKeepsWaitingAfterARestart() {
        Fleet sim = Fleet.unstarted(16, 1, true);
        sim.startHost(1, CounterMachine.factory());
        sim.startHost(2, CounterMachine.factory());
        sim.stage.runFor(5_000);
        sim.stage.crash("h1");
        sim.startHost(1, CounterMachine.factory());
        sim.stage.runFor(5_000);
        assertThat(sim.host(1).health().problemsOf(ProblemKind.AWAITING_MEMBERS))
                .as("after a crash")
                .singleElement()
                .asString()
                .contains("h3");
        sim.await(sim.host(2).groups().stopReplica(1));
        sim.host(2).startReplica(1, CounterMachine.factory());
        sim.stage.runFor(5_000);
        assertThat(sim.host(2).health().problemsOf(ProblemKind.AWAITING_MEMBERS))
                .as("after a stop")
                .singleElement()
                .asString()
                .contains("h3");
        sim.startHost(3, CounterMachine.factory());
        sim.awaitReady();
    }

    @Test
    void aHostThatIsStartedAgainStillRefusesAWipedOne() {
        Fleet sim = Fleet.ready(17, 1);
        sim.stage.crash("h1");
        sim.stage.wipe("h1");
        sim.stage.crash("h2");
        sim.startHost(2, CounterMachine.factory());
        sim.startHost(1, CounterMachine.factory());
        sim.stage.runFor(5_000);
        assertThat(sim.host(2).health()).matches(found -> found.has(ProblemKind.PEER_REFUSED, "h1"));
    }

    @Test
    void differentInitialMembersFormNoGroup() {
        Stage cluster = new Stage(3, 13, EngineConfig.DEFAULT.withApplyWithStep(true));
        cluster.start("h1")
                .startReplica(GroupConfig.founding(1, 1, Map.of(1L, "h1", 2L, "h2")), CounterMachine.factory());
        cluster.start("h2").startReplica(GroupConfig.founding(1, 2, Fleet.MEMBERS), CounterMachine.factory());
        cluster.start("h3").startReplica(GroupConfig.founding(1, 3, Fleet.MEMBERS), CounterMachine.factory());
        cluster.runFor(5_000);
        assertThat(cluster.hosts().values()).allSatisfy(host -> {
            assertThat(host.leader(1).isKnown()).isFalse();
            assertThat(host.health()).matches(found -> Problems.names(found, ProblemKind.CONFLICTING_GROUP, 1));
            assertThat(host.status()).contains("addMember");
        });
    }

    @Test
    void aStoreOfAnotherHostOrDeploymentIsRefused() {
        Fleet sim = Fleet.ready(14, 1);
        sim.stage.crash("h1");
        assertThatThrownBy(() -> sim.stage.start("h1", "other-deployment", "h1"))
                .isInstanceOf(FlotillaException.BadDirectory.class)
                .hasMessageContaining("\"sim\"")
                .hasMessageContaining("\"other-deployment\"");
        assertThatThrownBy(() -> sim.stage.start("h1", "sim", "h9"))
                .isInstanceOf(FlotillaException.BadDirectory.class)
                .hasMessageContaining("\"h1\"")
                .hasMessageContaining("\"h9\"");
    }

    @Test
    void aStoreOfANewerReleaseIsRefused() throws LogDbException {
        InMemoryDisk disk = new InMemoryDisk();
        save(disk, "host", new StoredRecord.HostRecord(RECORDS_VERSION + 1, "solo", "h1", 5));
        assertRefused(disk, "use a newer release");
    }

    @Test
    void storeWithoutAnIdentityIsRejected() throws LogDbException {
        InMemoryDisk pinned = new InMemoryDisk();
        save(pinned, "pin/h2", new StoredRecord.PinRecord("h2", 5));
        assertRefused(pinned, "no host identity record");
        InMemoryDisk logged = new InMemoryDisk();
        WriteBatch log = new WriteBatch();
        log.writes().add(new LogWrite(new ReplicaKey(1, 1), 5, 1, new HardState(1, 0, 0), 0, List.of(), 0));
        save(logged, log);
        assertRefused(logged, "no host identity record");
    }

    @Test
    void failedOpenUnlocksTheDirectory() throws LogDbException {
        AtomicInteger locks = new AtomicInteger();
        InMemoryDisk foreign = new InMemoryDisk();
        save(foreign, "host", new StoredRecord.HostRecord(RECORDS_VERSION, "solo", "h2", 5));
        assertThatThrownBy(() -> new SoloHost(EngineConfig.DEFAULT, null, foreign.factory(), locks))
                .isInstanceOf(FlotillaException.BadDirectory.class);
        assertThat(locks).as("after a store of another host").hasValue(0);
        LogDbFactory broken = directory -> {
            throw new LogDbException(LogDbException.Reason.FENCED, "the disk does not answer");
        };
        assertThatThrownBy(() -> new SoloHost(EngineConfig.DEFAULT, null, broken, locks))
                .isInstanceOf(FlotillaException.BadDirectory.class)
                .hasMessageContaining("does not answer");
        assertThat(locks).as("after a store that does not open").hasValue(0);
        LogDbFactory unlinked = directory -> {
            throw new UnsatisfiedLinkError("no library for this machine");
        };
        assertThatThrownBy(() -> new SoloHost(EngineConfig.DEFAULT, null, unlinked, locks))
                .isInstanceOf(UnsatisfiedLinkError.class);
        assertThat(locks).as("after a store whose library is not there").hasValue(0);
        try (SoloHost opened = new SoloHost(EngineConfig.DEFAULT, null, new InMemoryDisk().factory(), locks)) {
            assertThat(opened.host.status()).startsWith("ok");
            assertThat(locks).hasValue(1);
        }
        assertThat(locks).as("after its end").hasValue(0);
    }

    @Test
    void failedOpenReleasesItsResources() throws LogDbException {
        AtomicInteger locks = new AtomicInteger();
        AtomicInteger transports = new AtomicInteger();
        TransportFactory counted = (deployment, host, address, clock) -> {
            transports.incrementAndGet();
            return new CapturedTransport() {
                @Override
                public void close() {
                    transports.decrementAndGet();
                }
            };
        };
        InMemoryDisk foreign = new InMemoryDisk();
        save(foreign, "host", new StoredRecord.HostRecord(RECORDS_VERSION, "solo", "h2", 5));
        assertThatThrownBy(() -> open(foreign, counted, locks)).isInstanceOf(FlotillaException.BadDirectory.class);
        assertThat(transports).as("after a store of another host").hasValue(0);
        TransportFactory unusable = (deployment, host, address, clock) -> {
            throw new TransportException("the certificate cannot be read", null);
        };
        assertThatThrownBy(() -> open(new InMemoryDisk(), unusable, locks))
                .isInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining("certificate");
        assertThat(locks).as("of the directory").hasValue(0);
    }

    private static void open(InMemoryDisk disk, TransportFactory transport, AtomicInteger locks) {
        NodeHost.open(NodeHostConfig.builder("solo", "h1", Path.of("in-memory"), disk.factory(), transport)
                        .listenAddress("h1:1")
                        .directoryGuard(directory -> {
                            locks.incrementAndGet();
                            return locks::decrementAndGet;
                        })
                        .build())
                .close();
    }

    /** This replica may have voted, so it must not act like a new one. */
    @Test
    void aReplicaWhoseLogIsGoneIsDamagedAndNotNew() throws LogDbException {
        InMemoryDisk disk = new InMemoryDisk();
        new SoloHost(EngineConfig.DEFAULT, null, disk.factory())
                .start(1, CounterMachine.factory())
                .close();
        WriteBatch records = new WriteBatch();
        try (LogDb store = disk.open()) {
            store.records().forEach((key, bytes) -> records.records().add(new WriteBatch.RecordWrite(key, bytes)));
        }
        InMemoryDisk withoutLog = new InMemoryDisk();
        save(withoutLog, records);
        try (SoloHost solo = new SoloHost(EngineConfig.DEFAULT, null, withoutLog.factory())) {
            assertThatThrownBy(() -> solo.start(1, CounterMachine.factory()))
                    .isInstanceOf(FlotillaException.Unavailable.class)
                    .hasMessageContaining("its log is not in the store");
        }
    }

    @Test
    void aHostWithADamagedRecordOfAGroupIsNotOpenedAndLeavesNoThreads() throws LogDbException {
        InMemoryDisk disk = new InMemoryDisk();
        new SoloHost(EngineConfig.DEFAULT, null, disk.factory()).close();
        WriteBatch damage = new WriteBatch();
        damage.records().add(new WriteBatch.RecordWrite(RecordKeys.groupKey(1), new byte[] {1}));
        save(disk, damage);
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        assertThatThrownBy(() -> new SoloHost(EngineConfig.DEFAULT, null, disk.factory()))
                .isInstanceOf(FlotillaException.BadDirectory.class)
                .hasMessageContaining("\"group/1\" is damaged");
        await().atMost(SoloHost.TIMEOUT)
                .until(() -> Thread.getAllStackTraces().keySet().stream()
                        .noneMatch(thread ->
                                !before.contains(thread) && thread.getName().startsWith("flotilla-h1-")));
    }

    @Test
    void initialMemberStartsOnlyOnItsHost() {
        Fleet sim = Fleet.ready(18, 1);
        assertThatThrownBy(() -> sim.host(2)
                        .startReplica(GroupConfig.founding(7, 1, Map.of(1L, "h1")), CounterMachine.factory()))
                .isInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining("belongs to host \"h1\"")
                .hasMessageContaining("this is host \"h2\"");
    }

    @Test
    void aStartThatContradictsTheRecordIsRefused() {
        Fleet sim = Fleet.ready(15, 1);
        sim.stage.crash("h1");
        NodeHost host = sim.stage.start("h1");
        assertThatThrownBy(() -> host.startReplica(GroupConfig.restart(1, 2), CounterMachine.factory()))
                .isInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining("replica 1")
                .hasMessageContaining("replica 2");
        assertThatThrownBy(() -> host.startReplica(
                        GroupConfig.founding(1, 1, Map.of(1L, "h1", 2L, "h2")), CounterMachine.factory()))
                .isInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining("3=h3");
        assertThatThrownBy(() -> host.startReplica(GroupConfig.restart(1, 1), StateMachineFactory.concurrent((g, r) -> {
                    throw new IllegalStateException("never made");
                })))
                .isInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining("IN_MEMORY")
                .hasMessageContaining("CONCURRENT");
        assertThatThrownBy(() -> host.startReplica(GroupConfig.restart(2, 1), CounterMachine.factory()))
                .isInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining("GroupConfig.founding");
        host.startReplica(GroupConfig.restart(1, 1), CounterMachine.factory());
        sim.awaitReady();
        assertThatThrownBy(() -> host.startReplica(GroupConfig.restart(1, 1), CounterMachine.factory()))
                .isInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining("running");
    }

    private static void assertRefused(InMemoryDisk disk, String why) {
        assertThatThrownBy(() -> new SoloHost(EngineConfig.DEFAULT, null, disk.factory()))
                .isInstanceOf(FlotillaException.BadDirectory.class)
                .hasMessageContaining(why);
    }

    private static void save(InMemoryDisk disk, String key, StoredRecord record) throws LogDbException {
        WriteBatch batch = new WriteBatch();
        batch.records().add(new WriteBatch.RecordWrite(key, RecordCodec.encode(record)));
        save(disk, batch);
    }

    private static void save(InMemoryDisk disk, WriteBatch batch) throws LogDbException {
        try (LogDb store = disk.open()) {
            store.save(batch);
        }
    }
}
