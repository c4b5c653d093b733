package io.flotilla.fleet.clients;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.ReplicaRole;
import io.flotilla.Routing;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberSpec;
import io.flotilla.sim.ClientNetwork;
import io.flotilla.sim.ClientProcess;
import io.flotilla.sim.Stage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How a client finds servers and leaders, and follows them through failures. */
@Tag("slow")
class ClientRoutingTest {
    private final Service service = new Service();
    private final Fleet fleet = service.fleet;
    private final Stage stage = service.stage;

    @Test
    void oneLiveSeedLeadsToTheLeader() {
        ClusterClient client = service.start("h5:1", "h4:1").client();

        assertThat(service.write(client)).isEqualTo(1);
        assertThat(service.gauge(1, "client_connections")).isEqualTo(1);
        assertThat(client.servers()).containsEntry("h2", "h2:1");
    }

    /** That seed may be the only survivor of a recovery, and the connected ones the former majority. */
    @Test
    void seedThatWasDownIsDialledAgainAlthoughNoCallNeedsIt() {
        fleet.crash(4);
        service.write(service.start("h1:1", "h2:1", "h4:1").client());
        stage.runFor(60_000);

        fleet.start(4);
        stage.runFor(21_000);

        assertThat(service.gauge(4, "client_connections")).isEqualTo(1);
        assertThat(service.gauge(3, "client_connections"))
                .as("a server that is no seed")
                .isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void callsSucceedWithinASecondOfTheElection(boolean silently) {
        stage.setDelays(40);
        ClientProcess process = service.start("h1:1");
        service.write(process.client());
        stage.runFor(1_000);
        process.network().setCut("h1", silently);
        fleet.crash(1);
        var write = process.client().sessions().propose(1, COMMAND, TIMEOUT);
        var read = process.client().query(1, Service.COUNT, TIMEOUT);

        fleet.until(() ->
                IntStream.of(2, 3).anyMatch(host -> fleet.host(host).info(1).replicaRole() == ReplicaRole.LEADER));
        stage.runFor(1_000);

        assertThat(write).isCompletedWithValueMatching(result -> result.value() == 2);
        assertThat(read).isCompleted();
    }

    @Test
    void brokenConnectionRepeatsOnlySessionsAndReads() {
        ClientProcess process = service.start("h1:1");
        ClusterClient client = process.client();
        service.write(client);
        process.network().setReading(false);
        var plain = client.propose(1, COMMAND, TIMEOUT, Routing.FORWARD);
        var inSession = client.sessions().propose(1, COMMAND, TIMEOUT);
        var read = client.query(1, Service.COUNT, TIMEOUT);
        stage.runFor(200);

        process.network().reset();

        fleet.assertFails(plain, FlotillaException.LeadershipLost.class, Outcome.UNKNOWN);
        assertThat(fleet.await(inSession).value()).isEqualTo(3);
        assertThat(fleet.await(read)).isNotEmpty();
        assertThat(service.count(client)).isEqualTo(3);
    }

    /** The server refuses the half of the command that it has. That refusal must not end the second attempt. */
    @Test
    void largeCommandThatIsSentAgainOnTheSameConnectionSucceeds() {
        stage.setDelays(40);
        ClientProcess process = service.start("h1:1");
        List.of("h2", "h3", "h4").forEach(host -> process.network().setCut(host, true));
        service.write(process.client());
        process.network().setCut("h1", true);
        var first = process.client().propose(1, new byte[700_000], TIMEOUT, Routing.FORWARD);
        var halfSent = process.client().propose(1, new byte[700_000], TIMEOUT, Routing.FORWARD);
        stage.runFor(2_000);

        process.network().setCut("h1", false);

        assertThat(fleet.await(first).value()).isEqualTo(2);
        assertThat(fleet.await(halfSent).value()).isEqualTo(3);
        assertThat(service.count(process.client())).isEqualTo(3);
    }

    @Test
    void transfersOfLeadershipFailNoProposal() {
        ClusterClient client = service.start("h1:1").client();
        List<CompletableFuture<ProposalResult>> results = new ArrayList<>();
        for (int i = 0; i < 600; i++) {
            results.add(client.propose(1, COMMAND, TIMEOUT, Routing.FORWARD));
            if (i % 100 == 50) {
                var unused = fleet.host(1).transferLeadership(1, 1 + (i / 100 + 1) % 3, TIMEOUT);
            }
            stage.runFor(2);
        }

        results.forEach(fleet::await);
        assertThat(service.count(client)).isEqualTo(results.size());
    }

    @Test
    void worksThroughOneLoadBalancedAddress() {
        ClientProcess process = service.start(ClientNetwork.BALANCER);
        process.network().setOnlyBalancer(true);
        long count = 0;
        for (int host = 1; host <= 4; host++) {
            assertThat(service.write(process.client())).isEqualTo(++count);
            fleet.crash(host);
            assertThat(service.write(process.client())).isEqualTo(++count);
            fleet.start(host);
            stage.runFor(3_000);
        }
    }

    @Test
    void leavesAServerThatIsCutOffFromTheCluster() {
        for (int isolated = 1; isolated <= 4; isolated++) {
            ClientProcess balanced = service.start(ClientNetwork.BALANCER);
            balanced.network().setOnlyBalancer(true);
            ClusterClient direct = service.start("h" + isolated + ":1").client();
            service.write(balanced.client());
            long count = service.write(direct);
            List<String> others = new ArrayList<>(List.of("h1", "h2", "h3", "h4"));
            stage.partition(List.of(others.remove(isolated - 1)), others);

            assertThat(service.write(direct)).isEqualTo(count + 1);
            assertThat(service.write(balanced.client())).isEqualTo(count + 2);
            stage.heal();
            stage.runFor(3_000);
        }
    }

    @Test
    void anotherServerForwardsWhileTheLeaderIsUnreachable() {
        ClientProcess process = service.start("h1:1");
        service.write(process.client());
        stage.runFor(1_000);

        process.network().setCut("h1", true);

        assertThat(service.write(process.client())).isEqualTo(2);
        assertThat(fleet.await(process.client().propose(1, COMMAND, TIMEOUT, Routing.FORWARD))
                        .value())
                .isEqualTo(3);
        assertThat(fleet.leaderOf(1, 2)).isEqualTo(1);
    }

    @Test
    void anotherServerForwardsToALeaderThatRefusesClients() {
        Service mixed = new Service((host, config) -> config.clients(host.equals("h1") ? null : Service.OPEN));

        assertThat(mixed.write(mixed.start("h1:1", "h2:1").client())).isEqualTo(1);
    }

    @Test
    void idleClientFollowsTheClusterWhileEveryServerIsReplaced() {
        Map<String, String> first = Map.of("h1", "h1:1", "h2", "h2:1", "h3", "h3:1");
        fleet.crash(4);
        for (int host = 1; host <= 3; host++) {
            stage.setPeerAddresses("h" + host, first);
            fleet.restart(host);
        }
        ClusterClient client = service.start("h1:1").client();
        service.write(client);
        stage.setListenAddress("h4", "new4:1");
        stage.setListenAddress("h5", "new5:1");
        fleet.start(4);
        fleet.start(5);
        stage.runFor(2_000);
        var members = Map.of("h4", MemberSpec.voter("new4:1"), "h5", MemberSpec.voter("new5:1"));
        fleet.await(fleet.host(1).reconfigure(1, members, Fleet.LONG));
        stage.runFor(10_000);
        IntStream.rangeClosed(1, 3).forEach(fleet::crash);

        assertThat(service.write(client)).isEqualTo(2);
    }

    @Test
    void callsWaitForAClusterThatIsDownAndNameTheOutage() {
        IntStream.rangeClosed(1, 4).forEach(fleet::crash);
        ClientProcess process = service.start("h1:1", "h2:1");
        var early = process.client().propose(1, COMMAND, Duration.ofSeconds(1), Routing.FORWARD);
        var patient = process.client().propose(1, COMMAND, Fleet.LONG, Routing.FORWARD);

        assertThat(fleet.failure(early)).hasMessageContaining("h2:1: connection refused");
        fleet.assertFails(early, FlotillaException.DeadlineExceeded.class, Outcome.NOT_APPLIED);
        stage.runFor(20_000);
        assertThat(process.network().dials()).isLessThan(80);
        IntStream.rangeClosed(1, 4).forEach(fleet::start);
        assertThat(fleet.await(patient).value()).isEqualTo(1);
    }

    @Test
    void groupThatDoesNotAnswerLeavesTheOthersTheConnection() {
        fleet.create(2, 1);
        ClusterClient client = service.start("h1:1").client();
        service.write(client);
        fleet.crash(2);
        fleet.crash(3);
        for (int i = 0; i < 400; i++) {
            var unused = client.propose(1, new byte[50_000], TIMEOUT, Routing.FORWARD);
        }

        for (int i = 0; i < 30; i++) {
            fleet.await(client.propose(2, new byte[50_000], Fleet.SHORT, Routing.FORWARD));
            stage.runFor(100);
        }
    }

    @Test
    void pauseOfAllProcessesBreaksNoConnection() {
        ClientProcess process = service.start("h1:1");
        service.write(process.client());
        stage.runFor(1_000);
        long dials = process.network().dials();
        var pending = process.client().propose(1, COMMAND, Duration.ofMinutes(5), Routing.FORWARD);

        stage.sleep(60_000);

        assertThat(fleet.await(pending).value()).isEqualTo(2);
        stage.runFor(120_000);
        assertThat(process.network().dials()).isEqualTo(dials);
    }
}
