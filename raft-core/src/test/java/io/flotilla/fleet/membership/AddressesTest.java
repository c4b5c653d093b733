package io.flotilla.fleet.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.Member;
import io.flotilla.model.MemberSpec;
import io.flotilla.sim.Stage;
import io.flotilla.testkit.CounterMachine;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Hosts find each other without {@code setAddresses}, because handshakes and membership changes carry their addresses.
 */
class AddressesTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(8);
    private static final Map<String, String> FOUNDERS = Map.of("h1", "h1:1", "h2", "h2:1", "h3", "h3:1");

    private final Stage stage = new Stage(5, 3, EngineConfig.DEFAULT.withApplyWithStep(true));
    private final Fleet sim = Fleet.on(stage, 1);

    /** The founders are configured with each other's addresses, others with none. */
    AddressesTest() {
        for (int host = 1; host <= 5; host++) {
            stage.setPeerAddresses("h" + host, host <= 3 ? FOUNDERS : Map.of());
        }
    }

    private void started() {
        sim.startAll();
        sim.awaitReady();
        sim.await(sim.propose(1, 1, "before"));
    }

    private NodeHost join(String host) {
        NodeHost joining = stage.start(host);
        joining.startReplica(GroupConfig.joining(1), CounterMachine.factory());
        return joining;
    }

    private NodeHost startAgain(String host) {
        NodeHost again = stage.start(host);
        again.startReplica(1, CounterMachine.factory());
        return again;
    }

    private boolean isConnected(String from, String to) {
        var connection = stage.host(from).info().connections().get(to);
        return connection != null && connection.connected();
    }

    private void awaitConnected(List<String> hosts) {
        for (String from : hosts) {
            for (String to : hosts) {
                assertThat(from.equals(to) || stage.runUntil(() -> isConnected(from, to), 5_000))
                        .as("%s reaches %s", from, to)
                        .isTrue();
            }
        }
    }

    @Test
    void movedHostIsReachedAtItsAdvertisedAddress() {
        started();
        stage.crash("h3");
        stage.setListenAddress("h3", "elsewhere:9");
        sim.await(startAgain("h3").ready(1, TIMEOUT));
        awaitConnected(List.of("h1", "h2", "h3"));
        assertThat(sim.await(sim.propose(3, 1, "from elsewhere")).value()).isEqualTo(2);
        stage.runFor(100); // where it is now is on record
        stage.crash("h1");
        NodeHost again = stage.start("h1");
        assertThat(again.addresses())
                .as("known after a restart, whatever the configuration says")
                .containsEntry("h3", "elsewhere:9")
                .containsEntry("h1", "h1:1");
    }

    @Test
    void aHostThatJoinsNeedsNoAddressesAndGivesItsOwn() {
        started();
        NodeHost fourth = join("h4");
        sim.await(sim.host(2).addMember(1, "h4", "h4:1", TIMEOUT));
        sim.await(fourth.ready(1, TIMEOUT));
        awaitConnected(List.of("h1", "h2", "h3", "h4"));
        assertThat(fourth.addresses()).containsAllEntriesOf(FOUNDERS);
        assertThat(fourth.info(1).membership().members().values())
                .as("the change says where everybody is")
                .extracting(Member::address)
                .containsExactly("h1:1", "h2:1", "h3:1", "h4:1");

        stage.runFor(100);
        stage.crash("h4");
        stage.setListenAddress("h4", "elsewhere:4");
        startAgain("h4");
        awaitConnected(List.of("h1", "h2", "h3", "h4"));
        assertThat(sim.host(1).addresses()).containsEntry("h4", "elsewhere:4");
    }

    /**
     * The replica that was away has no address of those whose leader needs its vote: it learns it from their handshake.
     */
    @Test
    void returningMemberAnswersMembersAddedInItsAbsence() {
        started();
        stage.crash("h3");
        join("h4");
        join("h5");
        Map<String, MemberSpec> target = new TreeMap<>();
        for (String host : List.of("h1", "h2", "h3", "h4", "h5")) {
            target.put(host, MemberSpec.voter(FOUNDERS.containsKey(host) ? "" : host + ":1"));
        }
        sim.await(sim.host(1).reconfigure(1, target, TIMEOUT));
        sim.await(sim.propose(1, 1, "of five"));
        stage.crash("h1");
        stage.crash("h2");
        NodeHost back = startAgain("h3");
        sim.await(back.ready(1, TIMEOUT));
        assertThat(sim.await(back.read(1, "count", TIMEOUT))).isEqualTo(2L);
    }

    @Test
    void invalidAddressIsRejectedBeforeTheChange() {
        started();
        for (String bad : List.of("h4", "0.0.0.0:4", "[::]:4", "h4:0")) {
            assertThat(sim.failure(sim.host(1).addMember(1, "h4", bad, TIMEOUT)))
                    .isInstanceOf(FlotillaException.InvalidRequest.class)
                    .hasMessageContaining("host h4: ")
                    .hasMessageContaining("\"" + bad + "\"");
        }
        assertThat(sim.host(1).info(1).membership().isChanging()).isFalse();
    }
}
