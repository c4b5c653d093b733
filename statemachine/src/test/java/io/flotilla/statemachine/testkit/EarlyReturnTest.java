package io.flotilla.statemachine.testkit;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.ConcurrentStateMachine;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The contract objects to an {@code update} that returns in the middle of its batch. */
class EarlyReturnTest {
    @Test
    void returnAfterAnInvalidCommandIsFound(@TempDir Path scratch) {
        StateMachineContract contract = new StateMachineContract() {
            @Override
            protected StateMachineFactory factory(Path directory) {
                return StateMachineFactory.concurrent((group, replica) -> new LeavesEarly());
            }

            @Override
            protected byte[] command(int number) {
                return new byte[] {1};
            }

            @Override
            protected Object query(int number) {
                return "";
            }
        };
        contract.root = scratch;

        assertThatThrownBy(contract::invalidCommandDoesNotEndItsBatch).hasMessageContaining("returned before the end");
    }

    private static final class LeavesEarly implements ConcurrentStateMachine<String> {
        @Override
        public void update(CommandBatch batch) {
            while (batch.next()) {
                if (batch.command().length() == 0) {
                    return;
                }
            }
        }

        @Override
        public Object lookup(Object query) {
            return query;
        }

        @Override
        public String prepareSnapshot() {
            return "";
        }

        @Override
        public void saveSnapshot(String view, OutputStream out, SnapshotFiles files, StopSignal stop) {}

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) {}
    }
}
