package io.flotilla.statemachine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.managed.ManagedOnDisk;
import io.flotilla.statemachine.managed.ManagedStateMachine;
import io.flotilla.statemachine.testkit.OnDiskContractTest.SumFile;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The contract's crash tests reject state machines that lose data. */
class CrashDiskTest {
    @Test
    void processKillFindsAnEmptySync(@TempDir Path root) {
        StateMachineContract contract = contract(root, false, file -> new SumFile(file) {
            @Override
            public void sync() {}

            @Override
            public void close() throws IOException {
                super.sync();
            }
        });

        assertThatThrownBy(contract::syncedCommandsSurviveACrash).hasMessageContaining("after a crash");
    }

    @Test
    void processKillFindsAnEarlyDurableIndex(@TempDir Path root) {
        StateMachineContract contract = contract(root, false, file -> new SumFile(file) {
            @Override
            public long durableIndex() {
                return prepareSnapshot().applied();
            }
        });

        assertThatThrownBy(contract::crashLeavesAPrefixThatIncludesTheReportedDurableIndex)
                .hasMessageContaining("after a crash");
    }

    @Test
    void durableIndexFromBeforeARestoreIsIgnored(@TempDir Path root) throws Exception {
        try (ManagedStateMachine machine = new ManagedOnDisk<>(new SumFile(root.resolve("sum")) {
            @Override
            public long durableIndex() {
                return 9;
            }
        })) {
            machine.open(() -> false);
            SavedSnapshot empty = SavedSnapshot.of(machine, machine.prepareSnapshot(), root, () -> false);
            machine.update(new CommandList(9, List.of(new byte[1])));
            assertThat(machine.durableIndex()).isEqualTo(9);

            empty.restore(machine);

            assertThat(machine.durableIndex()).isZero();
        }
    }

    @Test
    @SuppressWarnings("JUnitMethodInvoked") // it tests the contract itself
    void powerFailureFindsAMissingFsync(@TempDir Path root) throws Exception {
        contract(root.resolve("with"), true, file -> new SumFile(file) {
                    @Override
                    public void sync() throws IOException {
                        super.sync();
                        for (Path path : List.of(file, file.resolveSibling("."))) {
                            try (FileChannel channel = FileChannel.open(path)) {
                                channel.force(true);
                            }
                        }
                    }
                })
                .syncedCommandsSurviveACrash();

        assertThatThrownBy(contract(root.resolve("without"), true, SumFile::new)::syncedCommandsSurviveACrash)
                .hasMessageContaining("after a crash");
    }

    private static StateMachineContract contract(Path root, boolean losesPower, Function<Path, SumFile> machines) {
        StateMachineContract contract = new OnDiskContractTest() {
            @Override
            protected StateMachineFactory factory(Path directory) {
                return StateMachineFactory.onDisk((group, replica) -> machines.apply(directory.resolve("sum")));
            }

            @Override
            protected CrashDisk crashDisk(Path scratch) throws Exception {
                return losesPower ? CrashDisk.powerFailure(scratch, 8) : super.crashDisk(scratch);
            }
        };
        contract.root = root;
        return contract;
    }
}
