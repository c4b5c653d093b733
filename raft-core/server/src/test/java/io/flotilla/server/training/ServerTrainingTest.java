package io.flotilla.server.training;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class ServerTrainingTest {
    @Test
    void runsThreeServersInItsDirectory(@TempDir Path directory) throws IOException {
        ServerTraining.main(new String[] {directory.toString()});

        assertThat(directory.toFile().list()).containsExactlyInAnyOrder("s0", "s1", "s2");
    }
}
