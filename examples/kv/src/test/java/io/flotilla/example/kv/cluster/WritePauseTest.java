package io.flotilla.example.kv.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class WritePauseTest {
    private final List<Runnable> timers = new ArrayList<>();
    private final List<String> started = new ArrayList<>();
    private final WritePause pause = new WritePause(timers::add);

    @Test
    void pauseWaitsForWritesInFlightAndHoldsLaterOnesInOrder() {
        CompletableFuture<String> early = write("early");
        CompletableFuture<?> drained = pause.begin(1);
        var unusedFirst = write("first");
        var unusedSecond = write("second");
        assertThat(drained).isNotDone();

        early.completeExceptionally(new IllegalStateException());
        assertThat(drained).isCompleted();
        assertThat(started).containsExactly("early");

        pause.end(1);
        assertThat(started).containsExactly("early", "first", "second");
        assertThat(pause.begin(2)).as("the released writes are in flight").isNotDone();
    }

    @Test
    void pauseEndsByItselfAndASecondBackupDoesNotExtendIt() {
        assertThat(pause.begin(1)).isCompleted();
        assertThat(pause.begin(2)).isCompleted();
        var unused = write("held");
        pause.end(1);
        assertThat(started).isEmpty();

        assertThat(timers).hasSize(1);
        timers.get(0).run();

        assertThat(started).containsExactly("held");
    }

    @Test
    void lateEndOfAnEarlierPauseHasNoEffect() {
        assertThat(pause.begin(1)).isCompleted();
        pause.end(1);
        assertThat(pause.begin(2)).isCompleted();
        var unused = write("held");

        timers.get(0).run();
        pause.end(1);

        assertThat(started).isEmpty();
    }

    @Test
    void pauseLastsHalfOfTheTimeoutAndAtMostTwoSeconds() {
        assertThat(WritePause.limit(Duration.ofSeconds(1))).hasMillis(500);
        assertThat(WritePause.limit(Duration.ofSeconds(30))).hasSeconds(2);
    }

    /** Returns the future that ends the write. */
    private CompletableFuture<String> write(String name) {
        CompletableFuture<String> result = new CompletableFuture<>();
        var unused = pause.run(() -> {
            started.add(name);
            return result;
        });
        return result;
    }
}
