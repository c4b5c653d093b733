package io.flotilla.fleet.machines;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.rsm.UserExceptions;
import java.nio.file.FileSystemException;
import org.junit.jupiter.api.Test;

/** Not in the package of its class, whose exceptions count as Flotilla's own. */
class UserExceptionsTest {
    @Test
    void applicationsPathsStayOutOfStatusButAFullDiskIsNamed() {
        assertThat(UserExceptions.describe(new FileSystemException("/tenants/acme", null, "acme is over its quota")))
                .contains("FileSystemException")
                .doesNotContain("acme");
        assertThat(UserExceptions.describe(new FileSystemException("/tenants/acme", null, "No space left on device")))
                .contains("No space left on device")
                .doesNotContain("acme");
    }
}
