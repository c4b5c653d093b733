package io.flotilla;

import static io.flotilla.Blocking.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.request.EngineThreads;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class BlockingTest {
    @Test
    void failureKeepsItsTypeAndFieldsAndGetsTheCallersStack() {
        var shared = new FlotillaException.Rejected("sold-out", "no seat is left");
        var call = CompletableFuture.failedFuture(shared).thenApply(value -> value);

        assertThatThrownBy(() -> await(call)).isInstanceOfSatisfying(FlotillaException.Rejected.class, thrown -> {
            assertThat(thrown.code()).isEqualTo("sold-out");
            assertThat(thrown.outcome()).isEqualTo(Outcome.NOT_APPLIED);
            assertThat(thrown).hasMessage("no seat is left").hasStackTraceContaining("BlockingTest");
        });
        assertThat(shared.getStackTrace()).isEmpty();
    }

    @Test
    void interruptCancelsTheCall() {
        var call = new CompletableFuture<String>();

        Thread.currentThread().interrupt();

        assertThatThrownBy(() -> await(call)).isInstanceOf(InterruptedException.class);
        assertThat(call).isCancelled();
    }

    @Test
    void engineThreadGetsOnlyAResultThatIsThere() throws InterruptedException {
        EngineThreads.markCurrentThread();
        try {
            assertThat(await(CompletableFuture.completedFuture("done"))).isEqualTo("done");
            assertThatThrownBy(() -> await(new CompletableFuture<>()))
                    .isInstanceOf(FlotillaException.WouldDeadlock.class);
        } finally {
            EngineThreads.unmarkCurrentThread();
        }
    }
}
