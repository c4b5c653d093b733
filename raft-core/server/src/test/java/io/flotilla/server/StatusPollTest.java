package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.placement.ClusterView;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class StatusPollTest {
    @Test
    void serverThatThePollHasMissedIsAProblem() {
        ClusterView.Host down = ClusterView.Host.down(Duration.ZERO);
        var view = new ClusterView(new TreeMap<>(Map.of("a", ClusterView.Host.UP, "b", down, "c", down)), List.of());

        assertThat(StatusPoll.unobserved(
                        view, List.of(server("a", true), server("b", true), server("c", false), server("d", true))))
                .satisfiesExactly(
                        late -> assertThat(late).startsWith("server b "),
                        added -> assertThat(added).startsWith("server d "));
    }

    private static ClusterStatus.Server server(String id, boolean up) {
        return new ClusterStatus.Server(id, "", "", up, false, 0, 0, 0, "", ClusterStatus.Report.NONE);
    }
}
