package io.flotilla.server.training;

import static io.flotilla.server.training.TrainingLoad.TIMEOUT;

import io.flotilla.server.ClusterServer;
import io.flotilla.server.ServerSettings;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;

/** The training run for a service of plain groups. */
public final class ServerTraining {
    private static final int GROUPS = 4;

    private ServerTraining() {}

    /** @param args a scratch directory */
    public static void main(String[] args) throws IOException {
        TrainingCluster cluster = TrainingCluster.create(Path.of(args[0]));
        byte[] bytes = new byte[64];
        cluster.run(
                ServerTraining::server,
                client -> client.propose(1, bytes, TIMEOUT).join());
        cluster.run(
                ServerTraining::server,
                client -> TrainingLoad.run(n -> n % 5 == 0
                        ? client.query(1 + n % GROUPS, bytes, TIMEOUT)
                        : client.propose(1 + n % GROUPS, bytes, TIMEOUT)));
    }

    private static ClusterServer.Builder server(ServerSettings settings) {
        return ClusterServer.builder(settings, StateMachineFactory.inMemory((_, _) -> new Counter()))
                .groups(GROUPS);
    }

    private static final class Counter implements StateMachine {
        private long count;

        @Override
        public Result update(Command command) {
            return Result.of(++count);
        }

        @Override
        public Object lookup(Object query) {
            return query;
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
            new DataOutputStream(out).writeLong(count);
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            count = new DataInputStream(in).readLong();
        }
    }
}
