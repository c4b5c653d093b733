package io.flotilla.shards.machine;

import io.flotilla.Problem;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.partition.MeasuredWrites;
import io.flotilla.shards.partition.ParkedMessages;
import io.flotilla.shards.recording.HandlerHost;
import io.flotilla.shards.recording.SlowCalls;
import java.util.List;
import java.util.Optional;

/** The background work of a group's leader, as its state machine sees it. No method blocks. */
public interface LeaderWork extends MeasuredWrites.Listener {
    /** For a state machine without a host. */
    LeaderWork NONE = new LeaderWork() {};

    default void start(long term) {}

    default void stop() {}

    @Override
    default void onWrite(long hash, long bytes) {}

    /** A {@link Step} was applied. */
    default void onStep() {}

    /** A step has left the group with keys that are marked as too large. */
    default void onLargeKeys() {}

    /** The entry with this index has stored events. Lookups may not see it yet. */
    default void onEvents(long index) {}

    /** The entry that is being applied has stored messages, or lets the group deliver them again. */
    default void onMessages() {}

    /** The entry that is being applied has stored a returned message. */
    default void onReturnKept() {}

    /** A delivery in format 4 has left the group with this fence. */
    default void onFence(long fence) {}

    /** The entry with this index has ended the group's service of these hashes. */
    default void onKeysLeft(Ranges hashes, long index) {}

    /** An entry has fired timers, in format 3. */
    default void onTimers(int timers, long tookMs, boolean moreDue) {}

    /** Follows each batch of entries in a group that records its calls: whether timers wait for the leader. */
    default void onTimersDue(boolean due) {}

    /** The group has entities while this build has a state machine, or the reverse. */
    default void onOtherApplication(String problem) {}

    /** Called once. */
    default ParkedMessages parkedMessages() {
        return new ParkedMessages(() -> 0);
    }

    /** Called once. */
    default HandlerHost handlerHost() {
        return new HandlerHost(new SlowCalls(ShardScheduler.SYSTEM), caller -> false, attempt -> {}, names -> false);
    }

    /** A slow timer has ended an entry early, so further timers may be due. */
    default void onSlowTimer() {}

    /**
     * The leader has refused an {@code Opcode.EXTENDED} for lack of disk space, in format 3. The reader is positioned
     * after the kind byte.
     */
    default void onRefused(Wire.Reader command) {}

    /** The last error of a key's events, or with a receiver, of its messages; empty if there is none. */
    default String errorOf(byte[] key, byte[] to) {
        return "";
    }

    /** Describes the faults that delay only some keys. */
    default List<String> warnings() {
        return List.of();
    }

    /** The application has asked this group for the date, now or earlier. */
    default void onClockUse() {}

    /** A command waits for {@link Step.Enable} or {@link Step.Upgrade}. */
    default void onFeaturesNeeded() {}

    /** What the work waits for; empty if it does not. */
    default Optional<Problem> obstacle() {
        return Optional.empty();
    }
}
