package io.flotilla.engine.worker;

import io.flotilla.codec.HostMessage;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.Message;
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

    /** The log store refused for good: nothing of this host can be promised any more. */
    record Fenced(String reason) implements WorkerEvent {}

    /** The host takes no part any more, for a reason that is not the log store's. */
    record HostDisabled(String reason) implements WorkerEvent {}

    /** Apply work came back. */
    record Applied(ApplyTask task) implements WorkerEvent {}

    /** The state that is saved is captured. */
    record Captured(SnapshotTask task) implements WorkerEvent {}

    /** A save has ended, well or not. */
    record Saved(SnapshotWork work) implements WorkerEvent {}

    /** A leader offers a snapshot to a replica here. */
    record Offered(Replica replica, Message.SnapshotOffer offer, String fromHost) implements WorkerEvent {}

    /** A part of a snapshot that is fetched is on disk, or {@code failure} says why not. */
    record ChunkStored(Download download, @Nullable IOException failure) implements WorkerEvent {}

    /** A snapshot of a replica here is damaged. */
    record Damaged(Replica replica, SnapshotRecord snapshot) implements WorkerEvent {}

    /** A snapshot thread is free. */
    record SnapshotThreadFreed() implements WorkerEvent {}

    /** A range was read; {@code failure} says why not. */
    record Range(
            Replica replica,
            long member,
            long low,
            List<EntryBlock> blocks,
            @Nullable String failure) implements WorkerEvent {}

    /** A host has another group of the same number. */
    record Other(HostMessage.BootstrapConflict group, String fromHost) implements WorkerEvent {}

    /** A replica on another host hears nobody. */
    record Orphaned(HostMessage.RemovalQuery orphan, String fromHost) implements WorkerEvent {}

    /** A host that has no replica of a group asks where that is led. */
    record Wanted(long groupId, String fromHost) implements WorkerEvent {}

    /** A host says where a group is led. */
    record Located(HostMessage.LeaderLookupResponse at, String fromHost) implements WorkerEvent {}

    /** Nothing reaches that host now. */
    record Unreachable(String hostId) implements WorkerEvent {}

    /** The connection to that host is up. */
    record Connected(String hostId) implements WorkerEvent {}

    /** That host connects to this one, perhaps not for the first time: what it was to answer on a former connection, or while it had none, is lost. */
    record AnswersLost(String hostId) implements WorkerEvent {}

    /** That host is to be told something. */
    record SendHostMessage(String hostId, HostMessage message) implements WorkerEvent {}

    /** This host calls one of its own services. */
    record OwnCall(HostRequest request, String hostId) implements WorkerEvent {}

    /** A request of another host has its answer. */
    record Answer(String hostId, HostResponse response) implements WorkerEvent {}

    /** The set of hosts that know our store, or that we know, has changed. */
    record PinsChanged() implements WorkerEvent {}

    /** Another host reports that a group was destroyed. */
    record Destroyed(HostMessage.Destroyed group) implements WorkerEvent {}

    /** A step worker of another host is alive. */
    record Pulsed(HostMessage.Pulse pulse, String fromHost) implements WorkerEvent {}

    /** A replica on another host offers, accepts or withdraws support. */
    record Supported(HostMessage.Support support, String fromHost) implements WorkerEvent {}

    /** A host asks whether its store counts as an initial member. */
    record MemberQueried(HostMessage.InitialMemberQuery query, String fromHost) implements WorkerEvent {}

    /** A host has answered whether this host's store counts as an initial member. */
    record MemberAnswered(HostMessage.InitialMemberAnswer answer, String fromHost) implements WorkerEvent {}
}
