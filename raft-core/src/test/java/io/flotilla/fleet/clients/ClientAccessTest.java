package io.flotilla.fleet.clients;

import static io.flotilla.Outcome.NOT_APPLIED;
import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.ClientAccess;
import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.FlotillaException.InvalidRequest;
import io.flotilla.FlotillaException.PermissionDenied;
import io.flotilla.Routing;
import io.flotilla.fleet.Fleet;
import io.flotilla.placement.Placement;
import io.flotilla.sim.ClientProcess;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Roles, custom checks, and the errors of a client that is not accepted. */
class ClientAccessTest {
    private static final ClientAccess ROLES =
            ClientAccess.writers("web").admins("ops").readers("report", "ops");

    private ClientAccess access = ROLES;
    private final Service service =
            new Service((host, config) -> config.placement(true).clients(request -> access.check(request)));
    private final Fleet fleet = service.fleet;

    @Test
    void eachRoleIncludesTheLowerOnes() {
        service.stage
                .hosts()
                .values()
                .forEach(host ->
                        host.calls().register("stop", ClientAccess.Role.ADMIN, CompletableFuture::completedFuture));
        ClusterClient report = service.named("report");
        ClusterClient web = service.named("web");
        ClusterClient ops = service.named("ops");

        assertFailsAtOnce(
                report.propose(1, COMMAND, TIMEOUT, Routing.FORWARD),
                PermissionDenied.class,
                "report needs the role writer");
        assertFailsAtOnce(report.sessions().propose(1, COMMAND, TIMEOUT), PermissionDenied.class, "role writer");
        assertFailsAtOnce(web.call("stop", COMMAND, TIMEOUT), PermissionDenied.class, "role admin for CALL stop");
        assertThat(service.write(web)).isEqualTo(1);
        assertThat(service.write(ops)).isEqualTo(2);
        assertThat(service.count(report)).isEqualTo(2);
        assertThat(fleet.await(ops.call("stop", COMMAND, TIMEOUT))).isEqualTo(COMMAND);
    }

    @Test
    void clientWithoutARoleIsRefusedUntilItGetsOne() {
        ClusterClient guest = service.named("guest");
        assertFailsAtOnce(guest.query(1, COMMAND, TIMEOUT), PermissionDenied.class, "guest needs the role reader");

        access = ClientAccess.writers(ClientAccess.ANY_CLIENT);
        service.stage.runFor(2_500);

        assertThat(service.write(guest)).isEqualTo(1);
    }

    @Test
    void wrongDeploymentIsNamed() {
        ClusterClient client = service.stage
                .startClient("h5", "other", List.of("h1:1", "h2:1"), config -> {})
                .client();

        assertFailsAtOnce(
                client.propose(1, COMMAND, TIMEOUT, Routing.FORWARD),
                InvalidRequest.class,
                "deployment sim, not other");
    }

    @Test
    void serverWithoutAccessRefusesClients() {
        Service closed = new Service((host, config) -> config.clients(null));
        var call = closed.start("h1:1").client().sessions().propose(1, COMMAND, TIMEOUT);

        closed.stage.runFor(100);

        assertThat(call).isDone();
        assertThat(closed.fleet.failure(call))
                .isInstanceOf(PermissionDenied.class)
                .hasMessageContaining("set NodeHostConfig.Builder.clients");
    }

    @Test
    void checkRejectsAMalformedCommandBeforeTheLog() {
        access = ROLES.and(
                        request -> request.payload().position(request.payload().limit()))
                .and(request -> {
                    if (request.operation() == ClientAccess.Operation.PROPOSE
                            && !request.payload().equals(ByteBuffer.wrap(COMMAND))) {
                        throw new InvalidRequest("not an order");
                    }
                });
        ClusterClient web = service.named("web");
        service.write(web);
        long lastIndex = fleet.host(1).info(1).lastIndex();

        assertFailsAtOnce(web.propose(1, new byte[1], TIMEOUT, Routing.FORWARD), InvalidRequest.class, "not an order");
        assertFailsAtOnce(web.sessions().propose(1, new byte[200_000], TIMEOUT), InvalidRequest.class, "not an order");
        assertThat(fleet.host(1).info(1).lastIndex()).isEqualTo(lastIndex);
        assertThat(service.write(web)).isEqualTo(2);
    }

    @Test
    void checkThatThrowsDeniesOnlyThatRequest() {
        access = request -> {
            if (request.operation() == ClientAccess.Operation.READ) {
                request.payload().getLong();
            }
        };
        ClusterClient client = service.named("web");

        assertFailsAtOnce(client.query(1, COMMAND, TIMEOUT), PermissionDenied.class, "BufferUnderflowException");
        assertThat(service.write(client)).isEqualTo(1);
    }

    @Test
    void checkThatHangsOnTheLeaderStopsNeitherItsGroupNorTheClient() {
        ClusterClient web = service.named("web");
        service.write(web);
        service.stage.runFor(1_000);

        service.stage.hang("h1", "clients");

        assertThat(service.write(web)).isEqualTo(2);
        assertThat(fleet.leaderOf(1, 2)).isEqualTo(1);
    }

    @Test
    void metadataGroupTakesNoCommandEvenOfAnAdministrator() {
        fleet.host(1).placement().bootstrap(List.of("h1"));
        fleet.await(fleet.host(1).ready(Placement.METADATA_GROUP, TIMEOUT));
        long metadata = Placement.METADATA_GROUP;

        assertFailsAtOnce(
                service.named("ops").propose(metadata, COMMAND, TIMEOUT, Routing.FORWARD),
                PermissionDenied.class,
                "metadata");
        assertFailsAtOnce(service.named("web").query(metadata, COMMAND, TIMEOUT), PermissionDenied.class, "role admin");
    }

    @Test
    void serverWithoutPlacementGuardsTheMetadataGroupToo() {
        Service mixed = new Service(
                (host, config) -> config.placement(!host.equals("h4")).clients(ClientAccess.writers("anonymous")));
        long metadata = Placement.METADATA_GROUP;
        mixed.fleet.host(1).placement().bootstrap(List.of("h1"));
        mixed.fleet.await(mixed.fleet.host(1).ready(metadata, TIMEOUT));
        ClientProcess process = mixed.start("h4:1");
        Fleet.HOSTS.forEach(host -> process.network().setCut(host, true));

        mixed.fleet.assertFails(
                process.client().propose(metadata, COMMAND, TIMEOUT, Routing.FORWARD),
                PermissionDenied.class,
                NOT_APPLIED);
        mixed.fleet.assertFails(
                process.client().query(metadata, new byte[0], TIMEOUT), PermissionDenied.class, NOT_APPLIED);
    }

    @Test
    void nameThatNoCertificateCanHaveIsRefused() {
        assertThatThrownBy(() -> ClientAccess.writers("web, ops"))
                .isInstanceOf(InvalidRequest.class)
                .hasMessageContaining("\"web, ops\"");
    }

    private void assertFailsAtOnce(CompletableFuture<?> call, Class<? extends FlotillaException> type, String text) {
        fleet.until(call::isDone, 100);
        fleet.assertFails(call, type, NOT_APPLIED);
        assertThat(fleet.failure(call)).hasMessageContaining(text);
    }
}
