package io.flotilla.sim.check;

import static io.flotilla.sim.check.FactsDriver.GROUP;
import static io.flotilla.sim.check.FactsDriver.UID;
import static io.flotilla.sim.check.FactsDriver.breaks;
import static io.flotilla.sim.check.FactsDriver.heartbeat;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.internal.Message;
import org.junit.jupiter.api.Test;

/** {@link Isolation}, and the checks in {@link Facts} of a message's sender. */
class IsolationTest {
    private static Message from1(long groupUid, long to) {
        return new Message.HeartbeatResponse(GROUP, groupUid, 1, to, 2, 0);
    }

    @Test
    void messageMustGoToAnotherMemberOfTheSameIncarnation() {
        FactsDriver tap = FactsDriver.led();
        tap.says(from1(UID, 2));
        tap.says(from1(UID, 3));
        breaks(
                Invariant.ISOLATION,
                "speaks for another incarnation",
                () -> FactsDriver.led().says(from1(UID + 1, 2)));
        breaks(Invariant.ISOLATION, "speaks to 1", () -> FactsDriver.led().says(from1(UID, 1)));
        breaks(Invariant.ISOLATION, "speaks to 4", () -> FactsDriver.led().says(from1(UID, 4)));
        assertThat(tap.group.groupUid()).isEqualTo(UID);
    }

    @Test
    void hostMaySendOnlyForItsOwnReplicas() {
        FactsDriver tap = FactsDriver.led();
        tap.says(heartbeat(1, 2, 0), 1);
        breaks(Invariant.ISOLATION, "host h1 speaks for group 1 replica 1", () -> tap.says(heartbeat(1, 2, 0), 2));
    }

    @Test
    void detectsMessageFromWipedReplica() {
        FactsDriver tap = FactsDriver.led();
        tap.facts.onWipe(GROUP, 2);
        tap.says(heartbeat(1, 2, 0));
        breaks(
                Invariant.ISOLATION,
                "takes part although its disk was wiped",
                () -> tap.says(FactsDriver.ack(2, 1, 2, 2)));
    }

    @Test
    void writesAfterAWipeAreIgnored() {
        FactsDriver tap = FactsDriver.led();
        tap.facts.onWipe(GROUP, 2);
        tap.saves(2, 1, 0, FactsDriver.founding());
        assertThat(tap.group.replica(2).durableTerm()).isEqualTo(2);
        assertThat(tap.disk(2).last()).isEqualTo(2);
    }
}
