package io.flotilla.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.util.Environment;

class NativeLibraryTest {
    /** Opens a database, and ends as a killed process does: without shutdown hooks. */
    static final class Child {
        private Child() {}

        public static void main(String[] args) throws IOException {
            Path root = Path.of(args[0]);
            new Replica(new RocksDbStores(root, Replicas.MEMORY_BYTES), root).close();
            Runtime.getRuntime().halt(0);
        }
    }

    @Test
    void olderRocksDbIsRefusedWithTheRemedy() {
        assertThatThrownBy(() -> NativeLibrary.requireVersion(10, 9))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContainingAll("has RocksDB 10.9", "11.8 or later", "org.rocksdb:rocksdbjni");
    }

    @Test
    void killedProcessesShareOneCopyAndReplaceADamagedOne(@TempDir Path temporary, @TempDir Path states)
            throws Exception {
        runChild(temporary, states);
        Path copy = onlyCopyIn(temporary);
        byte[] library = Files.readAllBytes(copy);
        FileTime old = FileTime.fromMillis(0);
        Files.setLastModifiedTime(copy, old);

        runChild(temporary, states);
        assertThat(Files.getLastModifiedTime(onlyCopyIn(temporary))).isEqualTo(old);

        Files.write(copy, new byte[library.length]);
        runChild(temporary, states);
        assertThat(Arrays.equals(Files.readAllBytes(onlyCopyIn(temporary)), library))
                .isTrue();
    }

    @Test
    void directoryThatOthersCanWriteIsNotUsed(@TempDir Path temporary, @TempDir Path states) throws Exception {
        runChild(temporary, states);
        Path copy = onlyCopyIn(temporary);
        Files.setPosixFilePermissions(copy.getParent(), PosixFilePermissions.fromString("rwxrwxrwx"));

        assertThat(runChild(temporary, states)).contains("librocksdb").doesNotContain(copy.toString());
        assertThat(onlyCopyIn(temporary)).isEqualTo(copy);
    }

    @Test
    void libraryOnTheLibraryPathComesFirst(@TempDir Path temporary, @TempDir Path states) throws Exception {
        runChild(temporary, states);
        Path own = Files.move(onlyCopyIn(temporary), states.resolve(Environment.getJniLibraryFileName("rocksdb")));

        assertThat(runChild(temporary, states)).contains("Loaded library " + own);
    }

    private static Path onlyCopyIn(Path directory) throws IOException {
        try (Stream<Path> paths = Files.walk(directory)) {
            List<Path> all = paths.toList();
            assertThat(all).as("the directory, one within it, and the library").hasSize(3);
            return all.getLast();
        }
    }

    /** Returns the child's output, which names the libraries that it has loaded. */
    private static String runChild(Path temporary, Path states) throws Exception {
        Path state = Files.createTempDirectory(states, "state");
        Process child = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Xlog:library",
                        "-Djava.library.path=" + states,
                        "-Djava.io.tmpdir=" + temporary,
                        "-cp",
                        System.getProperty("java.class.path"),
                        Child.class.getName(),
                        state.toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(child.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(child.waitFor()).as(output).isZero();
        return output;
    }
}
