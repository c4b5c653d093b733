package io.flotilla.sim.fleet.episode;

import static io.flotilla.sim.fleet.episode.StateHosts.GROUP;
import static io.flotilla.sim.fleet.episode.StateHosts.TABLE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.DamagedStateException;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.directory.ReplicaDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Damage on several replicas, or in a received state, must cost neither the last sound copy nor the quorum. */
@Tag("slow")
class LastSoundCopyTest {
    private final StateHosts hosts = new StateHosts(1, Duration.ofSeconds(15));

    LastSoundCopyTest() {
        hosts.episode.await(hosts.host("h1").transferLeadership(GROUP, "h1", Episode.TIMEOUT));
    }

    @AfterEach
    void close() {
        hosts.close();
    }

    private void damage(String hostId) throws IOException {
        hosts.setDamaged(hostId, true);
        assertThat(hosts.scan(hostId)).isFalse();
    }

    private void leaveH3Behind() {
        hosts.crash("h3");
        hosts.compactPast(hosts.host("h1").info(GROUP).lastIndex() + 1, List.of("h1", "h2"));
    }

    @Test
    void onlySoundCopyCatchesUpAfterDowntime() throws IOException {
        damage("h1");
        damage("h2");
        hosts.writeFor(3_000);
        hosts.crash("h3");
        for (int i = 0; i < 40; i++) {
            hosts.write(256 << 10);
            hosts.stage.runFor(300);
        }
        hosts.episode.open("h3");
        hosts.within(() -> hosts.host("h3").health().ready(), "the only sound copy never catches up");
    }

    @Test
    void leaderWithTransientDamageSuppliesTheVoterThatAQuorumNeeds() throws IOException {
        leaveH3Behind();
        damage("h1");
        hosts.setDamaged("h1", false);
        hosts.crash("h2");
        hosts.episode.open("h3");
        hosts.write(8);
        assertThat(hosts.scan("h3")).isTrue();
    }

    @Test
    void quarantinedReplicaIsKeptWithoutAVerifiedCopy() throws IOException {
        hosts.setDamaged("h1", true);
        hosts.setDamaged("h2", true);
        ReplicaDirectory third = hosts.directory("h3");
        boolean[] fails = {false};
        hosts.counters = () -> new CheckedCounter(TABLE_BYTES) {
            @Override
            public void update(CommandBatch batch) {
                if (fails[0]) {
                    fails[0] = false;
                    throw new DamagedStateException("bad block in another file");
                }
                super.update(batch);
            }
        };
        hosts.crash("h3");
        hosts.episode.open("h3");
        hosts.writeFor(3_000);
        fails[0] = true;
        hosts.writeFor(90_000);
        hosts.require(third.hasState(), "the only readable table was deleted");
    }

    /** Damages the next directory that is opened on that host after a transfer. */
    private void damageNextDownload(String file) {
        boolean[] done = {false};
        hosts.counters = () -> new CheckedCounter(TABLE_BYTES) {
            @Override
            public long open(Path directory, StopSignal stop) throws IOException {
                if (!done[0] && Files.exists(directory.resolveSibling("header"))) {
                    done[0] = true;
                    Path target = directory.resolve(file);
                    write(
                            Files.isDirectory(target)
                                    ? DirectoryHosts.list(target).get(0)
                                    : target,
                            new byte[] {1});
                }
                return super.open(directory, stop);
            }
        };
    }

    @ParameterizedTest
    @ValueSource(strings = {"table", "segments"})
    void voterFetchesADamagedDownloadAgain(String file) {
        leaveH3Behind();
        damageNextDownload(file);
        hosts.episode.open("h3");
        hosts.writeFor(12_000);
        hosts.require(hosts.host("h3").health().ready() && hosts.scan("h3"), "the download is not replaced");
    }

    @Test
    void placementReplacesADamagedLearner() {
        damageNextDownload("table");
        hosts.addSpare();
        hosts.configure(config -> config.withReplicas(4));
        hosts.within(() -> hosts.votes("h4"), "h4 does not join");
    }

    @Test
    void damagedDownloadsDoNotPileUp() {
        leaveH3Behind();
        boolean[] bad = {true};
        hosts.counters = () -> new CheckedCounter(TABLE_BYTES) {
            @Override
            public long open(Path directory, StopSignal stop) throws IOException {
                if (Files.exists(directory.resolveSibling("header"))) {
                    if (bad[0]) {
                        Files.write(directory.resolve("bad"), new byte[1]);
                    }
                    if (Files.exists(directory.resolve("bad"))) {
                        throw new DamagedStateException("bad manifest");
                    }
                }
                return super.open(directory, stop);
            }
        };
        hosts.disk("h3").setCapacity(5L * TABLE_BYTES + 500_000);
        hosts.episode.open("h3");
        hosts.writeFor(100_000);
        bad[0] = false;
        hosts.stage.runFor(700_000);
        hosts.require(
                hosts.host("h3").health().ready(),
                "h3 holds " + DirectoryHosts.list(hosts.directory("h3").path()));
    }

    @Test
    void lowerReplicaCountKeepsASoundCopy() throws IOException {
        hosts.setDamaged("h1", true);
        hosts.configure(config -> config.withReplicas(1));
        hosts.writeFor(60_000);
        assertThat(hosts.voters()).singleElement().matches(hosts::scan);
    }

    @Test
    void verificationEndsWhenThatCopyReportsDamage() throws IOException {
        hosts.setDamaged("h2", true);
        hosts.crash("h2");
        hosts.writeFor(3_000);
        ReplicaDirectory third = hosts.directory("h3");
        damage("h3");
        hosts.writeFor(60_000);
        damage("h1");
        hosts.writeFor(120_000);
        hosts.episode.open("h2");
        hosts.writeFor(60_000);
        assertThat(third.hasState()).isTrue();
    }
}
