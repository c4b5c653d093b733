package io.flotilla.spring;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import org.junit.jupiter.api.Test;

class SwitchesTest {
    @Test
    void springBoot3IsRefusedWithTheRemedy() {
        assertThatIllegalStateException()
                .isThrownBy(() -> Switches.OnStarter.requireSupported("3.5.16"))
                .withMessageContainingAll("3.5.16", "move to Spring Boot 4");
        assertThatCode(() -> Switches.OnStarter.requireSupported("4.0.0")).doesNotThrowAnyException();
    }
}
