package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.server.AdminCaller.Deadline;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** A failure has the outcome of the whole operation, not that of its last attempt. */
class AdminCallerTest {
    @Test
    void questionChangesNothing() {
        assertThat(outcomeOf(AdminCaller::retry, Outcome.UNKNOWN, Outcome.UNKNOWN))
                .isEqualTo(Outcome.NOT_APPLIED);
    }

    @Test
    void changeIsUnknownIfAnyAttemptWas() {
        assertThat(outcomeOf(AdminCaller::change, Outcome.UNKNOWN, Outcome.NOT_APPLIED))
                .isEqualTo(Outcome.UNKNOWN);
        assertThat(outcomeOf(AdminCaller::change, Outcome.NOT_APPLIED, Outcome.NOT_APPLIED))
                .isEqualTo(Outcome.NOT_APPLIED);
    }

    @Test
    void changeThatHasBegunGoesOnWithoutAnAnswer() {
        assertThat(outcomeOf(AdminCaller::watch, Outcome.NOT_APPLIED, Outcome.NOT_APPLIED))
                .isEqualTo(Outcome.UNKNOWN);
    }

    private static Outcome outcomeOf(
            BiConsumer<Deadline, Supplier<CompletableFuture<String>>> repeat, Outcome first, Outcome later) {
        AtomicReference<Outcome> next = new AtomicReference<>(first);
        Supplier<CompletableFuture<String>> call = () ->
                CompletableFuture.failedFuture(new FlotillaException.Unavailable(next.getAndSet(later), "down", null));
        return assertThrows(FlotillaException.class, () -> repeat.accept(Deadline.after(Duration.ofMillis(200)), call))
                .outcome();
    }
}
