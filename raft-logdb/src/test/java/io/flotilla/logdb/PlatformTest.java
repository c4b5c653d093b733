package io.flotilla.logdb;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.spi.LogDbException;
import org.junit.jupiter.api.Test;

class PlatformTest {
    @Test
    void windowsIsRefusedWithARemedy() {
        assertThatThrownBy(() -> LmdbLogDb.checkPlatform("Windows 11", true))
                .isInstanceOf(LogDbException.class)
                .hasMessageContainingAll("Windows 11", "WSL2");
    }

    @Test
    void macOsOpensOnlyOnADevelopmentMachine() throws LogDbException {
        assertThatThrownBy(() -> LmdbLogDb.checkPlatform("Mac OS X", false))
                .isInstanceOf(LogDbException.class)
                .hasMessageContainingAll("power cut", "-Dflotilla.development=true");
        LmdbLogDb.checkPlatform("Mac OS X", true);
        LmdbLogDb.checkPlatform("Linux", false);
    }
}
