package io.flotilla.example.kv.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ConsistencyReport;
import io.flotilla.FlotillaException;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A check whose node is cut off while it runs. */
@Tag("slow")
class QuorumWatchTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final ConsistencyReport PARTIAL =
            new ConsistencyReport(0, 9, new TreeMap<>(Map.of("n1", "01")), new TreeMap<>(Map.of("n2", "silent")));

    private volatile boolean cutOff;
    private final CompletableFuture<ConsistencyReport> check = new CompletableFuture<>();
    private final CompletableFuture<ConsistencyReport> result = QuorumWatch.run(
            () -> cutOff
                    ? CompletableFuture.failedFuture(new FlotillaException.NoLeader(0))
                    : CompletableFuture.completedFuture(""),
            () -> check);

    @Test
    void checkFailsWithoutWaitingForItsTimeout() {
        cutOff = true;

        assertThat(result).failsWithin(TIMEOUT).withThrowableThat().withMessageContaining("no known leader");
    }

    @Test
    void isolatedNodeDoesNotBlameTheOthers() {
        cutOff = true;
        check.complete(PARTIAL);

        assertThat(result).failsWithin(TIMEOUT).withThrowableThat().withMessageContaining("no known leader");
    }

    @Test
    void nodeWithAQuorumReportsTheSilentReplica() {
        check.complete(PARTIAL);

        assertThat(result).succeedsWithin(TIMEOUT).isEqualTo(PARTIAL);
    }
}
