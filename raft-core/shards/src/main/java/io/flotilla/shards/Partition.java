package io.flotilla.shards;

import io.flotilla.rocksdb.WriteView;
import java.time.Duration;

/**
 * The rows, timers, index terms and events of one routing key, as a command or a timer sees them. All changes of one
 * call are atomic, and move with the key. It is valid only during the call that received it.
 *
 * <p>Names and terms have 1 to {@value Shards#MAX_NAME_BYTES} bytes in UTF-8. An argument outside its limits throws
 * {@link IllegalArgumentException}. If a command does not catch that, it is undone, and its caller gets
 * {@code InvalidRequest}.
 *
 * <p>Timers, terms and events need a service from {@link ShardService#builder}. Until the group has enabled them, a
 * command that uses one is undone and refused.
 *
 * @since 0.8
 */
public interface Partition extends PartitionReader, WriteView {
    /** The most bytes of an event. */
    int MAX_EVENT_BYTES = 256 << 10;

    /** The longest delay of a timer. */
    Duration MAX_DELAY = Duration.ofDays(36_500);

    /**
     * Returns the partition behind the view that {@link PartitionMachine#update} has received.
     *
     * @throws ClassCastException for any other view
     */
    static Partition of(WriteView view) {
        return (Partition) view;
    }

    /** As {@link PartitionCommand#revision}. Timers that fire together share one. */
    long revision();

    /** As {@link PartitionCommand#applicationVersion}. */
    int applicationVersion();

    /**
     * Makes {@link PartitionMachine#onTimer} run once after a delay, and replaces a pending timer of this name. A timer
     * can be late, for example after an election, but is never early.
     *
     * @param delay zero to {@link #MAX_DELAY}; it is rounded up to milliseconds
     */
    void setTimer(String name, Duration delay);

    /** Cancels a timer, and returns whether it was pending. */
    boolean cancelTimer(String name);

    /** Lets {@link Shards#find} find this key by a term, until {@link #unindex}. Deleting rows removes no term. */
    void index(String term);

    /** Removes a term of this key, and returns whether the key had it. */
    boolean unindex(String term);

    /**
     * Stores an event until the {@link EventSink} has accepted it.
     *
     * @param event at most {@value #MAX_EVENT_BYTES} bytes; the array is copied
     */
    void emit(byte[] event);
}
