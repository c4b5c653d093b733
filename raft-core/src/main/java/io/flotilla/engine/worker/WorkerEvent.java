package io.flotilla.engine.worker;

import io.flotilla.codec.HostMessage;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.Message;
import io.flotilla.replica.ApplyTask;
import io.flotilla.replica.Replica;
import io.flotilla.replica.SnapshotTask;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An event from another agent to a step worker. Never dropped: each responds to the worker's own in-flight work. */
public sealed interface WorkerEvent {
    /** Everything in the task's batch is durable. */
    record Durable(WriteTask task) implements WorkerEvent {}

    /** The log store has failed permanently, so this host can neither vote nor acknowledge. */
    record Fenced(String reason) implements WorkerEvent {}

    /** The host is disabled for another reason than a log store failure. */
    record HostDisabled(String reason) implements WorkerEvent {}

    /** An apply task has finished. */
    record Applied(ApplyTask task) implements WorkerEvent {}

    /** A snapshot task has captured the state, so updates can continue. */
    record Captured(SnapshotTask task) implements WorkerEvent {}

    /** A snapshot task has succeeded or failed. */
    record Saved(SnapshotWork work) implements WorkerEvent {}

    /** A leader offers a snapshot to a local replica. */
    record Offered(Replica replica, Message.SnapshotOffer offer, String fromHost) implements WorkerEvent {}

    /** The write of a fetched snapshot chunk has ended. {@code failure} is null on success. */
    record ChunkStored(Download download, @Nullable IOException failure) implements WorkerEvent {}

    /** The read of a snapshot chunk for a peer has ended. */
    record ChunkRead(long groupId, String toHost, HostResponse response) implements WorkerEvent {}

    /** The snapshot of a local replica is damaged. */
    record Damaged(Replica replica, SnapshotRecord snapshot, Throwable cause) implements WorkerEvent {}

    /** The read of a log range has ended. {@code failure} is null on success. */
    record Range(
            Replica replica,
            long member,
            long low,
            List<EntryBlock> blocks,
            @Nullable String failure) implements WorkerEvent {}

    /** A peer has sent a message that concerns this worker. */
    record FromHost(HostMessage message, String hostId) implements WorkerEvent {}

    /** A peer is unreachable. */
    record Unreachable(String hostId) implements WorkerEvent {}

    /** A peer's connections have closed, and its address refuses new ones. */
    record ConnectionRefused(String hostId) implements WorkerEvent {}

    /** The connection to a peer is up. */
    record Connected(String hostId) implements WorkerEvent {}

    /** A peer has opened a new connection to this host. Responses that the peer sent earlier may be lost. */
    record ResponsesLost(String hostId) implements WorkerEvent {}

    /** Asks the worker to send a message to a peer. */
    record SendHostMessage(String hostId, HostMessage message) implements WorkerEvent {}

    /** This host calls one of its own services. */
    record OwnCall(HostRequest request, String hostId) implements WorkerEvent {}

    /** The response to a request of another host is ready. A failure never waits, so its deadline is ignored. */
    record Response(String hostId, HostRequest request, HostResponse response, long deadlineNs)
            implements WorkerEvent {}

    /** A peer has persisted this host's store incarnation. */
    record PinsChanged() implements WorkerEvent {}

    /** Another host reports that a group was destroyed. */
    record Destroyed(HostMessage.Destroyed group) implements WorkerEvent {}
}
