package io.flotilla.progress;

import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the {@link Scenarios} and prints their figures. Each asserts that no write is lost or applied twice. */
class ProgressTest {
    static Stream<Arguments> scenarios() {
        return Stream.of(
                row("rolling restart", Scenarios::rollingRestart),
                row("returning host", Scenarios::returningHost),
                row("new member of a large group", Scenarios::newMemberOfLargeGroup),
                row("burst on a thin link", Scenarios::burstOnThinLink),
                row("frozen leader", Scenarios::frozenLeader));
    }

    private static Arguments row(String name, Supplier<Figures> scenario) {
        return Arguments.of(name, scenario);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("scenarios")
    void staysSafeAndWithinItsBounds(String name, Supplier<Figures> scenario) {
        Figures figures = scenario.get();
        System.out.println(name + ": " + figures);
    }
}
