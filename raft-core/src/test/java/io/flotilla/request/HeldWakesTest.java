package io.flotilla.request;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HeldWakesTest {
    private final List<String> woken = new ArrayList<>();
    private final Runnable first = () -> woken.add("first");
    private final Runnable second = () -> woken.add("second");

    @Test
    void batchWakesEachSenderOnceAtItsEnd() {
        HeldWakes.hold();
        try {
            List.of(first, first, first, second).forEach(HeldWakes::run);
            assertThat(woken).isEmpty();
        } finally {
            HeldWakes.release();
        }
        assertThat(woken).containsExactly("first", "second");

        HeldWakes.release();
        HeldWakes.run(first);
        assertThat(woken).containsExactly("first", "second", "first");
    }
}
