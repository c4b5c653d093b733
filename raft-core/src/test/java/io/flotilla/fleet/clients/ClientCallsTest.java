package io.flotilla.fleet.clients;

import static io.flotilla.Outcome.NOT_APPLIED;
import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.ClientAccess;
import io.flotilla.ClusterClient;
import io.flotilla.Codec;
import io.flotilla.FlotillaException;
import io.flotilla.GroupCaller;
import io.flotilla.GroupClient;
import io.flotilla.GroupCodec;
import io.flotilla.HostCalls;
import io.flotilla.LogEntry;
import io.flotilla.LogPosition;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.client.SessionCommand;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.RecordingSubscriber;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The calls of a client to a healthy cluster. */
class ClientCallsTest {
    private static final int MAX_BYTES = 8 << 20;

    private final Service service = new Service((host, config) -> config.maxMessageBytes(MAX_BYTES));
    private final Fleet fleet = service.fleet;
    private final ClusterClient client = service.stage
            .startClient("h5", List.of("h4:1"), config -> config.maxMessageBytes(2 * MAX_BYTES))
            .client();

    @Test
    void hostsAndClientsServeTheSameInterface() {
        Codec<String> text = Codec.of((value, out) -> out.writeUTF(value), in -> in.readUTF());
        long count = 0;
        for (GroupCaller caller : List.of(client, fleet.host(2), fleet.host(4))) {
            assertThat(fleet.await(caller.propose(1, COMMAND, TIMEOUT, Routing.FORWARD))
                            .value())
                    .isEqualTo(++count);
            var typed = GroupClient.of(caller, 1, new GroupCodec<>(text, text, text));
            assertThat(fleet.await(typed.proposeExactlyOnce("order", TIMEOUT)).result())
                    .isEqualTo("order");
            assertThat(fleet.await(typed.read("question", TIMEOUT))).isEqualTo("question");
            assertThat(fleet.await(caller.queryWithLease(1, COMMAND, TIMEOUT))).isEqualTo(COMMAND);
            fleet.assertFails(caller.query(1, new byte[1], TIMEOUT), FlotillaException.LookupFailed.class, NOT_APPLIED);
            assertThat(service.count(client)).isEqualTo(++count);
        }
    }

    @Test
    void typedCallsThatNeedAReplicaSaySo() {
        Codec<String> text = Codec.of((value, out) -> out.writeUTF(value), in -> in.readUTF());
        var typed = GroupClient.of(client, 1, new GroupCodec<>(text, text, text));
        assertThatThrownBy(() -> typed.staleRead("x")).hasMessageContaining("staleRead needs a host with a replica");
        fleet.assertFails(typed.readAtIndex(1, "x", TIMEOUT), FlotillaException.InvalidRequest.class, NOT_APPLIED);
    }

    @Test
    void plainProposalsKeepTheirOrder() {
        List<CompletableFuture<ProposalResult>> results = IntStream.range(0, 3_000)
                .mapToObj(i -> client.propose(1, new byte[2_000], TIMEOUT, Routing.FORWARD))
                .toList();
        for (int i = 0; i < results.size(); i++) {
            assertThat(fleet.await(results.get(i)).value()).isEqualTo(i + 1);
        }
    }

    @Test
    void largeCommandsQueriesAndResultsArriveWhole() {
        byte[] large = new byte[MAX_BYTES];
        new Random(1).nextBytes(large);
        var subscriber = new RecordingSubscriber<>(client.subscribe(1, LogPosition.START), Long.MAX_VALUE);

        assertThat(fleet.await(client.propose(1, large, TIMEOUT, Routing.FORWARD))
                        .data())
                .isEqualTo(large);
        assertThat(fleet.await(client.query(1, large, TIMEOUT))).isEqualTo(large);
        fleet.until(() -> !subscriber.items.isEmpty());
        assertThat(subscriber.items.get(0).command()).isEqualTo(large);
    }

    @Test
    void serverRefusesACommandAboveItsOwnLimit() {
        Throwable failure = fleet.failure(client.propose(1, new byte[MAX_BYTES + 1], TIMEOUT, Routing.FORWARD));

        assertThat(failure).isInstanceOf(FlotillaException.PayloadTooBig.class).hasMessageContaining("" + MAX_BYTES);
        assertThat(service.write(client)).isEqualTo(1);
    }

    @Test
    void unknownAndDestroyedGroupsFailAtOnce() {
        service.startLastHost();
        fleet.create(2, 3);
        fleet.await(client.propose(2, COMMAND, TIMEOUT, Routing.FORWARD));
        fleet.await(fleet.host(1).groups().destroy(2, TIMEOUT));
        service.stage.runFor(1_000);
        long startMs = service.stage.nowMs();

        fleet.assertFails(
                client.propose(2, COMMAND, TIMEOUT, Routing.FORWARD),
                FlotillaException.GroupDestroyed.class,
                NOT_APPLIED);
        fleet.assertFails(
                client.propose(3, COMMAND, TIMEOUT, Routing.FORWARD),
                FlotillaException.UnknownGroup.class,
                NOT_APPLIED);
        assertThat(service.stage.nowMs() - startMs).isLessThan(4_000);
    }

