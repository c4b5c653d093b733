package io.flotilla.shards;

import io.flotilla.FlotillaException;
import io.flotilla.GroupCaller;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The module's own queries and commands. A refusal fails as unavailable, because the caller's view is outdated. */
record ShardCalls(GroupCaller caller, Duration timeout) {
    CompletableFuture<ShardMap> map() {
        return query(Shards.MAP_GROUP, new byte[] {Envelope.STATE}).thenApply(ShardMap::decode);
    }

    CompletableFuture<ShardState> state(long group) {
        return query(group, new byte[] {Envelope.STATE}).thenApply(ShardState::decode);
    }

    CompletableFuture<Report> report(long group) {
        return query(group, new byte[] {Envelope.REPORT}).thenApply(Report::decode);
    }

    /** Asks the leader: only it knows the obstacle of its task, and a host's own replica may be far behind. */
    CompletableFuture<byte[]> query(long group, byte[] query) {
        return caller instanceof NodeHost host
                ? host.reads().onLeader(group, query, timeout).thenApply(answer -> open(group, (byte[]) answer))
                : caller.query(group, query, timeout).thenApply(answer -> open(group, answer));
    }

    /** Returns the state after the step, which may have done nothing. */
    CompletableFuture<ShardState> step(long group, byte[] step) {
        return caller.propose(group, step, timeout).thenApply(result -> ShardState.decode(open(group, result.data())));
    }

    /** Changes a map that was read, and stores it unless another change was first. */
    CompletableFuture<ShardMap> change(ShardMap map, Consumer<ShardMap> change) {
        Wire.Writer command =
                new Wire.Writer(Envelope.REPLACE).number(map.version).number(map.repairs);
        change.accept(map);
        return caller.propose(Shards.MAP_GROUP, command.bytes(map.encode()).toBytes(), timeout)
                .thenApply(ShardCalls::mapOf);
    }

    static ShardMap mapOf(ProposalResult result) {
        return ShardMap.decode(open(Shards.MAP_GROUP, result.data()));
    }

    static Throwable cause(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    static String describe(Throwable failure) {
        Throwable cause = cause(failure);
        if (cause instanceof FlotillaException.UnknownGroup) {
            return "the group is being created, or no server that answers runs it"; // the engine's remedy is for a bare
            // host
        }
        return cause instanceof FlotillaException ? String.valueOf(cause.getMessage()) : cause.toString();
    }

    /** Whether a group did not answer, so that another group or a later attempt might. */
    static boolean isUnanswered(Throwable failure) {
        Throwable cause = cause(failure);
        return cause instanceof FlotillaException.UnknownGroup
                || cause instanceof FlotillaException.GroupDestroyed
                || cause instanceof FlotillaException.NoLeader
                || cause instanceof FlotillaException.NotLeader
                || cause instanceof FlotillaException.LeadershipLost
                || cause instanceof FlotillaException.SessionExpired
                || cause instanceof FlotillaException.DeadlineExceeded
                || cause instanceof FlotillaException.Unavailable;
    }

    static FlotillaException waiting(String reason) {
        return new FlotillaException.Unavailable(Outcome.NOT_APPLIED, reason, null);
    }

    static byte[] open(long group, byte @Nullable [] answer) {
        byte[] data = Envelope.isRefusal(answer) ? null : Envelope.open(answer);
        if (data == null) {
            throw waiting("the state of group " + group + " has changed meanwhile");
        }
        return data;
    }
}
