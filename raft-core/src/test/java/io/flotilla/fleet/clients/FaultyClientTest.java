package io.flotilla.fleet.clients;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ClusterClient;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.codec.ClientProtocol;
import io.flotilla.codec.FrameType;
import io.flotilla.codec.GroupCall;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.HostRequest.RequestPiece;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.Piece;
import io.flotilla.config.EngineConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.internal.MembershipEdit;
import io.flotilla.sim.ClientProcess;
import io.flotilla.testkit.TestFrames;
import java.util.List;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A client that misbehaves or vanishes affects only itself, and leaves nothing behind. */
@Tag("slow")
class FaultyClientTest {
    private static final int MEMORY_BYTES = 16 << 20;

    private final Service service = new Service(
            (host, config) -> config.maxClients(20).engine(EngineConfig.DEFAULT.withMaxBytesInMemory(MEMORY_BYTES)));
    private final Fleet fleet = service.fleet;
    private final ClusterClient bystander = service.start("h1:1").client();

    @AfterEach
    void othersAreServedAndNothingStays() {
        assertThat(service.write(bystander)).isPositive();
        assertThat(fleet.await(fleet.host(2).propose(1, COMMAND, TIMEOUT, Routing.FORWARD))
                        .term())
                .isEqualTo(fleet.host(1).leader(1).term());
        bystander.close();
        service.stage.runFor(45_000);
        assertThat(fleet.host(1).info().underWay()).isEmpty();
        assertThat(fleet.host(1).addresses()).containsOnlyKeys("h1", "h2", "h3", "h4", "h5");
        assertThat(fleet.host(1).health().problemsOf(ProblemKind.THREAD_DIED)).isEmpty();
        assertThat(fleet.host(1).health().problemsOf(ProblemKind.HOST_FAILED)).isEmpty();
        assertThat(fleet.host(1).status()).doesNotContain("raw", "anonymous");
    }

    @Test
    void requestOfAPeerClosesTheConnection() {
        long membershipIndex = fleet.host(1).info(1).membershipIndex();
        for (HostRequest request : List.of(
                new HostRequest.Transfer(1, 1, 0, 1_000, 2),
                new HostRequest.Reconfigure(1, 1, 0, 1_000, new TreeMap<>(), membershipIndex),
                new HostRequest.SnapshotChunk(1, 1, 0, 1_000, 1, 1, 1, 0),
                new HostRequest.Echo(1, 1, false),
                groupCall(new GroupCall.Change(new MembershipEdit.OneHost("h2", null))),
                groupCall(new GroupCall.UseFeature(GroupFeatures.DESTROY, 0)))) {
            RawClient raw = new RawClient(service);
            raw.send(request);
            fleet.until(() -> raw.closed, 100);
        }
        assertThat(fleet.host(1).info(1).membershipIndex()).isEqualTo(membershipIndex);
        assertThat(fleet.leaderOf(1, 1)).isEqualTo(1);
    }

    @Test
    void frameOfAPeerClosesTheConnection() {
        for (FrameType type : List.of(FrameType.MESSAGES, FrameType.CONTROL, FrameType.HOST, FrameType.HANDSHAKE)) {
            RawClient raw = new RawClient(service);
            raw.send(TestFrames.frame(type, new byte[16]));
            fleet.until(() -> raw.closed, 100);
        }
    }

    @Test
    void floodThatIsNeverReadHoldsBoundedMemoryAndIsClosed() {
        List<RawClient> flooders =
                LongStream.range(0, 8).mapToObj(i -> new RawClient(service)).toList();
        GroupCall<?> query = new GroupCall.Query(Service.queryFor(200_000), false);
        for (RawClient raw : flooders) {
            raw.channel.setReading(false);
            for (int frame = 0; frame < 100; frame++) {
                raw.send(repeated(20, id -> groupCall(query)));
            }
        }
        for (int i = 0; i < 50; i++) {
            fleet.await(bystander.propose(1, COMMAND, Fleet.SHORT, Routing.FORWARD));
            assertThat(service.gauge(1, "client_bytes")).isLessThan(MEMORY_BYTES);
        }

        fleet.until(() -> service.gauge(1, "client_connections") == 1, 35_000);
    }

    @Test
    void floodOfProposalsIsRefusedBeyondItsShare() {
        RawClient raw = new RawClient(service);
        service.stage.hangStore("h1", true);
        for (int frame = 0; frame < 200; frame++) {
            raw.send(repeated(10, id -> new HostRequest.Propose(id, 1, 0, 5_000, new byte[10_000])));
        }
        service.stage.runFor(300);

        assertThat(service.gauge(1, "client_bytes")).isBetween(1L << 20, MEMORY_BYTES / 3L);
        assertThat(raw.responses).hasSizeGreaterThan(1_500).allMatch(HostResponse.Failed.class::isInstance);
        service.stage.hangStore("h1", false);
    }

    @Test
    void incompleteAndOversizedRequestsReserveNothingForLong() {
        RawClient raw = new RawClient(service);
        byte[] bytes = new byte[ClientProtocol.PIECE_BYTES];
        raw.send(piece(1, new Piece(Integer.MAX_VALUE, 0, bytes)));
        raw.send(piece(2, new Piece(1_000_000, 0, new byte[1])));
        raw.send(piece(3, new Piece(1_000_000, 0, bytes)), piece(3, new Piece(1_000_000, 2 * bytes.length, bytes)));
        raw.send(piece(4, new Piece(1_000_000, 0, bytes)));
        fleet.until(() -> raw.responses.size() == 3, 100);

        for (int i = 0; i < 32; i++) {
            raw.send();
            service.stage.runFor(1_000);
        }

        assertThat(raw.closed).isFalse();
        assertThat(raw.responses).hasSize(4).allMatch(HostResponse.Failed.class::isInstance);
        assertThat(service.count(bystander)).isZero();
    }

    @Test
    void clientsBeyondTheLimitUseOtherServersAndDeadOnesAreForgotten() {
        service.write(bystander);
        for (int i = 0; i < 30; i++) {
            ClientProcess process = service.start("h1:1", "h" + (2 + i % 3) + ":1");
            service.write(process.client());
            process.crash();
            assertThat(service.gauge(1, "client_connections")).isLessThanOrEqualTo(20);
        }
    }

    private static HostRequest groupCall(GroupCall<?> call) {
        return new HostRequest.CallGroup(1, 1, ClientProtocol.FORWARD, 5_000, call);
    }

    private static HostRequest piece(long id, Piece piece) {
        return new RequestPiece(id, 1, ClientProtocol.FORWARD, 5_000, RequestPiece.Content.COMMAND, piece);
    }

    private static HostRequest[] repeated(int count, LongFunction<HostRequest> request) {
        return LongStream.range(0, count).mapToObj(request).toArray(HostRequest[]::new);
    }
}
