package io.flotilla.fleet.clients;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.SHORT;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.LogPosition;
import io.flotilla.Routing;
import io.flotilla.codec.ClientProtocol;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.RecordingSubscriber;
import io.flotilla.sim.ClientProcess;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A client keeps its deadlines and its memory bounds, with many subscriptions and with large results. */
@Tag("slow")
class ClientLimitsTest {
    private final Service service = new Service((host, config) ->
            config.maxMessageBytes(8 << 20).engine(EngineConfig.DEFAULT.withMaxBytesInMemory(16 << 20)));
    private final Fleet fleet = service.fleet;
    private final ClientProcess process = service.start("h1:1");
    private final ClusterClient client = process.client();

    @Test
    void callsPassTheSubscriptionsThatExceedTheWindow() {
        long next = fleet.await(client.endPosition(1, TIMEOUT)).nextIndex();
        var subscribers = IntStream.range(0, 7_000)
                .mapToObj(i -> new RecordingSubscriber<>(client.subscribe(1, LogPosition.ofIndex(next)), 1))
                .toList();
        service.stage.runFor(1_000);

        fleet.await(client.propose(1, COMMAND, SHORT, Routing.FORWARD));

        service.stage.runFor(1_000);
        assertThat(subscribers).allMatch(subscriber -> subscriber.items.size() == 1);
    }

    @Test
    void eachOfManyLeaderlessGroupsHasOneLookupInFlight() {
        int groups = 2_000;
        for (long group = 2; group < 2 + groups; group++) {
            fleet.host(1).startReplica(GroupConfig.founding(group, 1, Fleet.MEMBERS), fleet.factory("h1", group));
        }
        List.of(2, 3, 4).forEach(fleet::crash);
        for (long group = 2; group < 2 + groups; group++) {
            var unused = client.propose(group, COMMAND, Fleet.LONG, Routing.FORWARD);
        }

        for (int i = 0; i < 10; i++) {
            service.stage.runFor(500);
            assertThat(service.gauge(1, "client_bytes"))
                    .isLessThan(2L * groups * ClientProtocol.REQUEST_OVERHEAD_BYTES);
        }
    }

    @Test
    void resultThatIsInterruptedTwiceKeepsTheDeadline() {
        List.of("h2", "h3", "h4").forEach(host -> process.network().setCut(host, true));
        service.write(client);
        service.stage.setDelays(40);
        long deadlineMs = service.stage.nowMs() + TIMEOUT.toMillis();
        var read = client.query(1, Service.queryFor(6 << 20), TIMEOUT);
        for (int i = 0; i < 2; i++) {
            fleet.poll(() -> service.gauge(1, "client_bytes") > 1 << 20, 2_000);
            service.stage.runFor(60);
            process.network().reset();
            service.stage.runFor(50);
        }
        process.network().setCut("h1", true);

        service.stage.runFor(deadlineMs + 20 - service.stage.nowMs());

        assertThat(read).isDone();
        assertThat(fleet.failure(read)).isInstanceOf(FlotillaException.DeadlineExceeded.class);
    }
}
