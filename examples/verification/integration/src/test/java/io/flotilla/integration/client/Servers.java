package io.flotilla.integration.client;

import io.flotilla.ClientAccess;
import io.flotilla.ClusterClient;
import io.flotilla.NodeHost;
import io.flotilla.config.ClientConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.example.infrastructure.ChildJvm;
import io.flotilla.example.infrastructure.Ports;
import io.flotilla.logdb.LmdbLogDb;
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
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * Hosts h1 to h3 on loopback, with one group. A command returns the count of commands, and its own bytes. An empty
 * query returns the count, one of four bytes that many bytes, and any other itself.
 */
final class Servers implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofSeconds(30);
    static final long GROUP = 1;
    static final int MAX_MESSAGE_BYTES = 8 << 20;
    static final StateMachineFactory FACTORY = StateMachineFactory.inMemory((group, replica) -> new Echo());
    static final Map<Long, String> MEMBERS = Map.of(1L, "h1", 2L, "h2", 3L, "h3");

    final List<String> addresses =
            Ports.nonEphemeral(3).stream().map(port -> "127.0.0.1:" + port).toList();
    final List<NodeHost> hosts = new ArrayList<>();

    private final Path directory;
    private final List<Process> processes = new ArrayList<>();

    Servers(Path directory, boolean tls) throws Exception {
        this.directory = directory;
        if (tls) {
            Security.createCertificates(directory);
        }
    }

    /** Runs h1 until its input ends. The arguments are the directory and the three addresses. */
    public static void main(String[] arguments) throws IOException {
        NodeHost host = open(Path.of(arguments[0]), 1, List.of(arguments).subList(1, 4));
        var unused = System.in.readAllBytes();
        host.close();
    }

    private static NodeHost open(Path directory, int id, List<String> addresses) {
        var roles = ClientAccess.readers("reports").writers("web").admins("ops");
        NodeHost host = NodeHost.open(config(directory, "h" + id)
                .listenAddress(addresses.get(id - 1))
                .maxMessageBytes(MAX_MESSAGE_BYTES)
                .clients(id == 1 ? roles : roles.readers("forwarded")) // this client reaches h1 only through others
                .build());
        host.setAddresses(Map.of("h1", addresses.get(0), "h2", addresses.get(1), "h3", addresses.get(2)));
        host.calls().register("echo", ClientAccess.Role.ADMIN, CompletableFuture::completedFuture);
        host.startReplica(GroupConfig.founding(GROUP, id, MEMBERS), FACTORY);
        return host;
    }

    static NodeHostConfig.Builder config(Path directory, String hostId) {
        return NodeHostConfig.builder(
                Security.DEPLOYMENT,
                hostId,
                directory.resolve(hostId),
                LmdbLogDb.factory(),
                Security.transport(directory, hostId));
    }

    /** Starts hosts in this process. */
    void start(int... ids) {
        for (int id : ids) {
            hosts.add(open(directory, id, addresses));
        }
    }

    /** Runs a class in a child process, with the directory and the addresses as its arguments. */
    Process fork(Class<?> main, String... jvmFlags) throws IOException {
        List<String> command = ChildJvm.command(main, jvmFlags);
        command.add(directory.toString());
        command.addAll(addresses);
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log(main).toFile())
                .start();
        processes.add(process);
        return process;
    }

    Path log(Class<?> main) {
        return directory.resolve(main.getSimpleName() + ".log");
    }

    ClusterClient connect(String name) {
        return ClusterClient.connect(client(directory, name, addresses.subList(1, 2))
                .maxMessageBytes(MAX_MESSAGE_BYTES)
                .build());
    }

    static ClientConfig.Builder client(Path directory, String name, List<String> seeds) {
        return ClientConfig.builder(Security.DEPLOYMENT, seeds, Security.transport(directory, name))
                .name(name);
    }

    static long count(ClusterClient client) {
        byte[] answer = client.query(GROUP, new byte[0], TIMEOUT).join();
        return ByteBuffer.wrap(Objects.requireNonNull(answer)).getLong();
    }

    @Override
    public void close() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
        hosts.forEach(NodeHost::close);
    }

    private static final class Echo implements StateMachine {
        private long count;

        @Override
        public Result update(Command command) {
            return new Result(++count, command.copyBytes());
        }

        @Override
        public Object lookup(Object query) {
            byte[] bytes = (byte[]) query;
            return switch (bytes.length) {
                case 0 -> ByteBuffer.allocate(Long.BYTES).putLong(count).array();
                case Integer.BYTES -> new byte[ByteBuffer.wrap(bytes).getInt()];
                default -> bytes;
            };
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
