package io.flotilla.fleet.membership;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberSpec;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StaleMemberTest {
    /** With over 1,024 awake replicas on its step worker, a leader without requests goes back to sleep at once. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1_100})
    void memberThatKnowsNoCurrentPeerWakesItsLeader(int busyGroups) {
        Fleet fleet = new Fleet(IN_MEMORY, (host, config) -> config.engine(EngineConfig.DEFAULT))
                .create(1, 3)
                .create(2, 4);
        fleet.start(5);
        fleet.await(fleet.host(3).groups().stopReplica(1));
        MemberSpec voter = MemberSpec.voter("");
        fleet.await(fleet.host(1).reconfigure(1, Map.of("h3", voter, "h4", voter, "h5", voter), TIMEOUT));
        fleet.stage.runFor(3_000);
        long index = fleet.write(4).index();
        fleet.stage.runFor(30_000);

        String leader = fleet.host(4).leader(1).hostId();
        NodeHost busy = fleet.stage.host(leader);
        LongStream.range(10, 10 + busyGroups)
                .forEach(group -> busy.startReplica(
                        GroupConfig.founding(group, 1, Map.of(1L, leader)), fleet.factory(leader, group)));

        fleet.host(3).startReplica(1, fleet.factory("h3", 1));
        for (int round = 0; round < 10; round++) {
            LongStream.range(10, 10 + busyGroups).forEach(group -> {
                var unused = busy.read(group, "count", TIMEOUT);
            });
            fleet.stage.runFor(2_000);
        }

        assertThat(fleet.host(3).info(1).appliedIndex()).isGreaterThanOrEqualTo(index);
    }
}
