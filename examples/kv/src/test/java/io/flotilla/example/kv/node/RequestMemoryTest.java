package io.flotilla.example.kv.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class RequestMemoryTest {
    private static final int LIMIT_BYTES = 1 << 20;

    private final RequestMemory memory = new RequestMemory(16L * LIMIT_BYTES);

    @Test
    void largeRequestOverTheLimitIsNotStarted() {
        CompletableFuture<String> first = new CompletableFuture<>();
        assertThat(memory.run(LIMIT_BYTES, () -> first)).isNotDone();

        assertThat(memory.run(10_000, () -> {
                    throw new AssertionError("started");
                }))
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withCauseInstanceOf(FlotillaException.Busy.class);
        assertThat(run(100)).isCompletedWithValue("done");

        first.complete("done");
        assertThat(run(10_000)).isCompletedWithValue("done");
    }

    @Test
    void requestThatThrowsReturnsItsMemory() {
        assertThat(memory.run(LIMIT_BYTES, () -> {
                    throw new FlotillaException.InvalidRequest("invalid");
                }))
                .isCompletedExceptionally();

        assertThat(run(LIMIT_BYTES)).isCompletedWithValue("done");
    }

    private CompletableFuture<String> run(int bytes) {
        return memory.run(bytes, () -> CompletableFuture.completedFuture("done"));
    }
}
