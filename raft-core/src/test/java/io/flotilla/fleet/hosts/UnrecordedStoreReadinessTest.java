package io.flotilla.fleet.hosts;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ProblemKind;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberSpec;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.statemachine.StateMachineKind;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Host h3 was wiped before its group was created, and is down while h4 and h5 replace the other initial members. So no
 * membership records its store, and neither peer can tell whether its voter is lost.
 */
@Tag("slow")
class UnrecordedStoreReadinessTest {
    private final Fleet fleet = new Fleet(StateMachineKind.ON_DISK, (host, config) -> config.placement(true));

    UnrecordedStoreReadinessTest() {
        fleet.start(5);
        fleet.stage.runFor(3_000);
        fleet.wipe(3);
        fleet.create(1, 3).write(1);
        fleet.crash(3);
        fleet.await(fleet.host(1).transferLeadership(1, "h2", TIMEOUT));
        fleet.stage.runFor(1_000);
        MemberSpec voter = MemberSpec.voter("");
        fleet.await(
                fleet.host(2).reconfigure(1, Map.of("h3", voter, "h4", voter, "h5", voter), Duration.ofSeconds(25)));
        placeWithoutMoves();
        fleet.stage.runFor(3_000);
    }

    private void placeWithoutMoves() {
        List<String> metadataHosts = List.of("h1", "h2", "h4");
        metadataHosts.forEach(hostId -> fleet.stage.host(hostId).placement().bootstrap(metadataHosts));
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        IntStream.rangeClosed(1, 5).forEach(host -> hosts.put("h" + host, new PlacementConfig.Host("", "", false)));
        PlacementConfig config =
                PlacementConfig.of(1, 1, 3, hosts).withBalancing(new PlacementConfig.Balancing(0, 1, 4, Duration.ZERO));
        fleet.await(fleet.host(1).placement().update(config, TIMEOUT));
    }

    private boolean isShortageReported() {
        return IntStream.of(4, 5)
                .anyMatch(host -> !fleet.host(host)
                        .health()
                        .problemsOf(ProblemKind.TOO_FEW_COPIES)
                        .isEmpty());
    }

    @Test
    void hostThatHasItsReplicaIsReady() {
        fleet.start(3);
        fleet.stage.runFor(10_000);

        assertThat(fleet.host(3).health().ready()).isTrue();
        assertThat(isShortageReported()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void hostThatIsWipedAgainWaitsUntilItIsAdded(boolean peersReturnLater) {
        if (peersReturnLater) {
            fleet.crash(4);
            fleet.crash(5);
        }
        fleet.stage.wipe("h3");
        fleet.disks.remove("h3/1");
        fleet.start(3);
        if (peersReturnLater) {
            fleet.stage.runFor(8_000);
            fleet.start(4); // the group still has no quorum
        }
        fleet.stage.runFor(10_000);

        assertThat(fleet.host(3).health().ready()).isFalse();
        assertThat(fleet.host(3).health().problemsOf(ProblemKind.REPLICAS_LOST)).isNotEmpty();
        assertThat(isShortageReported()).isTrue();
        if (peersReturnLater) {
            fleet.start(5);
            fleet.stage.runFor(5_000);
        }
        fleet.await(fleet.host(4).addMember(1, "h3", "", TIMEOUT));
        fleet.until(() -> fleet.host(3).health().ready());
    }
}
