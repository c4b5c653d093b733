package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.io.IOException;

class ServerFilesFuzzTest {
    @FuzzTest
    void settings(byte[] bytes) throws IOException {
        ServerFiles.settings(bytes)
                .ifPresent(read -> assertThat(read.replicas()).isBetween(1, 31));
    }

    @FuzzTest
    void manifest(byte[] bytes) throws IOException {
        ServerFiles.manifest(bytes).ifPresent(read -> assertThat(read.groups()).isEmpty());
    }
}
