package io.flotilla.fleet.requests;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Routing;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Host h5 has no replica, and lists only some servers. No server lists it. */
class ReferralTest {
    private final Fleet fleet = new Fleet(IN_MEMORY).create(1, 3);

    private void startClient(String... seeds) {
        Map<String, String> book = new TreeMap<>(fleet.host(1).addresses());
        book.remove("h5");
        for (int host = 1; host <= 4; host++) {
            fleet.stage.setPeerAddresses("h" + host, book);
            fleet.restart(host);
        }
        fleet.stage.runFor(5_000);
        fleet.await(fleet.host(1).transferLeadership(1, "h1", TIMEOUT));
        Map<String, String> known = new TreeMap<>(book);
        known.keySet().retainAll(List.of(seeds));
        fleet.stage.setPeerAddresses("h5", known);
        fleet.stage.setDelays(40);
        fleet.start(5);
        fleet.stage.runFor(2_000);
        assertThat(fleet.host(5).addresses()).doesNotContainKey("h1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"h2", "h4"})
    void findsTheLeaderThroughASeedWithOrWithoutAReplica(String seed) {
        startClient(seed);
        assertThat(fleet.write(5).value()).isOne();
    }

    @Test
    void silentSeedDoesNotHideTheOtherServers() {
        startClient("h3", "h4");
        fleet.mute(3, 5);
        assertThat(fleet.write(5).value()).isOne();
    }

    @Test
    void referredServerIsForgottenOnceItIsGone() {
        startClient("h2");
        fleet.write(5);
        fleet.crash(1);
        fleet.until(() -> !fleet.host(5).addresses().containsKey("h1"), 60_000);
        assertThat(fleet.write(5).value()).isEqualTo(2);
    }

    @Test
    void findsTheLeaderOnASeedThatHasMoved() {
        startClient("h2", "h3");
        fleet.crash(3);
        fleet.crash(5);
        fleet.stage.setListenAddress("h3", "h3:9");
        fleet.start(3);
        fleet.stage.runFor(60_000); // the servers forget the client, and so do not dial it
        fleet.await(fleet.host(1).transferLeadership(1, "h3", TIMEOUT));
        fleet.start(5);

        assertThat(fleet.write(5).value()).isOne();
    }

    @Test
    void findsAServerThatSharesNoGroupWithTheSeeds() {
        Map<String, String> all = fleet.host(1).addresses();
        Map<String, String> seeds = new TreeMap<>(all);
        seeds.keySet().retainAll(Fleet.HOSTS);
        for (int host = 1; host <= 4; host++) {
            fleet.stage.setPeerAddresses("h" + host, seeds);
            fleet.restart(host);
        }
        fleet.stage.setPeerAddresses("h5", seeds);
        fleet.start(5);
        fleet.stage.runFor(5_000);
        fleet.write(5);
        assertThat(fleet.host(5).addresses()).as("a host without replicas").doesNotContainKey("h4");

        fleet.host(4).startReplica(GroupConfig.founding(2, 1, Map.of(1L, "h4")), fleet.factory("h4", 2));
        fleet.stage.runFor(3_000);
        assertThat(fleet.await(fleet.host(5).propose(2, Fleet.COMMAND, TIMEOUT, Routing.FORWARD))
                        .value())
                .isOne();
    }
}
