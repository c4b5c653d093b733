package io.flotilla.fleet.clients;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.LogPosition;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ReplicaResolver;
import io.flotilla.Routing;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.RecordingSubscriber;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.StateMachineFactory;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A client is told that a group does not exist only if that is known. These hosts have no registry. */
class MissingGroupTest {
    private final Service service = new Service();
    private final Fleet fleet = service.fleet;
    private final Stage stage = service.stage;

    @Test
    void callsAndSubscriptionsWaitWhileTheOnlyReplicaRestarts() {
        service.startLastHost();
        fleet.create(2, 1);
        fleet.crash(1);
        ClusterClient client = service.start("h2:1").client();
        var write = client.sessions().propose(2, COMMAND, Fleet.LONG);
        var read = client.query(2, Service.COUNT, Fleet.LONG);
        var subscriber = new RecordingSubscriber<>(client.subscribe(2, LogPosition.START), 1);
        stage.runFor(10_000);
        NodeHost host = stage.start("h1");
        stage.runFor(10_000);

        host.startReplica(2, fleet.factory("h1", 2));

        assertThat(fleet.await(write).value()).isEqualTo(1);
        assertThat(fleet.await(read)).isNotEmpty();
        fleet.until(() -> subscriber.items.size() == 1);
    }

    @Test
    void timeoutNamesTheHostThatCouldHaveTheGroup() {
        ClusterClient client = service.start("h1:1").client();

        assertThat(fleet.failure(client.propose(7, COMMAND, TIMEOUT, Routing.FORWARD)))
                .isInstanceOf(FlotillaException.DeadlineExceeded.class)
                .hasMessageContaining("h5 is not connected");
    }

    @Test
    void callsWaitWhileTheResolverExpectsTheGroup() {
        AtomicBoolean starting = new AtomicBoolean(true);
        stage.configure((host, config) -> config.clients(Service.OPEN).resolver(new ReplicaResolver() {
            @Override
            public StateMachineFactory factory(long groupId) {
                return fleet.factory(host, groupId);
            }

            @Override
            public boolean expects(long groupId) {
                return starting.get();
            }
        }));
        IntStream.rangeClosed(1, 4).forEach(fleet::restart);
        service.startLastHost();
        var write = service.start("h1:1").client().propose(7, COMMAND, Fleet.LONG, Routing.FORWARD);
        stage.runFor(10_000);
        assertThat(write).isNotDone();

        starting.set(false);

        fleet.assertFails(write, FlotillaException.UnknownGroup.class, Outcome.NOT_APPLIED);
    }
}
