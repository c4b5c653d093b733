package io.flotilla.sim.fleet.episode;

import static io.flotilla.sim.fleet.episode.StateHosts.GROUP;
import static io.flotilla.sim.fleet.episode.StateHosts.MEMBERS;
import static io.flotilla.sim.fleet.episode.StateHosts.TABLE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.LeaderInfo;
import io.flotilla.ProblemKind;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.statemachine.DamagedStateException;
import io.flotilla.statemachine.StopSignal;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a group does about a damaged replica while placement replaces none. */
@Tag("slow")
class DamagedStateTest {
    private final StateHosts hosts = new StateHosts(1, Duration.ZERO);
    private final Episode episode = hosts.episode;

    @AfterEach
    void close() {
        hosts.close();
    }

    private void damage(String hostId) throws IOException {
        hosts.setDamaged(hostId, true);
        assertThat(hosts.scan(hostId)).isFalse();
    }

    private void lead(String hostId) {
        episode.await(hosts.host(hostId).transferLeadership(GROUP, hostId, Episode.TIMEOUT));
    }

    @Test
    void sleepingLeaderHandsOverToTheOnlySoundVoter() throws IOException {
        lead("h1");
        damage("h2");
        hosts.setDamaged("h1", true);
        hosts.stage.runFor(30_000);
        assertThatThrownBy(() -> hosts.host("h1").staleRead(GROUP, CheckedCounter.SCAN))
                .hasCauseInstanceOf(DamagedStateException.class);
        hosts.stage.runFor(5_000);
        LeaderInfo leader = hosts.host("h1").info(GROUP).leader();
        hosts.writeFor(20_000);

        assertThat(leader.hostId()).isEqualTo("h3");
        assertThat(hosts.host("h1").info(GROUP).leader()).isEqualTo(leader);
        assertThat(MEMBERS).allMatch(hostId -> hosts.host(hostId).health().ready());
    }

    @Test
    void twoDamagedReplicasKeepTheGroupRunning() throws IOException {
        lead("h3");
        damage("h1");
        damage("h2");
        assertThat(episode.await(hosts.host("h3").drain(Episode.TIMEOUT))).isEmpty();
        hosts.crash("h3");
        hosts.writeFor(5_000);
        LeaderInfo leader = hosts.host("h1").info(GROUP).leader();
        hosts.writeFor(20_000);

        assertThat(hosts.host("h1").info(GROUP).leader()).isEqualTo(leader);
    }

    @Test
    void markOutlivesARestartUntilAnExportSucceeds(@TempDir Path backups) throws IOException {
        damage("h2");
        restart("h2");
        assertThat(hosts.host("h2").info().state().damagedReplicas()).isOne();
        Path backup = backups.resolve("backup");
        assertThatThrownBy(() -> hosts.host("h2").exportSnapshot(GROUP, backup))
                .isInstanceOf(FlotillaException.SnapshotFailed.class)
                .hasMessageContaining("bad checksum");
        assertThat(backup).doesNotExist();

        hosts.setDamaged("h2", false);
        hosts.host("h2").exportSnapshot(GROUP, backup);
        restart("h2");
        assertThat(hosts.host("h2").info().state().damagedReplicas()).isZero();
        lead("h2");
    }

    private void restart(String hostId) {
        hosts.writeFor(1_000);
        hosts.crash(hostId);
        episode.open(hostId);
        hosts.within(() -> hosts.host(hostId).health().ready(), hostId + " is not ready");
    }

    @Test
    void installedSnapshotClearsTheMark() throws IOException {
        damage("h3");
        hosts.writeFor(1_000);
        hosts.crash("h3");
        hosts.compactPast(hosts.host("h1").info(GROUP).lastIndex() + 1, List.of("h1", "h2"));
        episode.open("h3");
        hosts.within(() -> hosts.host("h3").health().ready(), "h3 does not catch up");
        restart("h3");

        assertThat(hosts.scan("h3")).isTrue();
        assertThat(hosts.host("h3").info().state().damagedReplicas()).isZero();
    }

    @Test
    void newMemberGetsItsStateFromASoundReplica() throws IOException {
        lead("h1");
        hosts.setDamaged("h1", true);
        hosts.setDamaged("h2", true);
        hosts.addSpare();
        hosts.configure(config -> config.withReplicas(4));
        hosts.within(() -> hosts.votes("h4"), "h4 does not join");

        assertThat(hosts.scan("h4")).isTrue();
        assertThat(hosts.host("h1").health().problemsOf(ProblemKind.DAMAGED)).isNotEmpty();
    }

    @Test
    void stateFromASenderThatDoesNotVerifyIsNotPromoted() throws IOException {
        hosts.counters = () -> new CheckedCounter(TABLE_BYTES) {
            @Override
            public void finishCheckpoint(Path target, StopSignal stop) {}
        };
        for (String hostId : MEMBERS) {
            restart(hostId);
            hosts.setDamaged(hostId, true);
        }
        hosts.configure(config -> config.withBalancing(new PlacementConfig.Balancing(0, 1, 4, Duration.ZERO)));
        var unused = hosts.host("h1").addMember(GROUP, "h4", "", Episode.TIMEOUT);
        hosts.invariant = () -> assertThat(hosts.votes("h4")).isFalse();

        hosts.within(() -> hosts.reports("h4", ProblemKind.DAMAGED), "h4 does not verify its state");
        hosts.writeFor(20_000);
    }

    @Test
    void rebuildDoesNotCountADamagedReplicaAsACopy() throws IOException {
        damage("h1");
        damage("h2");
        assertThat(hosts.failureOf(hosts.host("h3").groups().rebuild(GROUP, Duration.ofSeconds(10))))
                .hasMessageContaining("h1 (its state is damaged)");

        episode.await(hosts.host("h1").groups().rebuild(GROUP, Episode.TIMEOUT));
        assertThat(hosts.scan("h1")).isTrue();
    }

    @Test
    void rebuildKeepsADamagedReplicaWithoutAVerifiedCopy() throws IOException {
        hosts.setDamaged("h2", true);
        hosts.setDamaged("h3", true);
        damage("h1");

        assertThat(hosts.failureOf(hosts.host("h1").groups().rebuild(GROUP, Episode.TIMEOUT)))
                .hasMessageContaining("no other voter has a sound state");
        assertThat(hosts.damagedDirectories()).hasSize(3);
    }

    @Test
    void healthListsTheWarningsOfAStateMachine() {
        hosts.counters = () -> new CheckedCounter(TABLE_BYTES) {
            @Override
            public List<String> warnings() {
                return List.of("has an unsafe option");
            }
        };
        restart("h2");

        assertThat(hosts.host("h2").status()).contains("has an unsafe option");
    }
}
