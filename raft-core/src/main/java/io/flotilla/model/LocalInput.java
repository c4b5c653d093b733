package io.flotilla.model;

import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * What the engine tells a replica's protocol. Never crosses the wire.
 */
public sealed interface LocalInput {
    /** Time has passed: look at the deadlines. Harmless when early. */
    record Tick() implements LocalInput {}

    /** The host's common heartbeat is due: a leader speaks to every member. */
    record HeartbeatDue() implements LocalInput {}

    /** The short tick for what did not ride on anything: a leader tells members the commit index that they do not know yet. */
    record CommitDue() implements LocalInput {}

    /** A leader tells every member how far all of them have come, if that is news, so that logs can be compacted. */
    record MatchDue() implements LocalInput {}

    /** Start an election now, whatever the timer says. */
    record Campaign() implements LocalInput {}

    /** Append a block that was built for exactly the next index and the present term; the replica must be leader. */
    record Propose(EntryBlock block) implements LocalInput {}

    /** Every write of this group up to {@code writeId} is durable. */
    record Durable(long writeId) implements LocalInput {}

    /** The state machine has applied everything up to {@code index}. */
    record Applied(long index) implements LocalInput {}

    /** So many callers wait for a linearizable read; {@code readId} rises and is the engine's name for all that wait together. */
    record Read(long readId, int callers) implements LocalInput {
        public Read(long readId) {
            this(readId, 1);
        }
    }

    /** Hand leadership to {@code target} (thesis §3.10). */
    record Transfer(long target) implements LocalInput {}

    /** Lead no more, whoever follows: the host of this leader can finish nothing, and nobody could take over in order. */
    record StepDown() implements LocalInput {}

    /**
     * Change who belongs to the group; the replica must be leader. What is refused is told by {@link Update#changeRefused}, the rest by the memberships
     * that follow.
     *
     * @param target every host that shall be a member, by hostId
     * @param stores log stores as this host has met them
     * @param features recorded with the first entry of the change; null to keep the current ones
     */
    record Reconfigure(
            SortedMap<String, MemberSpec> target,
            KnownStores stores,
            @Nullable GroupFeatures features) implements LocalInput {
        public Reconfigure(SortedMap<String, MemberSpec> target, KnownStores stores) {
            this(target, stores, null);
        }
    }

    /** While a change is under way: the log stores that this host has met, for members that have none on record. */
    record StoresKnown(KnownStores stores) implements LocalInput {}

    /** Changes the group's features. Ignored unless this replica leads and no membership entry is uncommitted. */
    record SetFeatures(GroupFeatures features) implements LocalInput {}

    /** Timers run again after {@code suspendedNs}. That time does not count as silence of the other members. */
    record Resume(long suspendedNs) implements LocalInput {}

    /** The leader is presumed dead. A follower forgets it, and so grants pre-votes again. */
    record LeaderLost() implements LocalInput {}

    /** The election timeout counts as expired. */
    record ElectionDue() implements LocalInput {}

    /** Messages to this replica were dropped or its connection broke. */
    record Unreachable(long replicaId) implements LocalInput {}

    /** Answers {@link Update.RangeWanted}: consecutive blocks that begin at or before {@code low}; empty when the store no longer has them. */
    record RangeRead(long member, long low, List<EntryBlock> blocks) implements LocalInput {}

    /** The store may forget entries up to and including {@code index}; the engine has made sure that nobody needs them. */
    record Compact(long index) implements LocalInput {}
}
