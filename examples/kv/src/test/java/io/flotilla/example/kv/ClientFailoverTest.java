package io.flotilla.example.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.example.kv.api.AdminService;
import io.flotilla.example.kv.client.KvClient;
import io.flotilla.example.kv.rpc.ThriftLimits;
import io.flotilla.example.kv.rpc.ThriftServer;
import io.flotilla.example.kv.thrift.Value;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The Java client with one bad node. The nodes are fakes behind real Thrift servers. */
@Tag("long")
class ClientFailoverTest {
    private final List<FakeKvService> services = List.of(new FakeKvService(), new FakeKvService());
    private final List<ThriftServer> servers = new ArrayList<>();
    private final List<String> addresses = new ArrayList<>();

    @BeforeEach
    void start() throws IOException {
        for (FakeKvService service : services) {
            ThriftServer server = ThriftServer.start(
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 1, ThriftLimits.DEFAULT, null, service);
            servers.add(server);
            addresses.add("127.0.0.1:" + server.port());
        }
        services.forEach(service -> service.routes = new AdminService.Routes(List.of(addresses.get(0)), addresses));
    }

    @AfterEach
    void stop() {
        servers.forEach(ThriftServer::close);
    }

    /** Returns a client of the first node that has learned of the second. */
    private KvClient connect() {
        KvClient client = KvClient.connect(List.of(addresses.get(0)), TestNodes.TIMEOUT, null);
        TestNodes.await(() -> assertThat(services.get(1).routeRequests).hasPositiveValue());
        return client;
    }

    @Test
    void clientKeepsTheNodesThatAnIsolatedNodeOmits() {
        try (KvClient client = connect()) {
            FakeKvService isolated = services.get(0);
            isolated.routes = new AdminService.Routes(List.of(""), List.of(addresses.get(0)));
            services.forEach(service ->
                    service.failure = new FlotillaException.Unavailable(Outcome.NOT_APPLIED, "no leader", null));
            int before = isolated.routeRequests.get();

            CompletableFuture<Long> put = client.put("key", new byte[1]);
            TestNodes.await(() -> assertThat(isolated.routeRequests).hasValueGreaterThan(before + 1));
            services.get(1).failure = null;

            assertThat(put.join()).isPositive();
            assertThat(services.get(1).values).containsKey("key");
        }
    }

    /** The dead connection is still open when the calls succeed, so they did not wait for its timeout. */
    @Test
    void callsUseANewConnectionAfterANatHasForgottenTheOldOne() throws IOException {
        try (NatProxy nat = new NatProxy(servers.get(0).port());
                KvClient client = connectThrough(nat)) {
            client.put("before", new byte[1]).join();
            nat.forgetConnections();
            CompletableFuture<Long> lost = client.put("lost", new byte[1]);

            assertThat(client.get("before").join().getRevision()).isPositive();
            assertThat(client.put("after", new byte[1]).join()).isPositive();

            assertThat(lost).isNotDone();
            assertThat(services.get(0).values).doesNotContainKey("lost");
            assertThat(nat.acceptedCount()).isEqualTo(2);
        }
    }

    @Test
    void nodeThatOnlyHoldsACallKeepsItsConnection() throws IOException {
        try (NatProxy nat = new NatProxy(servers.get(0).port());
                KvClient client = connectThrough(nat)) {
            services.get(0).heldKey = "key";
            CompletableFuture<Long> put = client.put("key", new byte[1]);

            await().during(Duration.ofMillis(2_500)).until(() -> nat.acceptedCount() == 1);
            services.get(0).release.complete(null);

            TestNodes.await(() -> assertThat(put).isDone());
        }
    }

    private KvClient connectThrough(NatProxy nat) {
        services.get(0).routes = new AdminService.Routes(List.of(nat.address()), List.of(nat.address()));
        return KvClient.connect(List.of(nat.address()), TestNodes.TIMEOUT, null);
    }

    @Test
    void readThatANodeHoldsIsAnsweredByAnotherAndAWriteIsNotRepeated() {
        try (KvClient client = connect()) {
            FakeKvService frozen = services.get(0);
            frozen.heldKey = "key";
            CompletableFuture<Long> put = client.put("key", new byte[1]);
            CompletableFuture<Value> get = client.get("key");
            TestNodes.await(() -> assertThat(frozen.held).hasValue(2));

            assertThat(get.join().getRevision()).isZero();
            frozen.release.complete(null);

            TestNodes.await(() -> assertThat(put).isDone());
            assertThat(services.get(1).values).doesNotContainKey("key");
        }
    }
}
