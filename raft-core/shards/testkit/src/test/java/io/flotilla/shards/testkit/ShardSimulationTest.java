package io.flotilla.shards.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.shards.Partition;
import io.flotilla.shards.PartitionCommand;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.statemachine.Result;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
@Tag("virtual")
class ShardSimulationTest {
    private static final byte[] ROW = {1};

    @Test
    void seedRepeatsItsRun() {
        ShardSimulation simulation = simulate(() -> partition -> {
                    assertThat(partition.applicationVersion()).isEqualTo(3);
                    partition.setTimer("t", Duration.ofSeconds(1));
                })
                .applicationVersion(3);

        ShardSimulation.Summary summary = simulation.run(1);

        assertThat(summary).isEqualTo(simulation.run(1));
        assertThat(summary.events()).isPositive().isEqualTo(summary.timers());
        assertThat(summary.crashes()).isPositive();
        assertThat(summary.resizes()).isPositive();
    }

    @Test
    void stateInAFieldIsReported() {
        ShardSimulation simulation = simulate(() -> {
            byte[] count = {0};
            return partition -> partition.put(ROW, new byte[] {count[0]++});
        });

        assertThatThrownBy(() -> simulation.run(1))
                .hasMessageStartingWith("seed 1: replicas differ after the command of key \"")
                .hasMessageContaining("row 0x01 is 0x");
    }

    @Test
    void commandThatStopsItsGroupIsReported() {
        ShardSimulation simulation = simulate(() -> partition -> {
            throw new ArithmeticException("a bug");
        });

        assertThatThrownBy(() -> simulation.run(1))
                .hasMessageContaining("threw, which stops its group")
                .hasRootCauseInstanceOf(ArithmeticException.class);
    }

    @Test
    void sinkThatAlwaysFailsIsReported() {
        ShardSimulation simulation = simulate(() -> partition -> partition.emit(ROW))
                .sink(batch -> CompletableFuture.failedFuture(new ArithmeticException()));

        assertThatThrownBy(() -> simulation.run(1)).hasMessageContainingAll("undelivered", "ArithmeticException");
    }

    @Test
    void failedCheckFailsTheRun() {
        ShardSimulation simulation = simulate(() -> partition -> {})
                .check(shards -> CompletableFuture.failedFuture(new AssertionError("the sum is wrong")));

        assertThatThrownBy(() -> simulation.run(2)).hasMessage("seed 2: the sum is wrong");
    }

    private static ShardSimulation simulate(Supplier<Consumer<Partition>> commands) {
        return ShardSimulation.of(
                () -> new Machine(commands.get()),
                (shards, random) ->
                        shards.propose(new byte[] {(byte) ('a' + random.nextInt(26))}, ROW, Duration.ofSeconds(5)));
    }

    private record Machine(Consumer<Partition> command) implements PartitionMachine {
        @Override
        public Result update(PartitionCommand unused, WriteView partition) {
            command.accept(Partition.of(partition));
            return Result.NONE;
        }

        @Override
        public void onTimer(String name, Partition partition) {
            partition.emit(ROW);
        }

        @Override
        public byte[] lookup(byte[] query, ReadView partition) {
            return query;
        }
    }
}
