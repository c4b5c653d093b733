package io.flotilla.sim.fleet.episode;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.OnDiskStateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How often the on-disk state machines of one step worker sync. */
@Tag("slow")
class SyncPaceTest {
    private static final int PERIOD_MS = 5_000;

    private final Stage stage = new Stage(1, 1, EngineConfig.DEFAULT.withWorkers(1, 1));
    private final NodeHost host = stage.start("h1");
    private int[] syncs = {};

    @Test
    void fewGroupsSyncInEachRound() {
        start(50);
        writeFor(12, 8);
        assertThat(Arrays.stream(syncs).min().orElseThrow()).isBetween(11, 13);
    }

    @Test
    void thousandsOfGroupsSyncEvenlyOnceAMinuteUnlessASyncFreesMuchLog() {
        start(2_400);
        writeFor(3, 8);
        Arrays.fill(syncs, 0);
        for (int period = 0; period < 24; period++) {
            int before = Arrays.stream(syncs).sum();
            writeFor(1, 600_000);
            assertThat(Arrays.stream(syncs).sum() - before).as("syncs in 5 s").isBetween(150, 250);
        }
        assertThat(syncs[0]).as("the syncs of the group with large commands").isGreaterThan(10);
        assertThat(Arrays.copyOfRange(syncs, 1, syncs.length)).doesNotContain(0);

        stage.runFor(70_000);
        assertThat(host.info().groups()).allMatch(group -> group.firstIndex() > group.lastIndex());
    }

    private void start(int groups) {
        syncs = new int[groups];
        StateMachineFactory factory = StateMachineFactory.onDisk((group, replica) -> new Machine((int) group - 1));
        for (int group = 1; group <= groups; group++) {
            host.startReplica(GroupConfig.founding(group, 1, Map.of(1L, "h1")), factory);
        }
        stage.runFor(20_000);
    }

    /** Writes once in each period to each group. */
    private void writeFor(int periods, int bytesOfFirstGroup) {
        for (int period = 0; period < periods; period++) {
            for (int group = 1; group <= syncs.length; group++) {
                var unused = host.propose(
                        group, new byte[group == 1 ? bytesOfFirstGroup : 8], Episode.TIMEOUT, Routing.FORWARD);
            }
            stage.runFor(PERIOD_MS);
        }
    }

    private final class Machine implements OnDiskStateMachine<Long> {
        private final int number;

        Machine(int number) {
            this.number = number;
        }

        @Override
        public long open(StopSignal stop) {
            return 0;
        }

        @Override
        public void update(CommandBatch batch) {
            while (batch.next()) {
                batch.result(0);
            }
        }

        @Override
        public Object lookup(Object query) {
            return query;
        }

        @Override
        public void sync() {
            syncs[number]++;
        }

        @Override
        public Long prepareSnapshot() {
            return 0L;
        }

        @Override
        public void saveSnapshot(Long context, OutputStream out, StopSignal stop) {}

        @Override
        public void recoverFromSnapshot(InputStream in, StopSignal stop) {}
    }
}
