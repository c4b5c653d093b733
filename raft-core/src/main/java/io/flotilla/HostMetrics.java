package io.flotilla;

import org.jspecify.annotations.Nullable;

/**
 * Receives a host's measurements; see {@link io.flotilla.config.NodeHostConfig.Builder#metrics}. Methods are called
 * concurrently on the engine's threads, so they must be fast and must not block. Exceptions are logged once and
 * otherwise ignored. Totals and current values, such as elections, queue depths, lag and disk use, are in {@link
 * NodeHost#info()}.
 */
public interface HostMetrics {
    /** The kinds of request that are counted. */
    enum Operation {
        PROPOSAL,
        READ
    }

    /** Values that are measured once per batch. */
    enum Sample {
        /**
         * Nanoseconds that a batch's oldest proposal waited on the leader's host, from its submission to its append.
         * If proposals that queued up together fill several batches, each batch counts from the first submission.
         */
        QUEUE_NS,
        /** Nanoseconds of one durable write of the log store. */
        FSYNC_NS,
        /** Nanoseconds from the leader's append until the batch is committed and handed to the state machine. */
        REPLICATION_NS,
        /** Nanoseconds that applying one batch took, including callbacks that ran on the apply thread. */
        APPLY_NS,
        /** Proposals in one appended batch. */
        APPEND_ENTRIES,
        /** The number of replica log writes that were combined into one durable write. */
        FSYNC_WRITES,
        /** Entries in one applied batch. */
        APPLY_ENTRIES
    }

    /**
     * Called when a request that was made on this host has ended. Internal retries and stale reads are not counted.
     *
     * @param failure null if it succeeded
     */
    default void onRequest(Operation operation, @Nullable FlotillaException failure) {}

    /** Records one measurement. */
    default void onSample(Sample sample, long value) {}
}
