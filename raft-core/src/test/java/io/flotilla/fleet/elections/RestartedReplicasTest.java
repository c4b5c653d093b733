package io.flotilla.fleet.elections;

import static io.flotilla.fleet.Fleet.HOSTS;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ProblemKind;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.Fleet;
import io.flotilla.sim.check.Invariant;
import io.flotilla.testkit.InMemoryDisk;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restarted replicas find a leader at once, but elect one only after the election timeout of one second. */
class RestartedReplicasTest {
    private static final int GROUPS = 12;
    private static final long PROMPT_MS = 500;

    private final Fleet fleet = Fleet.manyGroups(GROUPS, InternalLimits.PRODUCTION);

    private void letFirstHostLead() {
        fleet.ids().forEach(group -> fleet.await(fleet.host(1).transferLeadership(group, 1, Fleet.TIMEOUT)));
    }

    private void assertReadyPromptly() {
        assertThat(fleet.stage.runUntil(
                        () -> HOSTS.stream()
                                .allMatch(
                                        host -> fleet.stage.host(host).health().ready()),
                        PROMPT_MS))
                .as(() -> HOSTS.stream()
                        .map(host -> fleet.stage.host(host).status())
                        .collect(Collectors.joining("\n")))
                .isTrue();
    }

    /** To these hosts, a restart looks like a rollback that only a host unknown to them could report. */
    @ParameterizedTest
    @ValueSource(longs = {0, 300})
    void allHostsElectNoLeaderWithinTheElectionTimeout(long staggerMs) {
        IntStream.rangeClosed(1, 3).forEach(fleet::crash);
        fleet.start(1);
        fleet.start(2);
        fleet.stage.runFor(staggerMs);
        fleet.start(3);

        fleet.stage.runFor(950 - staggerMs);

        assertThat(fleet.ids()).noneMatch(group -> fleet.host(1).leader(group).isKnown());
        fleet.ids().forEach(group -> fleet.await(fleet.propose(3, group, "x")));
    }

    @ParameterizedTest
    @ValueSource(longs = {40, 125})
    void twoFollowersDeposeNoDistantLeader(long delayMs) {
        letFirstHostLead();
        for (String follower : List.of("h2", "h3")) {
            fleet.stage.setDelay("h1", follower, delayMs);
            fleet.stage.setDelay(follower, "h1", delayMs);
        }
        fleet.ids().forEach(group -> fleet.await(fleet.propose(1, group, "x")));
        long terms =
                fleet.ids().map(group -> fleet.host(1).leader(group).term()).sum();

        fleet.restart(2);
        fleet.restart(3);
        fleet.stage.runFor(5_000);

        assertThat(fleet.ids().map(group -> fleet.host(1).leader(group).term()).sum())
                .isEqualTo(terms);
    }

    /** Only h2 has the last writes, and only its handshake shows that h1 has lost them. */
    @ParameterizedTest
    @ValueSource(longs = {250, 900})
    void rolledBackHostElectsNoLeaderBeforeALateHostReportsIt(long lateMs) {
        stopAllAndRollBackFirstHost();

        fleet.start(3);
        fleet.start(1);
        fleet.stage.runFor(lateMs);

        assertThat(fleet.ids()).noneMatch(group -> fleet.host(3).leader(group).isKnown());
        fleet.start(2);
        fleet.until(() -> fleet.host(1).health().has(ProblemKind.ROLLED_BACK));
    }

    @Test
    void rolledBackHostElectsNoLeaderBeforeALateLinkReportsIt() {
        stopAllAndRollBackFirstHost();
        fleet.stage.partition(List.of("h1"), List.of("h2"));

        IntStream.rangeClosed(1, 3).forEach(fleet::start);
        fleet.stage.runFor(900);

        assertThat(fleet.ids()).noneMatch(group -> fleet.host(3).leader(group).isKnown());
    }

