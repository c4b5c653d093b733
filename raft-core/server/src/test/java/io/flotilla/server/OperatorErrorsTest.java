package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.server.ServerSettings.BootstrapMode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * With {@code bootstrap = manual}, an operator's mistakes lose no acknowledged write unless a forced plan has said so.
 * The seed fixes the operator's choices, but not the timing. {@code -Doperator.seeds=N} runs N seeds from {@code
 * -Dproperty.seed} on.
 */
@Tag("long")
class OperatorErrorsTest {
    static LongStream seeds() {
        long first = Long.getLong("property.seed", 1);
        return LongStream.range(first, first + Long.getLong("operator.seeds", 1));
    }

    @ParameterizedTest(name = "-Dproperty.seed={0}")
    @MethodSource("seeds")
    void noAcknowledgedWriteIsLost(long seed, @TempDir Path root) {
        Random random = new Random(new SplittableRandom(seed).nextLong());
        try (ErringOperator operator = new ErringOperator(root, random)) {
            operator.bootstrap();
            List<Map.Entry<String, Runnable>> mistakes =
                    new ArrayList<>(operator.mistakes().entrySet());
            Collections.shuffle(mistakes, random);
            for (Map.Entry<String, Runnable> mistake : mistakes) {
                System.out.println("-Dproperty.seed=" + seed + ": " + mistake.getKey());
                mistake.getValue().run();
                operator.settle();
            }
        }
    }

    @Test
    void automaticBootstrapBreaksTheInvariant(@TempDir Path root) {
        try (ErringOperator operator = new ErringOperator(root, new Random(1))) {
            operator.bootstrap();
            assertThatThrownBy(() -> operator.startUnmounted(BootstrapMode.AUTO))
                    .hasMessageContaining("has counted 1 after");
        }
    }
}
