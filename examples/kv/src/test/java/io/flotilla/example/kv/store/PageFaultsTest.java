package io.flotilla.example.kv.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Faults count as frequent until two looks have shown that they are not. */
class PageFaultsTest {
    @TempDir
    Path directory;

    private PageFaults faults = new PageFaults(Path.of("nothing"));

    @BeforeEach
    void begin() {
        faults = new PageFaults(directory.resolve("stat"));
    }

    @Test
    void fewFaultsBetweenTwoSamplesAreNotFrequent() throws IOException {
        assertThat(faults.areFrequent()).isTrue();
        look(1000);
        assertThat(faults.areFrequent()).isTrue();
        look(1003);
        assertThat(faults.areFrequent()).isFalse();
    }

    @Test
    void manyFaultsAreFrequentUntilTheyEnd() throws IOException {
        look(1000);
        look(1000);
        look(1100);
        assertThat(faults.areFrequent()).isTrue();
        look(1100);
        assertThat(faults.areFrequent()).isFalse();
    }

    @Test
    void faultsCountAsFrequentWithoutTheStatFile() throws IOException {
        look(1);
        look(1);
        Files.delete(directory.resolve("stat"));
        faults.sample();
        assertThat(faults.areFrequent()).isTrue();
    }

    private void look(long majorFaults) throws IOException {
        Files.writeString(
                directory.resolve("stat"), "7 (a (b) c) S 1 7 7 0 -1 4194560 900 800 " + majorFaults + " 0 5 6 0 0\n");
        faults.sample();
    }
}
