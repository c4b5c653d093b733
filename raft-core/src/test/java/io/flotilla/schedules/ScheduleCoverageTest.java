package io.flotilla.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Fails when the protocol gets a new kind of input that no schedule gives it. */
class ScheduleCoverageTest {
    private static final Map<Class<?>, String> NOT_GENERATED = Map.of(
            Message.LagReport.class, "The engine handles it. It only delays a transfer or a change; see Serving.");

    @Test
    void schedulesGiveTheProtocolEveryKindOfInput() {
        Set<Class<?>> inputs = new HashSet<>();
        Set<Action.Kind> actions = EnumSet.noneOf(Action.Kind.class);
        Checks recorder = new Checks() {
            @Override
            public void onInput(ProtocolNode node, Object input) {
                inputs.add(input.getClass());
            }
        };
        Random random = new Random(Long.getLong("property.seed", 1));
        Guarantee[] guarantees = Guarantee.values();
        for (int i = 0; i < 300; i++) {
            Schedule schedule = new ScheduleGenerator(random, guarantees[i % guarantees.length]).generate();
            assertThat(Schedule.parse(schedule.script())).isEqualTo(schedule);
            schedule.actions().forEach(new ScheduleRun(schedule, Set.of(), recorder)::perform);
            schedule.actions().forEach(action -> actions.add(action.kind()));
        }

        assertThat(actions).containsExactly(Action.Kind.values());
        assertThat(Stream.of(Message.class, LocalInput.class)
                        .flatMap(ScheduleCoverageTest::recordsOf)
                        .filter(type -> !inputs.contains(type)))
                .as("the inputs that no action generates; add an action, or list the input with a reason")
                .containsExactlyInAnyOrderElementsOf(NOT_GENERATED.keySet());
    }

    private static Stream<Class<?>> recordsOf(Class<?> type) {
        return type.isSealed()
                ? Arrays.stream(type.getPermittedSubclasses()).flatMap(ScheduleCoverageTest::recordsOf)
                : Stream.of(type);
    }
}
