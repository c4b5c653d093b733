package io.flotilla.fleet.clients;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.LogEntry;
import io.flotilla.LogPosition;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.ReplicaRole;
import io.flotilla.Routing;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.LogFetch;
import io.flotilla.config.EngineConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.RecordingSubscriber;
import io.flotilla.host.calls.ClientServices;
import io.flotilla.sim.ClientProcess;
import io.flotilla.sim.Stage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A client from before a fault of its server follows the group, although that fault does not end. */
@Tag("slow")
class LastingFaultTest {
    enum Fault {
        FULL_DISK,
        HUNG_DISK,
        CUT_OFF,
        CRASH,
        THROWS,
        HANGS
    }

    private final Service service = new Service(
            (host, config) -> config.engine(EngineConfig.forProcessors(4).withApplyWithStep(false)));
    private final Fleet fleet = service.fleet;
    private final Stage stage = service.stage;

    @ParameterizedTest
    @EnumSource
    void callsAndSubscriptionsFollowTheNewLeader(Fault fault) {
        stage.setDelays(40);
        ClusterClient client = service.start("h1:1").client();
        var subscriber = subscribe(client);

        inject(fault, "h1");
        awaitAnotherLeader();
        var write = client.sessions().propose(1, COMMAND, Fleet.MEDIUM);
        var read = client.query(1, Service.COUNT, Fleet.MEDIUM);
        stage.runFor(5_000);

        assertThat(write).isCompleted();
        assertThat(read).isCompleted();
        assertThat(subscriber.items)
                .extracting(LogEntry::index)
                .contains(write.join().index())
                .isSorted();
    }

    @Test
    void clientLeavesAServerWhoseStepWorkersHang() {
        ClusterClient client = service.start("h1:1").client();
        var subscriber = subscribe(client);
        stage.hang("h1", "step-0", "step-1", "step-2", "step-3");
        awaitAnotherLeader();
        var write = client.sessions().propose(1, COMMAND, Fleet.MEDIUM);
        stage.runFor(5_000);
        assertThat(write).isCompleted();
        assertThat(subscriber.items)
                .extracting(LogEntry::index)
                .contains(write.join().index());
    }

    /** The client can never reach the leader. h2 is a follower, and h4 has no replica. */
    @ParameterizedTest
    @CsvSource({"FULL_DISK,h2", "HUNG_DISK,h2", "CUT_OFF,h2", "THROWS,h2", "HANGS,h2", "CUT_OFF,h4"})
    void clientOutlivesTheFaultOfItsRelay(Fault fault, String relay) {
        ClientProcess process = service.start(relay + ":1");
        othersThan(relay).forEach(host -> process.network().setCut(host, true));
        var subscriber = subscribe(process.client());
        process.network().setCut("h3", false);

        inject(fault, relay);
        List<CompletableFuture<ProposalResult>> writes = new ArrayList<>();
        for (int second = 0; second < 25; second++) {
            writes.add(process.client().sessions().propose(1, COMMAND, TIMEOUT));
            stage.runFor(1_000);
        }

        writes.subList(5, writes.size()).forEach(fleet::await);
        stage.runFor(3_000);
        assertThat(subscriber.items).hasSize((int) service.count(process.client()));
    }

    @Test
    void subscriptionFailsWhenOnlyAStuckReplicaStillHasTheNextEntry() {
        ClusterClient client = service.start("h1:1").client();
        long next = fleet.await(client.endPosition(1, TIMEOUT)).nextIndex();
        stage.runFor(1_000);
        inject(Fault.HANGS, "h3");
        service.write(client);
        for (int host = 1; host <= 2; host++) {
            stage.runFor(1_000);
            fleet.await(fleet.host(host).snapshot(1, TIMEOUT));
        }
        fleet.until(() ->
                IntStream.of(1, 2).allMatch(host -> fleet.host(host).info(1).firstIndex() > next + 2));

        var subscriber = new RecordingSubscriber<>(
                client.subscribe(1, LogPosition.ofIndex(fleet.host(3).info(1).appliedIndex() + 1)), 1);

        fleet.until(() -> subscriber.error instanceof FlotillaException.LogCompacted);
    }

    /** The client would drop a later answer, and the search for a replica that has the entry would begin again. */
    @Test
    void fetchIsAnsweredBeforeItsDeadline() {
        RawClient raw = new RawClient(service);
        byte[] fetch = new LogFetch(1, LogPosition.ofIndex(1_000), 20_000, 1).encode();

        raw.send(new HostRequest.CallHost(1, 4_000, ClientServices.FETCH.name(), fetch));
        stage.runFor(3_900);

        assertThat(raw.responses).singleElement().isInstanceOf(HostResponse.ProposeOk.class);
    }

