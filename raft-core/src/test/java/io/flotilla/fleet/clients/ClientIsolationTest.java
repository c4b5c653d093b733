package io.flotilla.fleet.clients;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ClientAccess;
import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.LogPosition;
import io.flotilla.Outcome;
import io.flotilla.Routing;
import io.flotilla.codec.ClientProtocol;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.LogFetch;
import io.flotilla.config.EngineConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.host.calls.ClientServices;
import io.flotilla.sim.ClientProcess;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A server counts all that it holds for a client, and one client cannot take the memory of the others. */
@Tag("slow")
class ClientIsolationTest {
    private static final int MEMORY_BYTES = 16 << 20;
    private static final int DAY_MS = 86_400_000;

    private boolean holdsCompletions;

    private final Service service =
            new Service((host, config) -> config.engine(EngineConfig.DEFAULT.withMaxBytesInMemory(MEMORY_BYTES))
                    .completionExecutor(this::complete));
    private final Fleet fleet = service.fleet;

    @Test
    void fetchesEndWithTheirConnection() {
        RawClient raw = new RawClient(service);
        raw.send(new HostRequest.CallHost(1, 60_000, ClientServices.FETCH.name(), waitingFetch()));
        service.stage.runFor(100);
        assertThat(service.gauge(1, "client_bytes")).isPositive();

        raw.channel.close();

        fleet.poll(() -> service.gauge(1, "client_bytes") == 0, 100);
    }

    @Test
    void requestsThatWaitForALeaderEndSoonAfterTheirConnection() {
        List.of(2, 3).forEach(fleet::crash);
        service.stage.runFor(5_000);
        RawClient raw = new RawClient(service);
        byte[] group = ClientServices.LEADER.requests().encoder().apply(1L);
        raw.send(
                new HostRequest.CallHost(1, DAY_MS, ClientServices.LEADER.name(), group),
                new HostRequest.CallHost(2, DAY_MS, ClientServices.END_POSITION.name(), group));
        service.stage.runFor(10_000);
        assertThat(raw.responses).isEmpty();

        raw.channel.close();

        fleet.poll(() -> service.gauge(1, "client_bytes") + service.gauge(1, "early_requests") == 0, 3_000);
    }

    @Test
    void nameWithHundredsOfConnectionsLeavesMemoryForOthers() {
        ClusterClient other = service.named("other");
        service.write(other);
        for (int i = 0; i < 4; i++) {
            flood(new RawClient(service), 16);
        }
        for (int i = 0; i < 300; i++) {
            flood(new RawClient(service), 0);
        }
        assertThat(service.gauge(1, "client_bytes")).isBetween(MEMORY_BYTES / 2L, (long) MEMORY_BYTES);

        assertThat(service.write(other)).isEqualTo(2);
        assertThat(fleet.await(other.propose(1, new byte[500_000], TIMEOUT, Routing.FORWARD))
                        .data())
                .hasSize(500_000);
        assertThat(service.count(service.named("late"))).isEqualTo(3);
    }

    /** The application's executor has no limit, so a result must reach the connection's account without it. */
    @ParameterizedTest
    @ValueSource(strings = {"h1", "h2", "h4"})
    void resultsDoNotWaitInTheCompletionExecutor(String server) {
        fleet.host(Long.parseLong(server.substring(1)))
                .calls()
                .register("echo", ClientAccess.Role.READER, CompletableFuture::completedFuture);
        ClientProcess process = service.start(server + ":1");
        List.of("h1", "h2", "h3", "h4").forEach(host -> process.network().setCut(host, !host.equals(server)));
        ClusterClient client = process.client();
        service.write(client);

        holdsCompletions = true;

        byte[] large = new byte[200_000];
        assertThat(fleet.await(client.query(1, large, TIMEOUT))).isEqualTo(large);
        assertThat(fleet.await(client.propose(1, large, TIMEOUT, Routing.FORWARD))
                        .data())
                .isEqualTo(large);
        assertThat(fleet.await(client.call(server, "echo", large, TIMEOUT))).isEqualTo(large);
    }

    @Test
    void serviceCallWhoseAnswerDoesNotFitIsReportedAsApplied() {
        List<CompletableFuture<byte[]>> running = new ArrayList<>();
        fleet.host(1).calls().register("change", ClientAccess.Role.WRITER, request -> {
            CompletableFuture<byte[]> answer = new CompletableFuture<>();
            running.add(answer);
            return answer;
        });
        ClientProcess process = service.start("h1:1");
        var calls = IntStream.range(0, 10)
                .mapToObj(i -> process.client().call("h1", "change", COMMAND, TIMEOUT))
                .toList();
        fleet.until(() -> running.size() == calls.size());
        process.network().setCut("h1", true);
        running.forEach(answer -> answer.complete(new byte[1_000_000]));
        service.stage.runFor(200);
        process.network().heal();

        fleet.until(() -> calls.stream().allMatch(CompletableFuture::isDone));
        assertThat(calls)
                .filteredOn(CompletableFuture::isCompletedExceptionally)
                .isNotEmpty()
                .allSatisfy(
                        call -> fleet.assertFails(call, FlotillaException.ResultUnavailable.class, Outcome.APPLIED));
    }

    @Test
    void serviceCallWhoseAnswerExceedsAFrameIsReportedAsApplied() {
        fleet.host(1)
                .calls()
                .register(
                        "change",
                        ClientAccess.Role.WRITER,
                        request -> CompletableFuture.completedFuture(new byte[2 << 20]));

        var call = service.named("web").call("h1", "change", COMMAND, TIMEOUT);

        fleet.assertFails(call, FlotillaException.ResultUnavailable.class, Outcome.APPLIED);
    }

    /** Sends long polls: enough for the allowance of a light connection, and then whole frames. */
    private void flood(RawClient raw, int fullFrames) {
        HostRequest[] frame = new HostRequest[ClientProtocol.MAX_REQUESTS_PER_FRAME];
        Arrays.fill(frame, new HostRequest.CallHost(1, 60_000, ClientServices.FETCH.name(), waitingFetch()));
        raw.send(Arrays.copyOf(frame, 55));
        for (int i = 0; i < fullFrames; i++) {
            raw.send(frame);
        }
        service.stage.runFor(5 + 10L * fullFrames);
    }

    private static byte[] waitingFetch() {
        return new LogFetch(1, LogPosition.ofIndex(1_000), 60_000, 1).encode();
    }

    private void complete(Runnable completion) {
        if (!holdsCompletions) {
            completion.run();
        }
    }
}
