package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.server.AdminCaller.Deadline;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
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

    @Test
    void questionWaitsForAServerThatStarts() {
        AtomicInteger calls = new AtomicInteger();
        Supplier<CompletableFuture<String>> call = () -> calls.incrementAndGet() % 2 == 0
                ? CompletableFuture.completedFuture("answer")
                : CompletableFuture.failedFuture(new FlotillaException.Unsupported("no such service"));
        Deadline deadline = Deadline.after(Duration.ofMinutes(1));

        assertThat(AdminCaller.retry(deadline, call)).isEqualTo("answer");
        assertThat(AdminCaller.watch(deadline, call)).isEqualTo("answer");
        assertThrows(FlotillaException.Unsupported.class, () -> AdminCaller.change(deadline, call));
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