    @Test
    void lookupsOutlastCallsWithShortTimeouts() {
        ClusterClient client = service.start("h1:1").client();
        service.write(client);
        fleet.crash(2);
        fleet.crash(3);
        stage.runFor(5_000);
        assertThat(fleet.failure(client.propose(1, COMMAND, TIMEOUT, Routing.FORWARD)))
                .isNotNull();
        stage.runFor(10_000);
        fleet.start(2);
        stage.runFor(5_000);

        var unused = client.propose(1, COMMAND, Duration.ofMillis(50), Routing.FORWARD);
        stage.runFor(1_000);

        assertThat(fleet.failure(client.propose(1, COMMAND, Duration.ofMillis(50), Routing.FORWARD)))
                .isNull();
    }

    @Test
    void hostForwardsPastItsQuarantinedReplica() {
        inject(Fault.THROWS, "h1");
        NodeHost host = fleet.host(1);

        assertThat(fleet.await(host.sessions().propose(1, COMMAND, TIMEOUT)).value())
                .isEqualTo(1);

        assertThat(host.info(1).replicaRole()).isEqualTo(ReplicaRole.QUARANTINED);
        assertThat(fleet.write(1).value()).isEqualTo(2);
        assertThat(fleet.await(host.query(1, Service.COUNT, TIMEOUT))).endsWith(2);
        assertThat(fleet.await(host.endPosition(1, TIMEOUT)).nextIndex()).isPositive();
        assertThat(fleet.await(host.groups().membership(1, TIMEOUT))).isNotNull();
        fleet.assertFails(
                host.propose(1, COMMAND, TIMEOUT, Routing.LOCAL_ONLY),
                FlotillaException.Unavailable.class,
                Outcome.NOT_APPLIED);
    }

    @Test
    void quarantineOfTheLastReplicaIsReportedBeforeTheDeadline() {
        fleet.create(2, 1);
        inject(Fault.THROWS, "h1");

        var write = fleet.host(1).sessions().propose(2, COMMAND, Duration.ofHours(1));

        fleet.assertFails(write, FlotillaException.Unavailable.class, Outcome.UNKNOWN);
        assertThat(fleet.failure(fleet.host(1).query(2, Service.COUNT, Duration.ofHours(1))))
                .isInstanceOf(FlotillaException.Unavailable.class)
                .hasMessageContaining("state machine failed")
                .hasMessageNotContaining("planted");
    }

    @Test
    void leaderTimeoutEndsOnlyACommandThatNoLeaderHasTaken() {
        ClusterClient client = service.start("h1:1").client();
        service.write(client);
        fleet.crash(2);
        fleet.crash(3);
        var taken = client.sessions().propose(1, COMMAND, Fleet.LONG, Fleet.SHORT);
        stage.runFor(5_000);

        fleet.assertFails(
                client.sessions().propose(1, COMMAND, Fleet.LONG, Fleet.SHORT),
                FlotillaException.NoLeader.class,
                Outcome.NOT_APPLIED);

        fleet.start(2);
        assertThat(fleet.await(taken).value()).isEqualTo(2);
    }

    private RecordingSubscriber<LogEntry> subscribe(ClusterClient client) {
        var subscriber = new RecordingSubscriber<>(client.subscribe(1, LogPosition.START), Long.MAX_VALUE);
        service.write(client);
        stage.runFor(1_000);
        assertThat(subscriber.items).hasSize(1);
        return subscriber;
    }

    private void inject(Fault fault, String host) {
        switch (fault) {
            case FULL_DISK -> stage.disk(host).setFull(true);
            case HUNG_DISK -> stage.hangStore(host, true);
            case CUT_OFF -> stage.partition(List.of(host), othersThan(host));
            case CRASH -> stage.crash(host);
            case THROWS -> service.throwing.add(host);
            case HANGS ->
                stage.hang(
                        host,
                        IntStream.range(0, 100).mapToObj(i -> "apply-" + i).toArray(String[]::new));
        }
    }

    /** Most faults show only under load. */
    private void awaitAnotherLeader() {
        fleet.poll(
                () -> {
                    var unused = fleet.host(2).propose(1, COMMAND, Fleet.SHORT, Routing.FORWARD);
                    return fleet.leaderOf(1, 2) > 1;
                },
                30_000);
    }

    private static List<String> othersThan(String host) {
        return Stream.of("h1", "h2", "h3", "h4")
                .filter(other -> !other.equals(host))
                .toList();
    }
}
