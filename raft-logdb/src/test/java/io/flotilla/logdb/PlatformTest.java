package io.flotilla.logdb;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.spi.LogDbException;
import org.junit.jupiter.api.Test;

class PlatformTest {
    @Test
    void windowsIsRefusedWithARemedy() {
        assertThatThrownBy(() -> LmdbLogDb.checkPlatform("Windows 11"))
                .isInstanceOf(LogDbException.class)
                .hasMessageContainingAll("Windows 11", "WSL2");
    }
}
