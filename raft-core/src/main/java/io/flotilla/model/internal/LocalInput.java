package io.flotilla.model.internal;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.MemberSpec;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** An input from the engine to a replica's protocol. It is never sent over the network. */
public sealed interface LocalInput {
    /** Checks the deadlines. An early tick is harmless. */
    record Tick() implements LocalInput {}

    /** The host's heartbeat interval has passed, so a leader sends its heartbeats. */
    record HeartbeatDue() implements LocalInput {}

    /** Makes a leader send the commit index to the members that did not get it with another message. */
    record CommitDue() implements LocalInput {}

    /**
     * Makes a leader send the lowest match index to all members if that index has advanced, so that they can compact
     * their logs.
     */
    record MatchDue() implements LocalInput {}

    /** Starts an election now, regardless of the timer. */
    record Campaign() implements LocalInput {}

    /**
     * Makes a replica without a leader send a pre-vote that cannot win. It starts no election, and leaves the timer as
     * it is.
     */
    record AskForLeader() implements LocalInput {}

    /**
     * Appends a block that was built for exactly the next index and the current term. The replica must be the leader.
     */
    record Propose(EntryBlock block) implements LocalInput {}

    /** Every write of this group up to {@code writeId} is durable. */
    record Durable(long writeId) implements LocalInput {}

    /** The state machine has applied everything up to {@code index}. */
    record Applied(long index) implements LocalInput {}

    /**
     * Requests a read index for a batch of callers. {@code readId} identifies the batch, and increases with each one.
     */
    record Read(long readId, int callers) implements LocalInput {
        public Read(long readId) {
            this(readId, 1);
        }
    }

    /** Transfers leadership to {@code target} (thesis §3.10). */
    record Transfer(long target) implements LocalInput {}

    /**
     * Steps down without a successor, because this host cannot make progress and a leadership transfer is not
     * possible.
     */
    record StepDown() implements LocalInput {}

    /**
     * Steps down so that another voter wins the next election, and starts none itself for several election timeouts.
     */
    record StepDownAndWait() implements LocalInput {}

    /**
     * Starts a membership change. The replica must be the leader. A refusal is reported in {@link
     * Update#changeRefused}, and progress in the memberships that follow.
     *
     * @param target the desired members, by hostId
     * @param stores the store incarnations that this host knows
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

    /** During a membership change, supplies store incarnations for the members that have none recorded. */
    record StoresKnown(KnownStores stores) implements LocalInput {}

    /** Changes the group's features. Ignored unless this replica leads and no membership entry is uncommitted. */
    record SetFeatures(GroupFeatures features) implements LocalInput {}

    /** Resumes the timers after {@code suspendedNs}. That time does not count toward the other members' timeouts. */
    record Resume(long suspendedNs) implements LocalInput {}

    /** The leader is presumed dead. A follower forgets it, and so grants pre-votes again. */
    record LeaderLost() implements LocalInput {}

    /** Makes the replica act as if its election timeout had expired. */
    record ElectionDue() implements LocalInput {}

    /** Messages to {@code replicaId} were dropped, or the connection to its host broke. */
    record Unreachable(long replicaId) implements LocalInput {}

    /** The member's response is overdue. The leader asks whether its entries have arrived, and resends nothing yet. */
    record ResponseOverdue(long replicaId) implements LocalInput {}

    /** The link to a member that was refused credit can take a message now. */
    record CreditAvailable(long replicaId) implements LocalInput {}

    /**
     * Answers {@link Update.RangeWanted}: consecutive blocks that begin at or before {@code low}; empty when the store
     * no longer has them.
     */
    record RangeRead(long member, long low, List<EntryBlock> blocks) implements LocalInput {}

    /** Compacts the log up to and including {@code index}. The engine has checked that those entries are not needed. */
    record Compact(long index) implements LocalInput {}
}
