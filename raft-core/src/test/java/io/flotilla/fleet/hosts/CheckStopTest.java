package io.flotilla.fleet.hosts;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.ON_DISK;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberRole;
import io.flotilla.model.MemberSpec;
import java.util.SortedMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
class CheckStopTest {
    private final Fleet fleet = new Fleet(ON_DISK).create(1, 3);

    private SortedMap<Long, String> check(int host) {
        fleet.stage.runFor(2_000);
        return fleet.await(fleet.host(host).checkStop(TIMEOUT));
    }

    @Test
    void listsOnlyTheGroupsThatNeedThisHost() {
        fleet.create(2, 2).create(3, 1);
        assertThat(check(1)).containsOnlyKeys(2L, 3L);
        assertThat(check(3)).isEmpty();
        assertThat(check(4)).isEmpty();
    }

    @Test
    void silentMemberDoesNotCount() {
        fleet.mute(1, 3);
        assertThat(check(1).get(1L)).contains("only [h2] can serve", "wait for h3");
    }

    @Test
    void stoppedReplicaDoesNotCountAndDoesNotHoldItsOwnHost() {
        fleet.await(fleet.host(3).groups().stopReplica(1));
        assertThat(check(2).get(1L)).contains("h3 (its replica is not running");
        assertThat(check(3)).isEmpty();
    }

    @Test
    void drainingHostKeepsOthersFromStoppingAndRebuilding() {
        fleet.await(fleet.host(1).drain(TIMEOUT));
        assertThat(check(1)).isEmpty();
        assertThat(check(2).get(1L)).contains("h1 (it is draining)");
        assertThat(fleet.failure(fleet.host(3).groups().rebuild(1, Fleet.MEDIUM)))
                .hasMessageContaining("h1 (it is draining)");
    }

    @Test
    void witnessCountsTowardsTheQuorum() {
        fleet.create(2, 2);
        fleet.await(fleet.host(1).groups().setMember(2, "h3", new MemberSpec(MemberRole.WITNESS, ""), TIMEOUT));
        assertThat(check(1)).isEmpty();
    }

    @Test
    void wakesNoGroup() {
        Fleet many = Fleet.manyGroups(600, InternalLimits.PRODUCTION);
        many.poll(() -> many.counter("replicas_asleep") == 1800, 120_000);
        long steps = many.counter("protocol_steps");
        assertThat(many.await(many.host(1).checkStop(TIMEOUT))).isEmpty();
        many.stage.runFor(1_500);
        assertThat(many.counter("protocol_steps")).isEqualTo(steps);
    }

    @Test
    void closedHostFailsTheCall() {
        NodeHost host = fleet.host(1);
        host.close();
        assertThat(fleet.failure(host.checkStop(TIMEOUT))).isInstanceOf(FlotillaException.Stopped.class);
    }

    @ParameterizedTest
    @CsvSource({"h3, h1", "h1, h3"})
    void linkThatHasJustFailedBetweenTwoOtherVotersIsNamed(String from, String to) {
        fleet.stage.runFor(2_000);
        fleet.stage.setLoss(from, to, 100);
        assertThat(fleet.await(fleet.host(2).checkStop(TIMEOUT)).get(1L)).contains("h1 gets no answer from [h3]");
    }

    @Test
    void failedLinkThatNoQuorumNeedsIsIgnored() {
        fleet.start(5);
        fleet.create(2, 5).mute(4, 5);
        assertThat(check(2)).isEmpty();
    }
}
