package io.flotilla.fleet.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.HostHealth;
import io.flotilla.HostListener;
import io.flotilla.LeaderInfo;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.sim.Stage;
import io.flotilla.testkit.CapturedTransport;
import io.flotilla.testkit.CounterMachine;
import io.flotilla.testkit.InMemoryDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

/** Listeners are notified of each change on a host, and {@link HostHealth} agrees with them. */
class ListenerTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final Stage stage = new Stage(3, 5, EngineConfig.DEFAULT.withApplyWithStep(true));
    private final Fleet sim = Fleet.on(stage, 1);
    private final List<String> told = new ArrayList<>();

    /** Records each event and then throws. It must still be notified of the next change. */
    private final class Notes implements HostListener {
        @Override
        public void onLeaderChanged(LeaderInfo leader) {
            note("leader " + (leader.isKnown() ? leader.hostId() : "unknown"));
        }

        @Override
        public void onReplicaReady(long groupId, long replicaId) {
            note("ready " + groupId + ":" + replicaId);
        }

        @Override
        public void onReplicaFailed(long groupId, long replicaId, String reason) {
            note("failed " + groupId + ":" + replicaId + " " + reason);
        }

        @Override
        public void onReplicaRemoved(long groupId, long replicaId) {
            note("removed " + groupId + ":" + replicaId);
        }

        @Override
        public void onConnected(String hostId) {
            note("connected " + hostId);
        }

        @Override
        public void onDisconnected(String hostId, String reason) {
            assertThat(reason).isNotEmpty();
            note("disconnected " + hostId);
        }

        @Override
        public void onStoreFull() {
            note("full");
        }

        @Override
        public void onStoreHasSpace() {
            note("space");
        }

        private void note(String change) {
            told.add(change);
            throw new IllegalStateException("a listener with a fault");
        }
    }

    /** The first host alone is listened to. */
    private void started() {
        stage.setListener(new Notes());
        sim.startHost(1, CounterMachine.factory());
        stage.setListener(null);
        sim.startHost(2, CounterMachine.factory());
        sim.startHost(3, CounterMachine.factory());
        sim.awaitReady();
        stage.runFor(500);
    }

    private void awaitEvent(String... changes) {
        assertThat(stage.runUntil(() -> told.containsAll(List.of(changes)), 20_000))
                .as("%s of %s", List.of(changes), told)
                .isTrue();
        told.clear();
    }

    @Test
    void absentHostIsReportedAfterADelay() {
        stage.setListener(new Notes());
        sim.startHost(1, CounterMachine.factory());
        stage.runFor(2_000);
        assertThat(told).isEmpty();
        awaitEvent("disconnected h2", "disconnected h3");
        stage.runFor(5_000);
        assertThat(told).as("once").isEmpty();
    }

    @Test
    void reportsLeadersReplicasAndConnections() {
        started();
        assertThat(sim.host(1).health())
                .isEqualTo(new HostHealth(true, true, List.of(), "", List.of(), List.of(), true, List.of()));
        awaitEvent("connected h2", "connected h3", "leader h" + sim.leaderOf(1, 1), "ready 1:1");

        stage.partition(List.of("h1"), List.of("h2", "h3"));
        awaitEvent("disconnected h2", "disconnected h3", "leader unknown");
        HostHealth alone = sim.host(1).health();
        assertThat(alone.live()).isTrue();
        assertThat(alone.ready()).isFalse();
        assertThat(alone).matches(found -> found.has(ProblemKind.PEER_DISCONNECTED, "h2"));

        stage.heal();
        awaitEvent("connected h2", "connected h3", "ready 1:1");
        sim.await(sim.host(2).groups().removeMember(1, "h1", TIMEOUT));
        awaitEvent("removed 1:1");
    }

    @Test
    void fullDiskIsReportedAndEndsReadiness() {
        started();
        told.clear();
        stage.disk("h1").setFull(true);
        sim.await(sim.propose(2, 1, "what the first has no space for"));
        awaitEvent("full");
        assertThat(sim.host(1).health().ready()).isFalse();
        assertThat(sim.host(1).health().problemsOf(ProblemKind.LOG_STORE_FULL)).isNotEmpty();
        stage.disk("h1").setFull(false);
        awaitEvent("space");
        assertThat(sim.host(1).health().ready()).isTrue();
    }

    @Test
    void aListenerThatHangsStopsNothing() {
        CountDownLatch gate = new CountDownLatch(1);
        HostListener hangs = new HostListener() {
            @Override
            public void onReplicaReady(long groupId, long replicaId) {
                try {
                    gate.await();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            }
        };
        NodeHostConfig config = NodeHostConfig.builder(
                        "solo", "h1", Path.of("in-memory"), new InMemoryDisk().factory(), CapturedTransport.factory())
                .listenAddress("h1:1")
                .directoryGuard(directory -> () -> {})
                .listener(hangs)
                .build();
        try (NodeHost host = NodeHost.open(config)) {
            for (long group = 1; group <= 3; group++) {
                host.startReplica(GroupConfig.founding(group, 1, Map.of(1L, "h1")), CounterMachine.factory());
                host.ready(group, TIMEOUT).join();
                assertThat(host.propose(group, new byte[1], TIMEOUT, Routing.FORWARD)
                                .join()
                                .value())
                        .isEqualTo(1);
            }
        }
        gate.countDown();
    }
}
