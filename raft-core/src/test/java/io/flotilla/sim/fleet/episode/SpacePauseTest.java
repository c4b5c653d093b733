package io.flotilla.sim.fleet.episode;

import static io.flotilla.sim.fleet.episode.StateHosts.GROUP;
import static io.flotilla.sim.fleet.episode.StateHosts.MEMBERS;
import static io.flotilla.sim.fleet.episode.StateHosts.TABLE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.statemachine.StorageFullException;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a group and its operator can do while a full state disk has paused or stopped a replica. */
@Tag("slow")
class SpacePauseTest {
    private static final int RESERVE = 800_000;

    private final StateHosts hosts = new StateHosts(1, Duration.ZERO);
    private final Episode episode = hosts.episode;
    private long closeMs;
    private Runnable duringClose = () -> {};

    @BeforeEach
    void restartOnSmallDisks() {
        hosts.counters = () -> new CheckedCounter(TABLE_BYTES) {
            @Override
            public void sync() throws Exception {
                try {
                    super.sync();
                } catch (IOException e) {
                    throw new IOException("this instance is unusable", new StorageFullException("full", e));
                }
            }

            @Override
            public void close() {
                episode.after(closeMs / 2, duringClose);
                hosts.stage.block("h3", closeMs);
            }
        };
        for (String hostId : MEMBERS) {
            hosts.disk(hostId).setCapacity(10L * RESERVE);
            hosts.crash(hostId);
            episode.open(hostId);
            hosts.writeFor(3_000);
        }
        hosts.stage.runFor(6_000); // the state machines sync
    }

    @AfterEach
    void close() {
        closeMs = 0;
        duringClose = () -> {};
        hosts.close();
    }

    @Test
    void leadershipStaysWhileAllDisksAreFull() throws IOException {
        for (String hostId : MEMBERS) {
            leave(RESERVE / 20, hostId);
        }
        hosts.stage.runFor(5_000);
        long term = hosts.host("h1").info(GROUP).leader().term();

        for (int i = 0; i < 20; i++) {
            assertThat(hosts.scan(hosts.leader())).isTrue();
            hosts.stage.runFor(1_000);
        }
        assertThat(hosts.host("h1").info(GROUP).leader().term()).isEqualTo(term);
    }

    @Test
    void pausedReplicaForwardsCommandsAndCanBeRebuilt() throws IOException {
        long replicaId = hosts.host("h3").info(GROUP).replicaId();
        // The replica's own files fill the disk.
        Files.write(hosts.directory("h3").path().resolve("rows"), new byte[3 * RESERVE]);
        leave(RESERVE / 20, "h3");
        hosts.within(() -> hosts.reports("h3", ProblemKind.PAUSED_FOR_SPACE), "the replica does not pause");
        assertThat(propose("h3")).isNull();

        episode.await(hosts.host("h3").groups().rebuild(GROUP, Episode.TIMEOUT));

        assertThat(hosts.host("h3").info(GROUP).replicaId()).isGreaterThan(replicaId);
        assertThat(hosts.votes("h3")).isTrue();
    }

    @Test
    void openReserveAdmitsDeletesWhateverAMinorityHasLeft() throws IOException {
        leave(2 * RESERVE, "h2");
        leave(RESERVE / 10, "h3");
        hosts.stage.runFor(2_000);
        assertThat(propose("h1")).isInstanceOf(FlotillaException.Busy.class);

        MEMBERS.forEach(id -> hosts.host(id).openReserve(Duration.ofMinutes(10)));
        hosts.stage.runFor(2_000);
        assertThat(propose("h1")).isNull();
    }

    @Test
    void diskOfAQuarantinedReplicaRefusesNoCommand() throws IOException {
        quarantine();
        leave(RESERVE / 5, "h3");
        leave(2 * RESERVE, "h2");
        hosts.stage.runFor(20_000);

        assertThat(hosts.votes("h3")).isFalse();
        assertThat(propose("h1")).isNull();
    }

    @Test
    void replicaReturnsAlthoughItsStateMachineClosesSlowly() {
        closeMs = 25_000;
        quarantine();
        hosts.disk("h3").freeSpace();

        hosts.within(() -> hosts.votes("h3"), "the replica does not return");
        hosts.writeFor(5_000);
        assertThat(hosts.scan("h3")).isTrue();
    }

    @Test
    void stopCancelsARestart() {
        List<CompletableFuture<?>> stops = new ArrayList<>();
        closeMs = 5_000;
        duringClose = () -> stops.add(hosts.host("h3").groups().stopReplica(GROUP));
        quarantine();
        hosts.disk("h3").freeSpace();

        hosts.writeFor(70_000);

        assertThat(hosts.votes("h3")).isFalse();
        assertThat(stops).singleElement().satisfies(stop -> assertThat(stop).isCompleted());
    }

    private void quarantine() {
        // A write that waits for another leader can outlast the quarantine, which would then go unseen.
        episode.await(hosts.host("h1").transferLeadership(GROUP, "h1", Episode.TIMEOUT));
        hosts.disk("h3").fillAfter(0);
        hosts.within(() -> hosts.reports("h3", "restarts by itself"), "the failure is not reported");
    }

    private @Nullable Throwable propose(String hostId) {
        return hosts.failureOf(hosts.host(hostId).propose(GROUP, new byte[8], Episode.TIMEOUT, Routing.FORWARD));
    }

    private void leave(int freeBytes, String hostId) throws IOException {
        var disk = hosts.disk(hostId);
        disk.freeSpace();
        Files.write(disk.getPath("/other"), new byte[(int) (10L * RESERVE - freeBytes - disk.usedBytes())]);
    }
}
