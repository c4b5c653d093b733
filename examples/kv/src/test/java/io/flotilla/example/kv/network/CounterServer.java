package io.flotilla.example.kv.network;

import io.flotilla.ClientAccess;
import io.flotilla.NodeHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.spi.TransportFactory;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** One of three hosts that accept clients. Each group counts its commands. */
final class CounterServer implements StateMachine {
    static final String DEPLOYMENT = "counters";
    static final int PORT = 23_500;
    static final int GROUPS = 6;
    static final TransportFactory TRANSPORT = NettyTransport.factory(NettyTransportConfig.plaintext());

    private long count;

    /** Runs until its input ends. The arguments are the number of the host, and the parent of its directory. */
    public static void main(String[] arguments) throws IOException {
        int id = Integer.parseInt(arguments[0]);
        Path directory = Path.of(arguments[1], "h" + id);
        try (NodeHost host =
                NodeHost.open(NodeHostConfig.builder(DEPLOYMENT, "h" + id, directory, LmdbLogDb.factory(), TRANSPORT)
                        .listenAddress(address(id))
                        .clients(ClientAccess.writers(ClientAccess.ANY_CLIENT))
                        .build())) {
            host.setAddresses(Map.of("h1", address(1), "h2", address(2), "h3", address(3)));
            for (long group = 1; group <= GROUPS; group++) {
                host.startReplica(
                        GroupConfig.founding(group, id, Map.of(1L, "h1", 2L, "h2", 3L, "h3")),
                        StateMachineFactory.inMemory((groupId, replicaId) -> new CounterServer()));
            }
            var unused = System.in.readAllBytes();
        }
    }

    private static String address(int host) {
        return Namespaces.address(host) + ":" + PORT;
    }

    @Override
    public Result update(Command command) {
        return Result.of(++count);
    }

    @Override
    public Object lookup(Object query) {
        return ByteBuffer.allocate(Long.BYTES).putLong(count).array();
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
