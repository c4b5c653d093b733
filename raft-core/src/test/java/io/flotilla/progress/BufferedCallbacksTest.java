package io.flotilla.progress;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Routing;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** More futures complete at once than the queue of the callback threads holds. */
@Tag("slow")
class BufferedCallbacksTest {
    @ParameterizedTest(name = "quorum: {0}")
    @ValueSource(booleans = {true, false})
    void burstOnAClientHostCompletesByItsDeadline(boolean quorum) {
        try (CostlyHosts hosts = new CostlyHosts()) {
            hosts.create(1, "h1", "h2");
            hosts.await(hosts.writes.send(hosts.host(4), 1, 1));
            hosts.stage.runFor(20_000);
            if (!quorum) {
                hosts.stage.crash("h2");
                hosts.stage.runFor(5_000);
            }
            var calls = IntStream.range(0, 30_000)
                    .mapToObj(
                            i -> hosts.host(4).propose(1, CostlyHosts.COMMAND, Duration.ofMillis(300), Routing.FORWARD))
                    .toList();
            hosts.stage.runFor(500);

            assertThat(calls.stream().filter(call -> !call.isDone()).count())
                    .as("open calls")
                    .isZero();
        }
    }
}
