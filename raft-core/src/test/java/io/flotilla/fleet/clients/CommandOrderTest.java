package io.flotilla.fleet.clients;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ClusterClient;
import io.flotilla.ProposalResult;
import io.flotilla.fleet.Fleet;
import io.flotilla.sim.ClientProcess;
import io.flotilla.sim.Stage;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Without a fault, the commands of one thread run in the order of the calls. */
@Tag("slow")
class CommandOrderTest {
    private final Service service = new Service();
    private final Fleet fleet = service.fleet;
    private final Stage stage = service.stage;

    private final List<CompletableFuture<ProposalResult>> writes = new ArrayList<>();

    @Test
    void smallAndLargeCommandsDoNotPassEachOther() {
        ClusterClient client = service.start("h1:1").client();
        for (int bytes : List.of(300_000, 1, 60_000, 60_000, 60_000, 60_000, 70_000, 200_000, 1)) {
            writes.add(client.sessions().propose(1, new byte[bytes], TIMEOUT));
        }

        assertInOrder();
    }

    @Test
    void changesOfTheRelayAndOfThePathKeepTheOrder() {
        stage.setDelays(40);
        stage.setDelay("h5", "h3", 5);
        ClientProcess process = service.start("h2:1", "h3:1");
        process.network().setCut("h1", true);
        for (int ms = 0; ms < 25_000; ms += 10) {
            process.network().setCut("h1", ms < 12_000);
            writes.add(process.client().sessions().propose(1, COMMAND, TIMEOUT));
            stage.runFor(10);
        }

        assertThat(service.gauge(1, "client_connections")).isEqualTo(1);
        assertInOrder();
    }

    /** The callback stands for a thread that calls just as the session opens. */
    @Test
    void commandsThatWaitForTheSessionGoFirst() {
        ClusterClient client = service.start("h1:1").client();
        var opened = client.sessions()
                .open(1, TIMEOUT)
                .thenRun(() -> writes.add(client.sessions().propose(1, COMMAND, TIMEOUT)));
        writes.add(client.sessions().propose(1, COMMAND, TIMEOUT));
        fleet.await(opened);

        assertInOrder();
    }

    private void assertInOrder() {
        assertThat(writes.stream().map(write -> fleet.await(write).value())).isSorted();
    }
}
