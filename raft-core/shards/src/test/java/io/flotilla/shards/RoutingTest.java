package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.ClientAccess;
import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.statemachine.Result;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How a router finds owners, and in which order its calls leave. */
@Tag("slow")
class RoutingTest extends ShardFaults {
    private static final long SECOND = FIRST + 1;
    private static final List<String> SURVIVING = List.of("h1", "h2", "h3");
    /** These have no quorum without h3 and h4. */
    private static final List<String> FAILING = List.of("h2", "h3", "h4");

    @ParameterizedTest
    @ValueSource(strings = {"client", "h1", "h4"})
    void commandsToOneKeyRunInOrderFromTheFirstCall(String caller) {
        cluster.bootstrap().stage.runFor(30_000);
        cluster.stage.setDelays(40);
        Shards shards = router(caller);
        List<CompletableFuture<Result>> writes = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            writes.add(shards.propose(bytes("key"), bytes("x"), TIMEOUT));
            cluster.stage.runFor(i % 10);
        }

        assertThat(writes.stream().map(write -> cluster.await(write).value())).isSorted();
    }

    @ParameterizedTest
    @CsvSource({"client,false", "client,true", "h1,false", "h1,true"})
    void keyIsFoundAfterItsFormerGroupHasLostItsQuorum(String caller, boolean mapToo) {
        cluster.bootstrap();
        pin(Map.of(FIRST, SURVIVING, SECOND, FAILING, Shards.MAP_GROUP, mapToo ? FAILING : SURVIVING));
        byte[] key = keyOf(SECOND);
        Shards reader = router(caller);
        Shards writer = router(caller);
        Shards hasty = router(caller);
        List.of(reader, writer, hasty).forEach(old -> cluster.await(old.propose(key, key, TIMEOUT)));
        assertThat(cluster.await(cluster.on("h1").resize(1, TIMEOUT)).groups())
                .extracting(ShardStatus.Group::id)
                .containsExactly(FIRST);
        cluster.crash("h3");
        cluster.crash("h4");
        cluster.stage.runFor(10_000);
        cluster.stage.setDelays(40);

        var read = reader.read(key, key, TIMEOUT);
        var write = writer.propose(key, key, TIMEOUT);
        var first = router(caller).propose(key, key, TIMEOUT);
        var unused = hasty.read(key, key, Duration.ofMillis(50));
        cluster.stage.runFor(5_000);

        assertThat(read).isCompleted();
        assertThat(write).isCompleted();
        assertThat(first).isCompleted();
        assertThat(cluster.await(hasty.read(key, key, Duration.ofMillis(900)))).hasSize(5 * key.length);
    }

    @Test
    void registryTellsAnAbsentGroupFromOneThatIsDown() {
        cluster.bootstrap();
        pin(Map.of(FIRST, List.of("h4")));
        cluster.crash("h4");
        ClusterClient client = cluster.client("web");
        var down = client.query(FIRST, Opcode.STATE.toBytes(), TIMEOUT);
        var absent = client.query(7, new byte[0], TIMEOUT);
        cluster.stage.runFor(15_000);
        assertThat(absent)
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withCauseInstanceOf(FlotillaException.UnknownGroup.class);

        cluster.start("h4");

        assertThat(cluster.await(down)).isNotEmpty();
    }

    @Test
    void listingIsCheckedAsAReadAndASurveyAsALookup() {
        cluster.clients = cluster.clients.and(request -> {
            if (request.operation() == ClientAccess.Operation.READ
                    || request.operation() == ClientAccess.Operation.CALL) {
                throw new FlotillaException.PermissionDenied("it may only write");
            }
        });
        ClusterClient client = cluster.bootstrap().client("web");
        Shards shards = Shards.of(client, cluster.scheduler);
        cluster.await(shards.propose(bytes("key"), bytes("x"), TIMEOUT));

        assertThatThrownBy(() -> cluster.await(shards.keys(null, 10, TIMEOUT)))
                .hasCauseInstanceOf(FlotillaException.PermissionDenied.class);
        assertThat(cluster.await(client.call("shards.routes", new byte[0], TIMEOUT)))
                .asHexString()
                .isEqualTo("01" + "0000000000000002" + "0000000000000000" + "0000000080000000" + "0000000000000002"
                        + "000000003B9ACA01" + "000000003B9ACA02");
    }

    private Shards router(String caller) {
        return caller.equals("client") ? Shards.of(cluster.client("web"), cluster.scheduler) : cluster.on(caller);
    }

    private byte[] keyOf(long group) {
        Ranges routes = cluster.await(new ShardCalls(host("h1"), TIMEOUT).map()).routes;
        return Workload.KEYS.stream()
                .map(Lists::bytes)
                .filter(key -> routes.at(RowKeys.hash(key)) == group)
                .findFirst()
                .orElseThrow();
    }
}
