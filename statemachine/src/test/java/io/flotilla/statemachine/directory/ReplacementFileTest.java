package io.flotilla.statemachine.directory;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplacementFileTest {
    /** Starts a file, prints its temporary path, and waits until its input ends. */
    static final class OtherProcess {
        private OtherProcess() {}

        public static void main(String[] arguments) throws IOException {
            try (ReplacementFile file = ReplacementFile.of(Path.of(arguments[0]))) {
                System.out.println(file.path());
                System.in.readAllBytes();
            }
        }
    }

    @Test
    void eachOverlappingWriterCommitsItsOwnBytes(@TempDir Path directory) throws IOException {
        Path target = directory.resolve("n".repeat(255));
        try (ReplacementFile first = start(target, "the first");
                ReplacementFile second = start(target, "second")) {
            start(target, "given up").close();
            first.commit();
            assertThat(target).hasContent("the first");
            second.commit();
        }
        assertThat(target).hasContent("second");
        assertThat(directory.toFile().list()).hasSize(1);
    }

    @Test
    void fileOfAnotherProcessIsDeletedOnlyOnceThatIsKilled(@TempDir Path directory) throws Exception {
        Path usersFile = Files.writeString(directory.resolve("tuesday.part"), "not ours");
        Process other = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        OtherProcess.class.getName(),
                        directory.resolve("monday").toString())
                .start();
        try {
            Path unfinished = Path.of(other.inputReader(UTF_8).readLine());
            start(directory.resolve("tuesday"), "").close();
            assertThat(unfinished).exists();

            other.toHandle().destroyForcibly();
            other.waitFor();
            assertThat(unfinished).exists();
            start(directory.resolve("tuesday"), "").close();
            assertThat(unfinished).doesNotExist();
            assertThat(usersFile).exists();
        } finally {
            other.destroyForcibly();
        }
    }

    private static ReplacementFile start(Path target, String text) throws IOException {
        ReplacementFile file = ReplacementFile.of(target);
        file.channel().write(ByteBuffer.wrap(text.getBytes(UTF_8)));
        return file;
    }
}
