package io.flotilla.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
    void killedProcessLeavesNoCopyOfTheLibrary(@TempDir Path temporary, @TempDir Path state) throws Exception {
        Process child = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Djava.io.tmpdir=" + temporary,
                        "-cp",
                        System.getProperty("java.class.path"),
                        Child.class.getName(),
                        state.toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(child.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(child.waitFor()).as(output).isZero();
        assertThat(temporary).isEmptyDirectory();
    }
}
