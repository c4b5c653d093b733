package io.flotilla.shards.partition;

import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Origin;
import io.flotilla.shards.format.ShardState;
import io.flotilla.statemachine.Command;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** The log entry that is being applied. */
public final class Scope {
    /**
     * What all entries of a replica share.
     *
     * @param roundingMs by how much an entry's timestamp may be below the true group time
     * @param heapBytesPerCall see {@link io.flotilla.shards.format.ShardLimits#heapBytesPerCall}
     */
    public record Replica(long group, int roundingMs, long heapBytesPerCall, Runnable onClockUse) {}

    public final Replica replica;
    public final Command entry;
    /** The group's state before the entry. */
    public final ShardState state;

    public final MeasuredWrites store;
    public final HiddenRows hidden;

    private int furtherRevisions;

    public Scope(Replica replica, Command entry, ShardState state, MeasuredWrites store, HiddenRows hidden) {
        this.replica = replica;
        this.entry = entry;
        this.state = state;
        this.store = store;
        this.hidden = hidden;
    }

    /** How many revisions the entry has used beside its own. The caller adds them to the stored offset. */
    public int furtherRevisions() {
        return furtherRevisions;
    }

    long revision() {
        return entry.index() + state.revisionOffset + furtherRevisions;
    }

    /** Each message of an entry is a command, and so has a revision of its own. */
    public void nextRevision() {
        furtherRevisions++;
    }

    /** Returns the wall clock at the entry's timestamp; null until the entry's leader has committed its clock. */
    @Nullable
    Instant now() {
        replica.onClockUse.run();
        return state.clock.number() > 0 && state.clock.term() == entry.term()
                ? Instant.ofEpochMilli(entry.timeMs() + state.clock.offsetMs())
                : null;
    }

    public int repairs() {
        return Envelope.repairsOf(entry.term());
    }

    /** Returns the id of a new event or message. */
    Origin nextOrigin() {
        return new Origin(replica.group, entry.term(), entry.index(), hidden.nextOrdinal(), state.epoch);
    }
}
