package io.flotilla.example.ondisk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.ondisk.thrift.Command;
import io.flotilla.example.ondisk.thrift.RaftAttribute;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.managed.ManagedStateMachine;
import io.flotilla.statemachine.testkit.CommandList;
import io.flotilla.statemachine.testkit.StateMachineContract;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The attribute machine keeps the contract of on-disk machines, and refuses a command that makes no sense without an
 * end to its part in the group.
 */
@Tag("slow")
class AttributeMachineTest extends StateMachineContract {
    private static final int KEYS = 13;

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit before each test
    Path directory;

    @Override
    protected StateMachineFactory factory(Path directory) {
        return StateMachineFactory.onDisk((group, replica) -> new AttributeMachine(directory));
    }

    @Override
    protected byte[] command(int number) {
        RaftAttribute attribute = new RaftAttribute(number % KEYS, "n", List.of(number), Map.of(), 0);
        return number % 5 == 4
                ? command("delete", OnDiskRaft.keyOf(attribute), new byte[0])
                : command("upsert", OnDiskRaft.keyOf(attribute), ThriftBytes.encode(attribute));
    }

    @Override
    protected Object query(int number) {
        return number % KEYS + "_n";
    }

    @Test
    void invalidCommandsAreRefusedWithAReasonAndOthersAreApplied() throws Exception {
        byte[] value = ThriftBytes.encode(new RaftAttribute(1, "n", List.of(), Map.of(), 0));
        byte[] good = command("upsert", "1_n", value);
        try (ManagedStateMachine machine = factory(directory).make(1, 1)) {
            machine.open(() -> false);
            List<Result> results = update(
                    machine,
                    "not Thrift".getBytes(UTF_8),
                    command("increment", "1_n", value),
                    command("upsert", "", value),
                    command("upsert", "k".repeat(512), value),
                    command("upsert", "1_n", "no attribute".getBytes(UTF_8)),
                    new byte[0],
                    good);

            assertThat(results.subList(0, 6))
                    .extracting(AttributeMachineTest::words)
                    .satisfiesExactly(
                            words -> assertThat(words).contains("10 bytes are not a valid Thrift Command"),
                            words -> assertThat(words).contains("\"increment\" is unknown"),
                            words -> assertThat(words).contains("1 to 511 bytes, not 0"),
                            words -> assertThat(words).contains("1 to 511 bytes, not 512"),
                            words -> assertThat(words).contains("12 bytes are not a valid Thrift RaftAttribute"),
                            words -> assertThat(words).contains("0 bytes are not a valid Thrift Command"));
            assertThat(results.get(6)).isEqualTo(Result.of(good.length));
            assertThat(machine.lookup("1_n")).isEqualTo(value);
        }
    }

    private static byte[] command(String name, String key, byte[] value) {
        return ThriftBytes.encode(new Command(name, 0, key, ByteBuffer.wrap(value)));
    }

    private static String words(Result result) {
        byte[] data = result.data();
        return data == null ? "" : new String(data, UTF_8);
    }

    private static List<Result> update(ManagedStateMachine machine, byte[]... commands) throws Exception {
        CommandList batch = new CommandList(1, new ArrayList<>(List.of(commands)));
        machine.update(batch);
        return batch.results();
    }
}
