package io.flotilla.fleet.clients;

import static io.flotilla.fleet.Fleet.TIMEOUT;

import io.flotilla.ClientAccess;
import io.flotilla.ClusterClient;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.sim.ClientProcess;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/**
 * Hosts h1 to h4 that accept clients, with group 1 on the first three, led by h1. Clients run on the machine of h5. A
 * command returns the count of commands, and its own bytes. An empty query returns the count, one of four bytes that
 * many bytes, and any other itself.
 */
final class Service {
    static final ClientAccess OPEN = ClientAccess.admins(ClientAccess.ANY_CLIENT);
    static final byte[] COUNT = {};

    final Fleet fleet;
    final Stage stage;
    /** The hosts on which a command throws. */
    final Set<String> throwing = new TreeSet<>();

    Service() {
        this((host, config) -> {});
    }

    Service(BiConsumer<String, NodeHostConfig.Builder> settings) {
        fleet = new Fleet(StateMachineKind.IN_MEMORY, (host, config) -> settings.accept(host, config.clients(OPEN)));
        fleet.machines = (host, group) ->
                StateMachineFactory.inMemory((groupId, replicaId) -> new Echo(() -> throwing.contains(host)));
        stage = fleet.stage;
        fleet.create(1, 3);
    }

    /** The others have the address of h5, so it could hold any group while it is down. */
    void startLastHost() {
        fleet.start(5);
        stage.runFor(2_000);
    }

    ClientProcess start(String... seeds) {
        return stage.startClient("h5", List.of(seeds), config -> {});
    }

    ClusterClient named(String name) {
        return stage.startClient("h5", List.of("h1:1"), config -> config.name(name))
                .client();
    }

    /** Writes in a session, and returns the count. */
    long write(ClusterClient client) {
        return fleet.await(client.sessions().propose(1, Fleet.COMMAND, TIMEOUT)).value();
    }

    long count(ClusterClient client) {
        return ByteBuffer.wrap(Objects.requireNonNull(fleet.await(client.query(1, COUNT, TIMEOUT))))
                .getLong();
    }

    long gauge(int host, String name) {
        return fleet.host(host).info().underWay().getOrDefault(name, 0L);
    }

    static byte[] queryFor(int answerBytes) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(answerBytes).array();
    }

    private static final class Echo implements StateMachine {
        private final BooleanSupplier fails;
        private long count;

        Echo(BooleanSupplier fails) {
            this.fails = fails;
        }

        @Override
        public Result update(Command command) {
            if (fails.getAsBoolean()) {
                throw new IllegalStateException("planted");
            }
            return new Result(++count, command.copyBytes());
        }

        @Override
        public Object lookup(Object query) {
            byte[] bytes = (byte[]) query;
            return switch (bytes.length) {
                case 0 -> ByteBuffer.allocate(Long.BYTES).putLong(count).array();
                case 1 -> throw new IllegalStateException("a query of one byte");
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
