package io.flotilla.sim.example;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.sim.Scenario;
import io.flotilla.sim.SeededNumbers;
import io.flotilla.sim.Seeds;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Setup;
import io.flotilla.sim.World;
import io.flotilla.sim.work.MachineMaker;
import io.flotilla.sim.work.Operation;
import io.flotilla.sim.work.Workload;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.DirectoryStateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An example to copy: a state machine in a directory, under random faults. */
@Tag("slow")
class DirectorySimulationTest {
    @Test
    void correctCounterPasses(@TempDir Path root) throws Exception {
        MachineMaker counters = (group, replica, disk, stateHash) ->
                StateMachineFactory.inDirectory(disk.directoryIn(root), (g, r) -> new Counter());
        Seeds seeds =
                new Seeds("mvn -B verify -Dtest=DirectorySimulationTest", Setup.of(counters, Clients::new), seed -> {
                    Scenario scenario = Scenario.ofSeed(seed, 5_000);
                    return scenario.withShape(scenario.shape().with(Setting.GROUPS, 1));
                });
        assertThat(seeds.run(1, 12, 2).operations()).isPositive();
    }

    /** It does not sync, because the simulator never loses a write to a directory. */
    private static final class Counter implements DirectoryStateMachine {
        private static final String FILE = "count";

        private Path file = Path.of(FILE);
        private long count;

        @Override
        public long open(Path directory, StopSignal stop) throws IOException {
            file = directory.resolve(FILE);
            if (!Files.exists(file)) {
                store(0);
            }
            ByteBuffer stored = ByteBuffer.wrap(Files.readAllBytes(file));
            count = stored.getLong();
            return stored.getLong();
        }

        @Override
        public void update(CommandBatch batch) throws IOException {
            long index = 0;
            while (batch.next()) {
                index = batch.command().index();
                batch.result(++count);
            }
            store(index);
        }

        private void store(long index) throws IOException {
            Files.write(
                    file,
                    ByteBuffer.allocate(2 * Long.BYTES)
                            .putLong(count)
                            .putLong(index)
                            .array());
        }

        @Override
        public Object lookup(Object query) {
            return count;
        }

        @Override
        public void sync() {}

        @Override
        public void checkpoint(Path target) throws IOException {
            Files.copy(file, Files.createDirectory(target).resolve(FILE));
        }
    }

    private static final class Clients implements Workload {
        private long commands;

        @Override
        public Operation next(World world, SeededNumbers numbers) {
            return numbers.chance(20) ? look(world, 1) : probe(world, 1);
        }

        @Override
        public Operation probe(World world, long group) {
            byte[] command = ByteBuffer.allocate(Long.BYTES).putLong(++commands).array();
            return Operation.propose(group, command, "add " + commands);
        }

        @Override
        public Operation look(World world, long group) {
            return Operation.read(group, "count", "count");
        }
    }
}
