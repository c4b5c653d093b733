package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ServiceStateTest {
    @Test
    void removalThatWasJudgedWithoutAnotherIsIgnored() {
        ServiceState first = ServiceState.EMPTY.merge(ServiceState.EMPTY.replacingRemoved(List.of("b")));

        assertThat(first.merge(ServiceState.EMPTY.replacingRemoved(List.of("a")))
                        .removed())
                .containsExactly("b");
        assertThat(first.merge(ServiceState.requiring(2)).removed()).containsExactly("b");
        assertThat(first.merge(ServiceState.EMPTY.replacingRemoved(List.of("b", "a")))
                        .removed())
                .containsExactly("a", "b");
    }

    @Test
    void lateRemovalDoesNotUndoAReadmission() {
        ServiceState first = ServiceState.EMPTY.merge(ServiceState.EMPTY.withCluster(ServerIdentity.newId()));
        ServiceState removal = first.replacingRemoved(List.of("c"));
        ServiceState removed = first.merge(removal);
        ServiceState readmitted = removed.merge(removed.replacingRemoved(List.of()));
        assertThat(removed.removed()).containsExactly("c");
        assertThat(readmitted.removed()).isEmpty();
        assertThat(readmitted
                        .merge(removal)
                        .merge(removed.replacingRemoved(List.of("c", "d")))
                        .merge(ServiceState.EMPTY.withCluster(ServerIdentity.newId())))
                .isEqualTo(readmitted);
    }
}
