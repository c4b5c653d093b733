package io.flotilla.example.ondisk.simple;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.managed.ManagedStateMachine;
import io.flotilla.statemachine.testkit.CommandList;
import io.flotilla.statemachine.testkit.CrashDisk;
import io.flotilla.statemachine.testkit.StateMachineContract;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The counters keep the contract of on-disk machines. */
class CounterMachineTest extends StateMachineContract {
    @Override
    protected StateMachineFactory factory(Path directory) {
        return StateMachineFactory.onDisk((group, replica) -> new CounterMachine(directory));
    }

    @Override
    protected CrashDisk crashDisk(Path scratch) throws Exception {
        return CrashDisk.powerFailure(scratch, 64);
    }

    @Override
    protected byte[] command(int number) {
        return new CounterMachine.Add("key " + number % 7, Integer.toString(number)).encode();
    }

    @Override
    protected Object query(int number) {
        return "key " + number % 7;
    }

    @Test
    void invalidCommandsAreRefusedWithAReasonAndOthersAreApplied(@TempDir Path directory) throws Exception {
        List<String> commands = List.of(
                "{\"key\":\"a\",\"val\":18446744073709551615}",
                "{\"key\":\"a\",\"val\":1}",
                "{\"key\":\"a\",\"val\":-1}",
                "{\"key\":\"a\",\"val\":1.5}",
                "{\"key\":\"a\"}",
                "{\"key\":\"\",\"val\":1}",
                "[".repeat(100_000),
                "\0",
                "");
        try (ManagedStateMachine machine = factory(directory).make(1, 1)) {
            machine.open(() -> false);
            CommandList batch = new CommandList(
                    1, commands.stream().map(text -> text.getBytes(UTF_8)).toList());
            machine.update(batch);

            assertThat(batch.results().get(0))
                    .isEqualTo(Result.of(commands.get(0).length()));
            assertThat(words(batch.results().stream().skip(1)))
                    .allMatch(words -> words.startsWith("invalid add command: "));
            assertThat(words(batch.results().stream().skip(1).limit(1)))
                    .containsExactly("invalid add command: the counter would exceed 64 bits");
            assertThat(machine.lookup("a")).isEqualTo("18446744073709551615");
        }
    }

    private static List<String> words(Stream<Result> results) {
        return results.map(result -> {
                    byte[] data = result.data();
                    return data == null ? "" : new String(data, UTF_8);
                })
                .toList();
    }
}
