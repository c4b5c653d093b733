package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ServiceStateTest {
    @Test
    void removalThatWasJudgedWithoutAnotherIsIgnored() {
        ServiceState first = ServiceState.EMPTY.merge(ServiceState.removing(List.of("b")));

        assertThat(first.merge(ServiceState.removing(List.of("a"))).removed()).containsExactly("b");
        assertThat(first.merge(ServiceState.requiring(2)).removed()).containsExactly("b");
        assertThat(first.merge(ServiceState.removing(List.of("b", "a"))).removed())
                .containsExactly("a", "b");
    }
}
