package io.flotilla.example.kv.network;

import static io.flotilla.example.kv.network.Namespaces.address;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.example.infrastructure.ChildJvm;
import io.flotilla.example.kv.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Three hosts, and a {@link io.flotilla.ClusterClient} behind a firewall that admits no connection. */
@Tag("long")
@Tag("release")
class UndiallableClientTest {
    private static final List<Integer> SERVERS = List.of(1, 2, 3);
    private static final int CLIENT = 4;
    /** The commands that must succeed in each phase. */
    private static final int WRITES = 100;

    private final String curl = Programs.require("curl");
    private final Namespaces network = new Namespaces();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    void clientIsServedThroughFaultsAndNeverDialled() throws Exception {
        try (network) {
            network.create(CLIENT);
            network.refuseDials(CLIENT);
            List<Process> servers = new ArrayList<>();
            for (int server : SERVERS) {
                servers.add(start(server, CounterServer.class, String.valueOf(server), directory.toString()));
            }
            Process client = start(CLIENT, CounterWorkload.class, address(1) + ":" + CounterServer.PORT);
            awaitWrites();

            SERVERS.forEach(server -> network.forget(CLIENT, server, CounterServer.PORT));
            awaitWrites();
            network.cut(CLIENT, 2);
            awaitWrites();
            servers.get(0).destroyForcibly(); // the only seed; now the client reaches only host 3
            awaitWrites();

            client.getOutputStream().close();
            assertThat(client.waitFor()).as(Files.readString(log(CLIENT))).isZero();
            assertThat(network.refusedDials(CLIENT)).isZero();
            assertThatThrownBy(() -> network.run(3, curl, "-q", "--noproxy", "*", "-m1", address(CLIENT)))
                    .isInstanceOf(IllegalStateException.class);
            assertThat(network.refusedDials(CLIENT)).as("the firewall works").isPositive();
        }
    }

    private Process start(int host, Class<?> main, String... arguments) throws IOException {
        List<String> command = ChildJvm.command(main, host == CLIENT ? "-Xmx32m" : "-Xmx256m");
        command.addAll(List.of(arguments));
        return network.start(host, command, log(host));
    }

    private void awaitWrites() throws IOException {
        long before = writes();
        Awaitility.await("further writes; the logs are in " + directory)
                .atMost(Duration.ofMinutes(2))
                .until(() -> writes() >= before + WRITES);
    }

    private long writes() throws IOException {
        return Files.readAllLines(log(CLIENT)).stream()
                .filter(CounterWorkload.WRITTEN::equals)
                .count();
    }

    private Path log(int host) {
        return directory.resolve("host" + host + ".log");
    }
}
