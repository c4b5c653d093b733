package io.flotilla.progress;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the {@link Scenarios} and prints their figures. Each asserts that no write is lost or applied twice. */
class ProgressTest {
    private static final Consumer<Figures> SAFETY_ONLY = figures -> {};
    private static final Consumer<Figures> AT_LINK_SPEED = figures -> {
        figures.assertWithin(1.3, 1.1, 0);
        assertThat(figures.failedWrites()).isZero();
    };

    static Stream<Arguments> scenarios() {
        return Stream.of(
                row("rolling restart", Scenarios::rollingRestart, SAFETY_ONLY),
                row("returning host", Scenarios::returningHost, AT_LINK_SPEED),
                row("new member of a large group", Scenarios::newMemberOfLargeGroup, SAFETY_ONLY),
                row("burst on a thin link", Scenarios::burstOnThinLink, AT_LINK_SPEED),
                row("frozen leader", Scenarios::frozenLeader, figures -> figures.assertWithin(1.3, 1.1, 1)));
    }

    private static Arguments row(String name, Supplier<Figures> scenario, Consumer<Figures> bounds) {
        return Arguments.of(name, scenario, bounds);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("scenarios")
    void staysSafeAndWithinItsBounds(String name, Supplier<Figures> scenario, Consumer<Figures> bounds) {
        Figures figures = scenario.get();
        System.out.println(name + ": " + figures);
        bounds.accept(figures);
    }
}