    @Test
    void errorOfAServiceKeepsItsTypeAndItsGroup() {
        HostCalls.Service failing = request -> CompletableFuture.failedFuture(
                request.length == 0
                        ? new FlotillaException.GroupDestroyed(NOT_APPLIED, 7)
                        : new FlotillaException.UnknownGroup(8));
        fleet.host(1).calls().register("fail", ClientAccess.Role.READER, failing);
        List<Function<byte[], CompletableFuture<byte[]>>> callers = List.of(
                request -> client.call("h1", "fail", request, TIMEOUT),
                request -> fleet.host(2).calls().call("h1", "fail", request, TIMEOUT));
        for (var caller : callers) {
            assertThat(fleet.failure(caller.apply(new byte[0])))
                    .isInstanceOf(FlotillaException.GroupDestroyed.class)
                    .hasMessageContaining("group 7 ");
            assertThat(fleet.failure(caller.apply(new byte[1])))
                    .isInstanceOf(FlotillaException.UnknownGroup.class)
                    .hasMessageContaining("group 8");
        }
    }

    @Test
    void subscriptionGetsEachCommandOnceAcrossAFailover() {
        service.write(client);
        var subscriber = new RecordingSubscriber<>(
                client.subscribe(1, fleet.await(client.endPosition(1, TIMEOUT))), Long.MAX_VALUE);
        List<Long> written = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            written.add(
                    fleet.await(client.sessions().propose(1, COMMAND, TIMEOUT)).index());
            if (i == 4) {
                fleet.crash(1);
            }
        }

        fleet.until(() -> subscriber.items.size() >= written.size());
        assertThat(subscriber.items).extracting(LogEntry::index).isEqualTo(written);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void subscriptionEndsAtACompactedEntry(boolean memberHangs) {
        for (int i = 0; i < 5; i++) {
            service.write(client);
        }
        for (int host = 1; host <= 3; host++) {
            fleet.await(fleet.host(host).query(1, Service.COUNT, TIMEOUT));
            fleet.await(fleet.host(host).snapshot(1, TIMEOUT));
        }
        fleet.until(() -> IntStream.rangeClosed(1, 3)
                .allMatch(host -> fleet.host(host).info(1).firstIndex() > 2));
        if (memberHangs) {
            service.stage.hang("h3", "subscriptions");
        } else {
            fleet.crash(3);
        }
        var subscriber = new RecordingSubscriber<>(client.subscribe(1, LogPosition.START), 1);

        fleet.until(() -> subscriber.error != null, memberHangs ? 20_000 : 10_000);
        assertThat(subscriber.error).isInstanceOf(FlotillaException.LogCompacted.class);
    }

    @Test
    void closeEndsCallsAndSessionsButNotPreparedCommands() {
        service.write(client);
        SessionCommand prepared = fleet.await(client.sessions().prepare(1, COMMAND, TIMEOUT));
        var subscriber = new RecordingSubscriber<>(client.subscribe(1, LogPosition.ofIndex(1_000)), 1);
        var waiting = client.propose(99, COMMAND, TIMEOUT, Routing.FORWARD);
        long lastIndex = fleet.host(1).info(1).lastIndex();

        client.close();

        assertThat(fleet.host(1).info(1).lastIndex())
                .as("one session is closed")
                .isEqualTo(lastIndex + 1);
        assertThat(subscriber.error).isInstanceOf(FlotillaException.Stopped.class);
        assertThat(waiting).isCompletedExceptionally();
        fleet.assertFails(client.query(1, COMMAND, TIMEOUT), FlotillaException.Stopped.class, Outcome.NOT_APPLIED);
        ClusterClient next = service.start("h2:1").client();
        assertThat(fleet.await(next.propose(prepared, TIMEOUT)).value()).isEqualTo(2);
        assertThat(fleet.await(next.propose(prepared, TIMEOUT)).value()).isEqualTo(2);
    }

    @Test
    void onlyServicesWithARoleCanBeCalled() {
        service.stage.hosts().forEach((id, host) -> {
            host.calls().register("open", ClientAccess.Role.READER, request -> answer(id));
            host.calls().register("closed", request -> answer(id));
        });

        assertThat(fleet.await(client.call("open", COMMAND, TIMEOUT))).isNotEmpty();
        assertThat(fleet.await(client.call("h3", "open", COMMAND, TIMEOUT)))
                .asString()
                .isEqualTo("h3");
        for (String closed : List.of("closed", "flotilla.member.states", "flotilla.log.follow")) {
            fleet.assertFails(client.call(closed, COMMAND, TIMEOUT), FlotillaException.Unsupported.class, NOT_APPLIED);
        }
        for (String absent : List.of("h5", "h9")) {
            fleet.assertFails(
                    client.call(absent, "open", COMMAND, TIMEOUT), FlotillaException.Unavailable.class, NOT_APPLIED);
        }
    }

    private static CompletableFuture<byte[]> answer(String text) {
        return CompletableFuture.completedFuture(text.getBytes(UTF_8));
    }
}
