package io.flotilla.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

/** A caller's future is completed only once. */
class CallerFutureTest {
    private final CallerFuture<String> future = new CallerFuture<>();

    @Test
    void aSecondResultIsAnError() {
        future.answer("first");

        assertThatIllegalStateException().isThrownBy(() -> future.answer("second"));
        assertThat(future).isCompletedWithValue("first");
    }

    @Test
    void resultAfterTheDeadlineIsIgnored() {
        future.completeExceptionally(new TimeoutException("late"));

        future.answer("first");

        assertThat(future).isCompletedExceptionally();
    }

    @Test
    void callerMayCompleteTheFuture() {
        future.complete("the caller's own");

        future.answer("first");

        assertThat(future).isCompletedWithValue("the caller's own");
    }
}
