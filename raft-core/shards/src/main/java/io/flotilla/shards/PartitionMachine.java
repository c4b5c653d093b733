package io.flotilla.shards;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.statemachine.Result;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A state machine that sees one partition at a time: the rows of one routing key. Partitions move between groups, so
 * keep no replicated state in its fields. {@link TypedPartitionMachine} adds codecs.
 *
 * <p>The methods that change a partition must be deterministic, and run one at a time for each instance.
 */
public interface PartitionMachine {
    /**
     * Applies one committed command. An exception goes to {@link #onFailure(PartitionCommand, Exception,
     * PartitionReader)}, which by default stops all keys of the group, so reject an invalid command through its result.
     *
     * @param partition {@link Partition#of} gives its timers, index terms and events
     */
    Result update(PartitionCommand command, WriteView partition) throws Exception;

    /**
     * Answers a query. It may overlap updates and other lookups. An exception fails only this read.
     *
     * @param partition {@link PartitionReader#of} gives its routing key
     */
    byte @Nullable [] lookup(byte[] query, ReadView partition) throws Exception;

    /**
     * Handles a timer of {@link Partition#setTimer}, which is no longer pending. An exception goes to
     * {@link #onTimerFailure}. The default throws.
     */
    default void onTimer(String name, Partition partition) throws Exception {
        throw new IllegalStateException(getClass().getName() + " has set a timer; override onTimer");
    }

    /**
     * Returns the result of a command that threw, after its changes were undone. It is never called for an
     * {@link Error} or a failure of the storage.
     *
     * <p>Return only for exceptions that every replica throws alike, or the replicas diverge. For the same reason, a
     * fix that lets such a command succeed needs a new application version.
     *
     * <p>For a message, the result is dropped, and the message returns to its sender's {@link #onUndeliverable}.
     *
     * @throws Exception to quarantine the replica until its next start, as the default does
     */
    default Result onFailure(PartitionCommand command, Exception failure, PartitionReader partition) throws Exception {
        throw failure;
    }

    /**
     * Makes an {@code onFailure} that takes a {@link Partition} a compile error, because nothing would call it.
     *
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
    default void onFailure(PartitionCommand command, Exception failure, Partition partition) {
        throw new UnsupportedOperationException("call compensate, or pass a PartitionReader");
    }

    /**
     * Runs in place of {@code onFailure}, which the default calls, and may write. <b>If it writes, emits or sends
     * anything for a message, it has settled that message, which then does not return to its sender.</b>
     *
     * <p>Move an {@code onFailure} that writes to this method, whole. Change it only under a new
     * application version, so that the log replays unchanged.
     */
    default Result compensate(PartitionCommand command, Exception failure, Partition partition) throws Exception {
        return onFailure(command, failure, (PartitionReader) partition);
    }

    /** As {@link #compensate}, for a timer. If it returns, the timer counts as fired. */
    default void onTimerFailure(String name, Exception failure, Partition partition) throws Exception {
        throw failure;
    }

    /**
     * Checks a command of a client or of the sink before it reaches a log. A service from {@link ShardService#builder}
     * calls it on an instance of its own, on several threads at once. It must not block. The bytes come from a client,
     * so compare a length with the remaining bytes before you allocate it.
     *
     * @param command read-only, and valid during the call
     * @param version the application version that the command says it needs; 0 for none
     * @throws Exception to refuse it with {@code InvalidRequest}; the client gets the message
     */
    default void checkCommand(ByteBuffer command, int version) throws Exception {}

    /** As {@link #checkCommand}, for a query. */
    default void checkQuery(ByteBuffer query) throws Exception {}

    /**
     * As {@link #checkCommand}, which is the default, for a message of {@link Partition#send}. It also runs within the
     * sender's command, so it must be deterministic.
     *
     * @throws Exception to refuse the sender's command with {@code InvalidRequest}. A later build that throws for a
     *     pending message returns it to its sender
     */
    default void checkMessage(ByteBuffer message, int version) throws Exception {
        checkCommand(message, version);
    }

    /**
     * Handles a message of this partition that its receiver will never apply, because it was {@linkplain
     * #onFailure(PartitionCommand, Exception, PartitionReader) rejected}, cannot be decoded or breaks a limit of {@link
     * Partition}. It is called once for the message. An exception stops the group.
     *
     * @return true if the message is handled. Otherwise this call's changes are undone, and the partition keeps the
     *     message for {@code flotilla events}, as with the default
     */
    default boolean onUndeliverable(ReturnedMessage message, Partition partition) throws Exception {
        return false;
    }
}