    /** The rolled-back host has a better log than h3, and so would campaign as soon as h3 asks for its pre-vote. */
    @Test
    void rolledBackHostElectsNoLeaderBesideAStaleVoterThatCampaigns() {
        letFirstHostLead();
        fleet.crash(3);
        fleet.ids().forEach(group -> fleet.await(fleet.propose(1, group, "x")));
        stopAllAndRollBackFirstHost();
        fleet.start(3);
        fleet.stage.runFor(5_000);

        fleet.start(1);
        fleet.stage.runFor(950);

        assertThat(fleet.ids()).noneMatch(group -> fleet.host(3).leader(group).isKnown());
        fleet.start(2);
        fleet.until(() -> fleet.host(1).health().has(ProblemKind.ROLLED_BACK));
    }

    @Test
    void restartedFollowersDoNotCampaignEarlyAfterARefusal() {
        letFirstHostLead();
        fleet.restart(2);
        fleet.restart(3);
        fleet.stage.runFor(PROMPT_MS);
        assertThat(fleet.ids()).allMatch(group -> fleet.host(2).leader(group).isKnown());

        fleet.stage.kill("h1");
        fleet.stage.runFor(450);

        assertThat(fleet.ids()).noneMatch(group -> fleet.host(2).leader(group).isKnown());
        fleet.ids().forEach(group -> fleet.await(fleet.propose(3, group, "x")));
    }

    private void stopAllAndRollBackFirstHost() {
        fleet.stage.waive(Invariant.RECOVERY);
        fleet.crash(3);
        fleet.crash(1);
        InMemoryDisk copy = fleet.stage.disk("h1").copy();
        fleet.start(1);
        fleet.stage.runFor(8_000);
        fleet.ids().forEach(group -> fleet.await(fleet.propose(2, group, "x")));
        fleet.crash(1);
        fleet.crash(2);
        fleet.stage.restore("h1", copy);
    }

    @Test
    void leaseStillAddsToTheWaitForALatePeer() {
        fleet.ids()
                .forEach(group ->
                        fleet.await(fleet.host(1).groups().setLease(group, Duration.ofMillis(500), Fleet.TIMEOUT)));
        IntStream.rangeClosed(1, 3).forEach(fleet::crash);
        IntStream.rangeClosed(1, 3).forEach(fleet::start);

        fleet.stage.runFor(1_450);

        assertThat(fleet.ids()).noneMatch(group -> fleet.host(1).leader(group).isKnown());
    }

    /** The followers sleep, and the leader's host returns just before they would miss its pulses. */
    @Test
    void formerLeaderDelaysNoElection() {
        letFirstHostLead();
        fleet.stage.runFor(40_000);
        fleet.crash(1);
        fleet.stage.runFor(800);

        fleet.start(1);
        fleet.stage.runFor(PROMPT_MS);

        assertThat(fleet.ids()).allMatch(group -> fleet.host(1).leader(group).isKnown());
    }

    /** The third host returns before the second has missed the pulses of the dead leader. */
    @Test
    void returningFollowerGetsItsShareOfTheNextElections() {
        letFirstHostLead();
        fleet.stage.runFor(40_000);
        fleet.crash(1);
        fleet.stage.runFor(300);

        fleet.restart(3);
        fleet.stage.runFor(5_000);

        assertThat(fleet.ids().mapToObj(group -> fleet.host(2).leader(group).hostId()))
                .containsOnly("h2", "h3");
    }

    @Test
    void oneHostFindsItsLeadersWithoutTheOtherPeer() {
        letFirstHostLead();
        fleet.crash(3);
        fleet.stage.runFor(60_000);
        fleet.stage.partition(List.of("h2"), List.of("h3"));

        fleet.start(3);
        fleet.stage.runFor(PROMPT_MS);

        assertThat(fleet.ids()).allMatch(group -> fleet.host(3).leader(group).isKnown());
    }

    @ParameterizedTest
    @ValueSource(longs = {5_000, 60_000})
    void oneHostFindsItsLeaders(long downMs) {
        fleet.crash(3);
        fleet.stage.runFor(downMs);
        long terms =
                fleet.ids().map(group -> fleet.host(1).leader(group).term()).sum();

        fleet.start(3);

        assertReadyPromptly();
        assertThat(fleet.ids().map(group -> fleet.host(3).leader(group).term()).sum())
                .isEqualTo(terms);
    }
}
