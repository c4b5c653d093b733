package io.flotilla.fleet.machines;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.fleet.Fleet;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A result belongs to its caller. */
class ReusedResultTest {
    @Test
    void eachCallerGetsItsOwnResultFromAReusedArray() {
        Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY);
        fleet.machines = (host, group) -> StateMachineFactory.inMemory((id, replica) -> new Echo());
        fleet.create(1, 3);

        List<CompletableFuture<ProposalResult>> calls = IntStream.range(0, 100)
                .mapToObj(i -> i % 2 == 0
                        ? fleet.host(1 + i % 3).propose(1, new byte[] {(byte) i}, TIMEOUT, Routing.FORWARD)
                        : fleet.host(1 + i % 3).sessions().propose(1, new byte[] {(byte) i}, TIMEOUT))
                .toList();

        for (int i = 0; i < calls.size(); i++) {
            assertThat(fleet.await(calls.get(i)).data()).containsExactly(i);
        }
    }

    private static final class Echo implements StateMachine {
        private final byte[] reused = new byte[1];

        @Override
        public Result update(Command command) {
            reused[0] = command.copyBytes()[0];
            return Result.of(reused);
        }

        @Override
        public Object lookup(Object query) {
            return query;
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) {}

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) {}
    }
}
