package io.flotilla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.StoppedHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.example.infrastructure.Ports;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens the data of two library hosts of a3cde04. Host a bootstrapped group 1 and exported a snapshot at sum 100. Then
 * host b joined, and the log continued to sum 150.
 */
@Tag("long")
class ReleasedLibraryDataTest {
    private static final String ARCHIVE = "library-hosts-a3cde04";
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final StateMachineFactory SUM = StateMachineFactory.inMemory((group, replica) -> new Sum());

    @Test
    void hostsRecoverTheirStateAndKeepNewWritesAcrossARestart(@TempDir Path root) throws Exception {
        ReleasedArchive.unpack(ARCHIVE, root);
        for (long sum = 150; sum <= 151; sum++) {
            Map<String, String> addresses = freeAddresses();
            try (NodeHost a = NodeHost.open(config(root, "a", addresses));
                    NodeHost b = NodeHost.open(config(root, "b", addresses))) {
                a.startReplica(1, SUM);
                b.startReplica(1, SUM);

                assertThat(a.read(1, "", TIMEOUT).get()).isEqualTo(sum);
                assertThat(b.read(1, "", TIMEOUT).get()).isEqualTo(sum);
                b.propose(1, new byte[1], TIMEOUT, Routing.FORWARD).get();
            }
        }
    }

    @Test
    void exportedSnapshotCanBeImported(@TempDir Path root) throws Exception {
        ReleasedArchive.unpack(ARCHIVE, root);
        NodeHostConfig config = config(
                root, "c", Map.of("c", Objects.requireNonNull(freeAddresses().get("a"))));
        try (StoppedHost stopped = StoppedHost.open(config)) {
            stopped.importSnapshot(GroupConfig.founding(1, 3, Map.of(3L, "c")), root.resolve("exported.snapshot"));
        }
        try (NodeHost host = NodeHost.open(config)) {
            host.startReplica(1, SUM);

            assertThat(host.read(1, "", TIMEOUT).get()).isEqualTo(100L);
        }
    }

    private static NodeHostConfig config(Path root, String id, Map<String, String> addresses) {
        return NodeHostConfig.builder(
                        "golden",
                        id,
                        root.resolve(id),
                        LmdbLogDb.factory(),
                        NettyTransport.factory(NettyTransportConfig.loopback()))
                .listenAddress(Objects.requireNonNull(addresses.get(id)))
                .addresses(addresses)
                .build();
    }

    private static Map<String, String> freeAddresses() throws IOException {
        List<Integer> ports = Ports.nonEphemeral(2);
        return Map.of("a", "127.0.0.1:" + ports.get(0), "b", "127.0.0.1:" + ports.get(1));
    }

    private static final class Sum implements StateMachine {
        private long sum;

        @Override
        public Result update(Command command) {
            sum += command.length();
            return Result.of(sum);
        }

        @Override
        public Object lookup(Object query) {
            return sum;
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
            new DataOutputStream(out).writeLong(sum);
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            sum = new DataInputStream(in).readLong();
        }
    }
}
