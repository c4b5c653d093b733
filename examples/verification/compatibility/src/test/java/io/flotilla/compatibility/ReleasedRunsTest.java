package io.flotilla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.model.GroupFeatures;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.TimedStateMachine;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens a killed host whose groups have membership version 5 and packed blocks. Each got the numbers from 1 to 2,000 in
 * bursts. Group 1 has a snapshot after half of them, group 2 uses LZ4, and group 3 has timestamps.
 */
@Tag("long")
class ReleasedRunsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Test
    void packedCommandsAreReplayedOnceAndInOrder(@TempDir Path directory) throws IOException {
        ReleasedArchive.unpack("runs-a68efdaf", directory);
        try (NodeHost host = open(directory.resolve("a"))) {
            assertThat(host.groups().startAll(ReleasedRunsTest::factory)).isEmpty();

            for (long group = 1; group <= 3; group++) {
                assertThat(host.propose(group, command(2_001), TIMEOUT).join().value())
                        .isEqualTo(2_001);
                assertThat(host.info(group).membership().features().supports(GroupFeatures.RUNS))
                        .isTrue();
            }
        }
    }

    static NodeHost open(Path directory) {
        var transport = NettyTransport.factory(NettyTransportConfig.loopback());
        return NodeHost.open(NodeHostConfig.builder("golden", "a", directory, LmdbLogDb.factory(), transport)
                .listenAddress("127.0.0.1:0")
                .build());
    }

    static StateMachineFactory factory(long group) {
        return StateMachineFactory.inMemory((_, _) -> group == 3 ? new TimedSequence() : new Sequence());
    }

    static byte[] command(long number) {
        return ByteBuffer.allocate(24).putLong(number).array();
    }

    /** Fails unless each command is the next number. */
    private static class Sequence implements StateMachine {
        private long last;

        @Override
        public Result update(Command command) {
            assertThat(command.copyBytes()).isEqualTo(command(++last));
            return Result.of(last);
        }

        @Override
        public Object lookup(Object query) {
            return last;
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
            new DataOutputStream(out).writeLong(last);
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            last = new DataInputStream(in).readLong();
        }
    }

    private static final class TimedSequence extends Sequence implements TimedStateMachine {
        private long timeMs;

        @Override
        public Result update(Command command) {
            timeMs = command.timeMs();
            return super.update(command);
        }

        @Override
        public long lastTimeMs() {
            return timeMs;
        }

        @Override
        public long nextDeadlineMs() {
            return NO_DEADLINE;
        }

        @Override
        public void onTimer(Command timer) {
            timeMs = timer.timeMs();
        }
    }
}
