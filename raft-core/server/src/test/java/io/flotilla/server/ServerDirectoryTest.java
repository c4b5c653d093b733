package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.FlotillaException;
import io.flotilla.statemachine.directory.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The directories that a start or an offline command refuses. */
@Tag("slow")
class ServerDirectoryTest {
    @Test
    void unmountedOrOtherLogDiskIsRefusedUntilTheRightOneIsBack(@TempDir Path root) throws IOException {
        try (TestCluster cluster = new TestCluster(root, "orders");
                TestCluster other = new TestCluster(root.resolve("other"), "orders")) {
            Path log = Files.createDirectories(cluster.directory("a").resolve("log"));
            cluster.startReady("a").write(1);
            cluster.stop("a");
            other.startReady("a").stop("a");
            Files.move(log, root.resolve("disk"));

            Files.createDirectories(log.resolve("lost+found"));
            assertLogIsMissed(cluster);
            assertThat(Directories.namesIn(log)).isEmpty();

            Files.move(log, root.resolve("mount-point"));
            Files.move(other.directory("a").resolve("log"), log);
            assertLogIsMissed(cluster);

            Files.move(log, root.resolve("other-disk"));
            Files.move(root.resolve("disk"), log);
            assertThat(cluster.startReady("a").count(1)).isEqualTo(1);
        }
    }

    @Test
    void offlineCommandsRefuseTheDirectoryOfAnotherUser(@TempDir Path root) throws IOException {
        assumeTrue(Files.getOwner(root).getName().equals("root"), "only root can give a file away");
        UserPrincipal other =
                root.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("10001");
        ServerSettings settings =
                new TestCluster(root, "orders", "a").settings("a").build();
        Files.setOwner(Files.createDirectory(settings.directory()), other);

        assertOwnerIsNamed(() -> StoppedServer.bootstrap(settings));
        assertOwnerIsNamed(() -> StoppedServer.restore(settings, root.resolve("backup"), line -> {}));
        assertThat(settings.directory()).isEmptyDirectory();

        Files.setOwner(settings.directory(), Files.getOwner(root));
        StoppedServer.bootstrap(settings);
        Files.setOwner(settings.directory().resolve(ServerRecord.NAME), other);
        assertOwnerIsNamed(() -> StoppedServer.inspect(settings));
        assertThat(Directories.namesIn(settings.directory())).containsExactly(ServerRecord.NAME);
    }

    private static void assertLogIsMissed(TestCluster cluster) {
        for (ThrowingCallable use :
                List.<ThrowingCallable>of(() -> cluster.start("a"), () -> cluster.inspect(List.of("a")))) {
            assertThatThrownBy(use)
                    .isInstanceOf(FlotillaException.BadDirectory.class)
                    .hasMessageContaining("mount the log's disk");
        }
    }

    private static void assertOwnerIsNamed(ThrowingCallable command) {
        assertThatThrownBy(command)
                .isInstanceOf(FlotillaException.BadDirectory.class)
                .hasMessageContaining("run it as that user");
    }
}
