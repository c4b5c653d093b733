package io.flotilla.shards;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ClientAccess;
import io.flotilla.FlotillaException;
import io.flotilla.rocksdb.RocksDbStateMachine;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.host.ShardAccess;
import io.flotilla.shards.machine.LeaderTask;
import io.flotilla.shards.machine.MapMachine;
import io.flotilla.shards.machine.MemoryStore;
import io.flotilla.shards.machine.ShardMachine;
import io.flotilla.statemachine.testkit.CommandList;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Whatever bytes reach the access check or a state machine, none throws, and an error changes nothing. */
final class Envelopes {
    private Envelopes() {}

    /** Returns whether the bytes were a command that one of the state machines did not reject as malformed. */
    static boolean check(byte[] bytes) throws Exception {
        LeaderTask idle =
                new LeaderTask(ShardScheduler.SYSTEM, () -> CompletableFuture.completedFuture(LeaderTask.IDLE));
        boolean ofShard =
                check(Shards.MAP_GROUP + 1, new ShardMachine(new Lists(), ShardMachine.Context.alone(1)), bytes);
        return check(Shards.MAP_GROUP, new MapMachine(idle, () -> 0), bytes) || ofShard;
    }

    private static boolean check(long group, RocksDbStateMachine machine, byte[] bytes) throws Exception {
        if (isAdmitted(group, bytes)) {
            assertThat(bytes[0]).as("a writer sends only users' commands").isIn((byte) Opcode.USER.code(), (byte)
                    Opcode.EXTENDED.code());
        }
        MemoryStore store = new MemoryStore();
        byte[] before = MemoryStore.encode(store);
        machine.lookup(bytes, store);
        CommandList commands = new CommandList(1, List.of(bytes));
        commands.next();
        byte[] answer = machine.update(commands.command(), store).data();
        boolean failed = !Envelope.isAnswer(answer) && !Envelope.isRefusal(answer);
        if (failed) {
            assertThat(MemoryStore.encode(store)).isEqualTo(before);
        }
        return !failed;
    }

    private static boolean isAdmitted(long group, byte[] bytes) {
        try {
            new ShardAccess(ClientAccess.writers("web"), (request, key) -> {}, new Lists())
                    .check(new ClientAccess.Request(
                            "web",
                            ClientAccess.Operation.PROPOSE,
                            ClientAccess.Role.WRITER,
                            group,
                            "",
                            ByteBuffer.wrap(bytes)));
            return true;
        } catch (FlotillaException.InvalidRequest | FlotillaException.PermissionDenied e) {
            return false;
        }
    }
}
