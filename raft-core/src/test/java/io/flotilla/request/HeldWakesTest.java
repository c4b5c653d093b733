package io.flotilla.request;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HeldWakesTest {
    @Test
    void batchWakesEachSenderOnceAtItsEnd() {
        List<String> woken = new ArrayList<>();
        Runnable first = () -> woken.add("first");
        Runnable second = () -> woken.add("second");
        HeldWakes.hold();
        try {
            List.of(first, first, first, second).forEach(wake -> HeldWakes.run(wake, () -> {}));
            assertThat(woken).isEmpty();
        } finally {
            HeldWakes.release();
        }
        assertThat(woken).containsExactly("first", "second");

        HeldWakes.release();
        HeldWakes.run(first, () -> {});
        assertThat(woken).containsExactly("first", "second", "first");
    }
}
