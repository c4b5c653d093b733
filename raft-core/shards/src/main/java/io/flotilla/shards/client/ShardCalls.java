package io.flotilla.shards.client;

import io.flotilla.GroupCaller;
import io.flotilla.NodeHost;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Report;
import io.flotilla.shards.format.ShardIds;
import io.flotilla.shards.format.ShardMap;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.format.Wire;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The module's own queries and commands. A refusal fails as unavailable, because the caller's view is outdated. */
public record ShardCalls(GroupCaller caller, Duration timeout) {
    public CompletableFuture<ShardMap> map() {
        return query(ShardIds.MAP_GROUP, Opcode.STATE.toBytes()).thenApply(ShardMap::decode);
    }

    public CompletableFuture<ShardState> state(long group) {
        return query(group, Opcode.STATE.toBytes()).thenApply(ShardState::decode);
    }

    public CompletableFuture<Report> report(long group) {
        return query(group, Opcode.REPORT.toBytes()).thenApply(Report::decode);
    }

    /** Asks the leader: only it knows the obstacle of its task, and a host's own replica may be far behind. */
    public CompletableFuture<byte[]> query(long group, byte[] query) {
        return caller instanceof NodeHost host
                ? host.reads().onLeader(group, query, timeout).thenApply(answer -> open(group, (byte[]) answer))
                : caller.query(group, query, timeout).thenApply(answer -> open(group, answer));
    }

    /** Returns the state after the step, which may have done nothing. */
    public CompletableFuture<ShardState> step(long group, byte[] step) {
        return caller.propose(group, step, timeout, Routing.FORWARD)
                .thenApply(result -> ShardState.decode(open(group, result.data())));
    }

    /** Changes a map that was read, and stores it unless another change was first. */
    public CompletableFuture<ShardMap> change(ShardMap map, Consumer<ShardMap> change) {
        Wire.Writer command = Opcode.REPLACE.writer().number(map.version).number(map.repairs);
        change.accept(map);
        return caller.propose(ShardIds.MAP_GROUP, command.bytes(map.encode()).toBytes(), timeout, Routing.FORWARD)
                .thenApply(ShardCalls::mapOf);
    }

    static ShardMap mapOf(ProposalResult result) {
        return ShardMap.decode(open(ShardIds.MAP_GROUP, result.data()));
    }

    public static byte[] open(long group, byte @Nullable [] answer) {
        byte[] data = Envelope.isRefusal(answer) ? null : Envelope.open(answer);
        if (data == null) {
            throw Failures.retryLater("the state of group " + group + " has changed meanwhile");
        }
        return data;
    }
}
