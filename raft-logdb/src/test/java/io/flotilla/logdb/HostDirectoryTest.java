package io.flotilla.logdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.testkit.CapturedTransport;
import io.flotilla.testkit.CounterMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a host does with the files that it finds in its directory. */
class HostDirectoryTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static NodeHost open(Path directory) {
        NodeHost host = NodeHost.open(
                NodeHostConfig.builder("solo", "a", directory, LmdbLogDb.factory(), CapturedTransport.factory())
                        .build());
        host.startReplica(GroupConfig.founding(1, 1, Map.of(1L, "a")), CounterMachine.factory());
        host.ready(1, TIMEOUT).join();
        return host;
    }

    private static long write(NodeHost host) {
        return host.propose(1, new byte[10], TIMEOUT, Routing.FORWARD).join().value();
    }

    @Test
    void startDeletesOnlyTheLeftoversThatTheHostHasNamed(@TempDir Path directory) throws IOException {
        Path snapshots = Files.createDirectories(directory.resolve("snapshots"));
        Path saving = Files.createDirectories(directory.resolve("saving"));
        List<Path> foreign =
                new ArrayList<>(List.of(snapshots.resolve("monday.snapshot"), snapshots.resolve("2027-10-15")));
        long index;
        try (NodeHost host = open(directory)) {
            write(host);
            index = host.exportSnapshot(1, foreign.get(0)).index();
            host.exportSnapshot(1, foreign.get(1));
        }
        for (String name : List.of("snapshots/upload.part", "snapshots/2027-10-16", "saving/notes")) {
            foreign.add(Files.writeString(directory.resolve(name), "text"));
        }
        List<Path> own = List.of(
                Files.copy(foreign.get(0), snapshots.resolve("1-1-" + index + "-f")),
                Files.writeString(snapshots.resolve("1-1-7-e-transfer"), "damaged"),
                Files.writeString(snapshots.resolve("1-1-8-d.part"), "unfinished"),
                Files.createDirectory(saving.resolve("1-1-8-d")));

        open(directory).close();

        assertThat(foreign).allMatch(Files::exists);
        assertThat(own).noneMatch(Files::exists);
    }

    @ParameterizedTest
    @ValueSource(strings = {"data", "data/log"})
    void directoryMayMoveBehindASymbolicLink(String moved, @TempDir Path root) throws IOException {
        try (NodeHost host = open(root.resolve("data"))) {
            write(host);
        }
        Files.createSymbolicLink(root.resolve(moved), Files.move(root.resolve(moved), root.resolve("larger-disk")));

        try (NodeHost host = open(root.resolve("data"))) {
            assertThat(write(host)).isEqualTo(2);
        }
    }

    @Test
    void linkToADiskThatIsNotMountedStartsNoEmptyHost(@TempDir Path root) throws IOException {
        Path link = Files.createSymbolicLink(root.resolve("data"), root.resolve("unmounted"));

        assertThatThrownBy(() -> open(link)).hasMessageContaining("mount or create the target");
    }
}
