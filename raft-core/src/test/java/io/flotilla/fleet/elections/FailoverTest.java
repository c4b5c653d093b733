package io.flotilla.fleet.elections;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.Fleet;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The first host leads all groups, and is lost. The election timeout is one second, and all times are virtual. */
class FailoverTest {
    private static final int GROUPS = 12;
    private static final long AT_ONCE_MS = 150;
    private static final long ASLEEP_MS = 20_000;

    private static Fleet ledByFirstHost(EngineConfig engine, InternalLimits limits) {
        Fleet fleet = Fleet.manyGroups(GROUPS, engine, limits);
        fleet.ids().forEach(group -> fleet.await(fleet.host(1).transferLeadership(group, 1, Fleet.TIMEOUT)));
        write(fleet, 1_000);
        return fleet;
    }

    private static Fleet ledByFirstHost() {
        return ledByFirstHost(EngineConfig.DEFAULT, InternalLimits.PRODUCTION);
    }

    private static void write(Fleet fleet, long ms) {
        for (long passedMs = 0; passedMs < ms; passedMs += 50) {
            fleet.ids().forEach(group -> fleet.await(fleet.propose(1, group, "x")));
            fleet.stage.runFor(50);
        }
    }

    private static List<String> leaders(Fleet fleet) {
        return fleet.ids()
                .mapToObj(group -> fleet.host(2).leader(group).hostId())
                .toList();
    }

    private static void assertShared(Fleet fleet) {
        assertThat(leaders(fleet))
                .containsOnly("h2", "h3")
                .filteredOn("h2"::equals)
                .hasSize(GROUPS / 2);
    }

    @ParameterizedTest
    @CsvSource({"true, 0", "true, " + ASLEEP_MS, "false, 0"})
    void survivorsShareTheLeadershipsOfADeadProcessAtOnce(boolean hibernation, long idleMs) {
        Fleet fleet = ledByFirstHost(EngineConfig.DEFAULT.withHibernation(hibernation), InternalLimits.PRODUCTION);
        fleet.stage.runFor(idleMs);

        fleet.stage.kill("h1");
        fleet.stage.runFor(AT_ONCE_MS);

        assertShared(fleet);
    }

    /** With many awake replicas, a lapse puts the others to sleep, and each would campaign at its next request. */
    @Test
    void survivorsShareManyGroupsThatHaveRequestsOnBoth() {
        InternalLimits production = InternalLimits.PRODUCTION;
        InternalLimits fewAreMany = Fleet.limits(
                production.pacedRounds(),
                production.groupsInProgress(),
                4,
                production.logBlocks(),
                production.maxLogBytes());
        Fleet fleet = ledByFirstHost(EngineConfig.DEFAULT, fewAreMany);
        fleet.stage.runFor(200);

        fleet.stage.kill("h1");
        for (long passedMs = 0; passedMs < AT_ONCE_MS; passedMs++) {
            for (int host = 2; host <= 3; host++) {
                NodeHost survivor = fleet.host(host);
                fleet.ids().forEach(group -> {
                    var unused = survivor.read(group, "", Fleet.TIMEOUT);
                });
            }
            fleet.stage.runFor(1);
        }

        assertShared(fleet);
    }

    /** The third host asks for pre-votes while the second still relies on the leader. */
    @ParameterizedTest
    @ValueSource(longs = {0, ASLEEP_MS})
    void hostThatNoticesLaterAnswersThePreVotesThatItHasIgnored(long idleMs) {
        Fleet fleet = ledByFirstHost();
        fleet.stage.runFor(idleMs);
        fleet.stage.refuse("h1", "h3", 10_000);
        fleet.stage.refuse("h3", "h1", 10_000);
        fleet.stage.runFor(AT_ONCE_MS);
        assertThat(leaders(fleet)).containsOnly("h1");

        fleet.stage.kill("h1");
        fleet.stage.runFor(AT_ONCE_MS);

        assertShared(fleet);
    }

    @Test
    void voterWithTheLongerLogCampaignsWhenTheFirstCandidateIsBehind() {
        Fleet fleet = ledByFirstHost();
        fleet.stage.setCut("h1", "h3", true);
        write(fleet, 50);
        fleet.stage.heal();

        fleet.stage.kill("h1");
        fleet.stage.runFor(AT_ONCE_MS);

        assertThat(leaders(fleet)).containsOnly("h2");
    }

    @Test
    void otherVoterCampaignsWhenTheFirstCandidateDoesNot() {
        Fleet fleet = ledByFirstHost();
        fleet.restart(3);
        write(fleet, 300);

        fleet.stage.kill("h1");
        fleet.stage.runFor(400);

        assertThat(leaders(fleet)).containsOnly("h2");
    }

    @Test
    void silentHostIsReplacedAfterOneElectionTimeout() {
        Fleet fleet = ledByFirstHost();

        fleet.stage.partition(List.of("h1"), List.of("h2", "h3"));
        fleet.stage.runFor(900);
        assertThat(leaders(fleet)).containsOnly("h1");
        fleet.stage.runFor(250);

        assertThat(leaders(fleet)).containsOnly("h2", "h3");
    }

    /** The last pulse precedes the pause, so the pulses time out during it. */
    @Test
    void pauseShorterThanTheElectionTimeoutDeposesNoLeader() {
        Fleet fleet = ledByFirstHost();
        for (int i = 0; i < 8; i++) {
            write(fleet, 1_000 + 50 * i);
            fleet.ids().forEach(group -> fleet.await(fleet.propose(1, group, "x")));
            long untilNs = fleet.stage.world().nowNs() + 900_000_000L;
            fleet.stage.world().network().link(1, 2).clog(untilNs);
            fleet.stage.world().network().link(1, 3).clog(untilNs);
            fleet.stage.runFor(1_500);

            assertThat(leaders(fleet)).containsOnly("h1");
        }
    }

    @Test
    void leaseStillBindsAfterARefusal() {
        Fleet fleet = ledByFirstHost();
        fleet.ids()
                .forEach(group ->
                        fleet.await(fleet.host(1).groups().setLease(group, Duration.ofMillis(500), Fleet.TIMEOUT)));
        write(fleet, 1_000);

        for (String follower : List.of("h2", "h3")) {
            fleet.stage.refuse("h1", follower, 10_000);
            fleet.stage.refuse(follower, "h1", 10_000);
        }
        fleet.stage.runFor(400);
        assertThat(leaders(fleet)).doesNotContain("h2", "h3");
        fleet.stage.runFor(400);

        assertThat(leaders(fleet)).containsOnly("h2", "h3");
    }
}
