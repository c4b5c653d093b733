package io.flotilla.host.placement;

import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.host.calls.Deadline;
import io.flotilla.placement.Placement;
import io.flotilla.raft.Repair;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.ReadRequest;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Single proposals and reads for the {@link RegistryState} in the metadata group. Thread safe. */
record RegistryRequests(PlacementContext host) {
    CompletableFuture<ProposalResult> propose(byte operation, long argument, byte[] body, Duration timeout) {
        byte[] command = RegistryState.command(operation, argument, body);
        return host.requests()
                .propose(Placement.METADATA_GROUP, command.length, command, null, 0, timeout, Routing.FORWARD);
    }

    /** Proposes a change of one record, and returns the record that the registry then has. */
    CompletableFuture<RegistryRecord> change(byte operation, long argument, RegistryRecord next, Duration timeout) {
        return propose(operation, argument, RegistryRecord.encode(List.of(next)), timeout)
                .thenApply(result -> RegistryRecord.decode(ByteBuffer.wrap(Objects.requireNonNull(result.data())))
                        .get(0));
    }

    /** Proposes a command for names, and returns whether it is accepted. */
    CompletableFuture<Boolean> decide(byte operation, long argument, byte[] body, Duration timeout) {
        return propose(operation, argument, body, timeout)
                .thenApply(result -> result.data() != null && result.data().length > 0);
    }

    CompletableFuture<RegistryRecord> advance(RegistryRecord record, GroupState state, Duration timeout) {
        return change(RegistryState.ADVANCE, 0, record.withState(state), timeout);
    }

    CompletableFuture<RegistryRecord> get(long groupId, Duration timeout) {
        return page(groupId, 1, timeout)
                .thenApply(
                        page -> page.isEmpty() || page.get(0).groupId() != groupId ? unrecorded(groupId) : page.get(0));
    }

    /** A recovery that gives up a group leaves its tombstone on the hosts, but not in the registry that it keeps. */
    private RegistryRecord unrecorded(long groupId) {
        RegistryRecord absent = RegistryRecord.absent(groupId);
        return host.destroyedGroups().contains(groupId) ? absent.withState(GroupState.DESTROYED) : absent;
    }

    CompletableFuture<List<RegistryRecord>> page(long firstGroup, int limit, Duration timeout) {
        return host.calls()
                .query(Placement.METADATA_GROUP, MetadataMachine.pageQuery(firstGroup, limit), false, timeout)
                .thenApply(answer -> {
                    if (answer == null) {
                        throw notOpen();
                    }
                    return RegistryRecord.decode(ByteBuffer.wrap(answer));
                });
    }

    /** Copies the whole registry from the local replica, linearizably. */
    CompletableFuture<RegistryState> copy(Duration timeout) {
        return ask(RegistryState::copy, timeout);
    }

    /** Whether a quorum repair is known to have followed the recording of a creation. Needs the local replica. */
    CompletableFuture<Boolean> precedesRepair(long groupId, Duration timeout) {
        ReplicaHandle local = host.replicas().get(Placement.METADATA_GROUP);
        if (local == null) {
            throw Deadline.notYet("this host no longer leads the metadata group");
        }
        return local.leader().repairCount() == 0
                ? CompletableFuture.completedFuture(false)
                : this.<@Nullable Long>ask(state -> state.creationTerms.get(groupId), timeout)
                        .thenApply(term -> term != null
                                && Repair.separatesTerms(term, local.leader().term()));
    }

    /** Reads the local replica linearizably; see {@link MetadataMachine.Question}. */
    @SuppressWarnings("unchecked") // the answer is the function's
    <T extends @Nullable Object> CompletableFuture<T> ask(Function<RegistryState, T> function, Duration timeout) {
        Object query = new MetadataMachine.Question(function);
        return (CompletableFuture<T>) host.requests()
                .submit(new ReadRequest(Placement.METADATA_GROUP, query, ReadRequest.READ_INDEX, timeout.toNanos()));
    }

    static FlotillaException notOpen() {
        return Deadline.notYet(
                "the registry has not recorded the existing groups yet; every configured host must be up once");
    }
}
