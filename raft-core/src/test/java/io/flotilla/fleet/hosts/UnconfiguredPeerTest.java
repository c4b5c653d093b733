package io.flotilla.fleet.hosts;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.engine.identity.AddressBook;
import io.flotilla.engine.identity.FeatureReports;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.fleet.Fleet;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.StateMachineKind;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** How servers treat a client, h5, that is not among their configured addresses. */
class UnconfiguredPeerTest {
    private static final Map<String, String> SERVERS = Map.of("h1", "h1:1", "h2", "h2:1", "h3", "h3:1", "h4", "h4:1");
    private static final long EXPIRED_MS = 20_000;

    /** The address that the client advertises. */
    private String advertised = "h5:1";

    private final Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY, (host, config) -> {
                config.addresses(SERVERS);
                if (host.equals("h5")) {
                    config.advertisedAddress(advertised);
                }
            })
            .create(1, 3);
    private final Stage stage = fleet.stage;

    private void startClient() {
        fleet.start(5);
        stage.runFor(500);
    }

    @Test
    void killedClientIsForgottenExceptForItsStore() throws Exception {
        startClient();
        fleet.write(5);
        fleet.crash(5);
        stage.runFor(5_000);
        assertThat(fleet.host(1).health()).matches(found -> found.has(ProblemKind.PEER_DISCONNECTED, "h5"));

        stage.runFor(EXPIRED_MS);

        for (int host = 1; host <= 4; host++) { // h4 has no replica
            assertThat(fleet.host(host).health().problems()).isEmpty();
            assertThat(fleet.host(host).addresses()).isEqualTo(SERVERS);
        }
        fleet.crash(1);
        assertThat(stage.disk("h1").open().records())
                .containsKey(RecordKeys.pinKey("h5"))
                .doesNotContainKeys(AddressBook.key("h5"), RecordKeys.featuresKey("h5"), FeatureReports.key("h5"));
    }

    @Test
    void recordsOfAClientFromBeforeARestartExpireToo() throws Exception {
        startClient();
        fleet.crash(5);
        fleet.restart(1);
        stage.runFor(EXPIRED_MS);
        fleet.crash(1);
        assertThat(stage.disk("h1").open().records())
                .doesNotContainKeys(AddressBook.key("h5"), RecordKeys.featuresKey("h5"), FeatureReports.key("h5"));
    }

    @Test
    void idleClientAndConfiguredHostThatIsDownAreKept() {
        startClient();
        fleet.crash(4);
        stage.runFor(3 * EXPIRED_MS);
        assertThat(fleet.host(1).addresses()).containsKeys("h4", "h5");
        assertThat(fleet.host(1).health().problemValues())
                .singleElement()
                .returns(ProblemKind.PEER_DISCONNECTED, Problem::kind)
                .returns("h4", Problem::host);
    }

    @Test
    void idleHostsWithoutReplicasDoNotReportEachOther() {
        startClient();
        stage.runFor(EXPIRED_MS);
        assertThat(fleet.host(4).health().problems()).isEmpty();
        assertThat(fleet.host(5).health().problems()).isEmpty();
    }

    @Test
    void clientThatWasForgottenDuringAPartitionIsServedAgain() {
        startClient();
        stage.partition(List.of("h5"), SERVERS.keySet());
        stage.runFor(EXPIRED_MS);
        assertThat(fleet.host(1).addresses()).doesNotContainKey("h5");
        stage.heal();
        stage.runFor(500);
        assertThat(fleet.write(5).value()).isEqualTo(1);
    }

    @Test
    void forgottenClientWhoseOwnConnectionSurvivedIsServedAgain() {
        startClient();
        for (String server : SERVERS.keySet()) {
            stage.setCut(server, "h5", true);
            stage.setLoss("h5", server, 100);
        }
        stage.runFor(EXPIRED_MS);
        assertThat(fleet.host(1).addresses()).doesNotContainKey("h5");
        assertThat(fleet.host(5).info().connections().values()).allMatch(each -> each.connected());
        stage.heal();
        assertThat(fleet.write(5).value()).isEqualTo(1);
    }

    @Test
    void timeoutExplainsThatServersCannotDialTheClient() {
        advertised = "behind-nat:1";
        startClient();
        NodeHost client = fleet.host(5);

        assertThat(failureOf(client.propose(1, COMMAND, TIMEOUT, Routing.FORWARD)))
                .isInstanceOf(FlotillaException.DeadlineExceeded.class)
                .hasMessageContainingAll("[h1, h2, h3, h4]", "dial back", "behind-nat:1");
        assertThat(failureOf(client.sessions().propose(1, COMMAND, TIMEOUT))).hasMessageContaining("dial back");
        assertThat(client.health().problemValues())
                .hasSize(SERVERS.size())
                .allMatch(problem -> problem.kind() == ProblemKind.PEER_SILENT
                        && problem.text().contains("behind-nat:1"));
    }

    @Test
    void unknownGroupNamesThePeersThatDidNotAnswer() {
        startClient();
        List.of(1, 2, 3).forEach(server -> fleet.mute(server, 5));
        assertThat(failureOf(fleet.host(5).propose(1, COMMAND, TIMEOUT, Routing.FORWARD)))
                .isInstanceOf(FlotillaException.UnknownGroup.class)
                .hasMessageContaining("[h1, h2, h3] are connected, but have not answered");
    }

    @Test
    void timeoutExplainsThatTheClientIsNotConnected() {
        startClient();
        stage.partition(List.of("h5"), SERVERS.keySet());
        stage.runFor(2_000);
        assertThat(failureOf(fleet.host(5).propose(1, COMMAND, TIMEOUT, Routing.FORWARD)))
                .isInstanceOf(FlotillaException.DeadlineExceeded.class)
                .hasMessageContaining("[h1, h2, h3, h4] are not connected");
    }

    private Throwable failureOf(CompletableFuture<?> call) {
        return fleet.await(call.<Throwable>handle((value, cause) -> cause));
    }
}
