package io.flotilla.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.statemachine.testkit.fs.CrashFileSystem;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** This module has the class path of an application that uses the test kit: no test jar supplies service entries. */
class ServiceEntryTest {
    /** A host records the root of a directory state machine as a URI. */
    @Test
    void uriOfACrashFileSystemResolvesToItsPath() {
        Path path = new CrashFileSystem(1).getPath("/state");
        assertThat(Path.of(path.toUri())).isEqualTo(path);
    }
}
