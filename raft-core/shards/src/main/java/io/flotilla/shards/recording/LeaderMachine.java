package io.flotilla.shards.recording;

import io.flotilla.FlotillaException;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.shards.Event;
import io.flotilla.shards.Partition;
import io.flotilla.shards.PartitionCommand;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.ReturnedMessage;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.partition.OutsideLimits;
import io.flotilla.statemachine.Result;
import java.util.Set;
import java.util.function.Predicate;

/**
 * An application that only the leader runs. Its calls need not be deterministic, and can run more than once. They may
 * throw anything:
 *
 * <ul>
 *   <li>{@link FlotillaException.Rejected} is a final result.
 *   <li>{@link OutsideLimits} and {@link FlotillaException.Unsupported} reach a caller as an invalid or an unsupported
 *       request.
 *   <li>Anything else is a bug, and reaches a caller as {@link FlotillaException.CallFailed}.
 * </ul>
 *
 * <p>A message or a timer is retried after each failure but a rejection.
 */
public interface LeaderMachine extends PartitionMachine {
    /** The problem of a build whose service was created with the other kind of application. */
    static String otherKind(boolean buildHasEntities) {
        return (buildHasEntities
                        ? "this build has entities, but its service was created with a PartitionMachine"
                        : "this build has a PartitionMachine, but its service was created with entities")
                + "; start the build that fits the data, or give this build a new cluster";
    }

    /** The envelope of an exception that is no bug. */
    static byte[] resultOf(RuntimeException expected) {
        if (expected instanceof FlotillaException.Rejected rejection) {
            return Envelope.rejection(rejection);
        }
        String reason = Failures.shorten(String.valueOf(expected.getMessage()), Envelope.MAX_REASON_CHARS);
        return expected instanceof OutsideLimits ? Envelope.error(reason) : Envelope.unsupported(reason);
    }

    /**
     * The bytes that all spellings of a client's command share. It runs no code of the application, and never throws.
     */
    byte[] canonicalForm(byte[] command);

    /** Runs a client's command, and returns the answer. */
    byte[] call(byte[] command, Recorder partition) throws Exception;

    void receive(byte[] message, Recorder partition) throws Exception;

    void fire(byte[] message, Recorder partition) throws Exception;

    /** Handles a message that its receiver has rejected. After a rejection, the partition keeps the message. */
    void takeBack(byte[] message, byte[] receiver, FlotillaException.Rejected reason, Recorder partition)
            throws Exception;

    /** Whether a query is for other keys than this one, and so has no answer. It runs no code of the application. */
    boolean skips(byte[] query, byte[] key);

    /** Whether the sender has a handler for this message if it returns. It runs no code of the application. */
    boolean takesBack(byte[] sender, byte[] receiver, byte[] message);

    BuildNames names();

    /**
     * Why an event must wait; empty if this build may deliver it. It runs no code of the application.
     *
     * @param mustWait whether work with these unknown names is left to another server
     */
    String obstacleOf(Event event, Predicate<Set<String>> mustWait);

    /** The machine without the observers of a test. */
    default LeaderMachine unwrapped() {
        return this;
    }

    // Only a group that does not record its calls reaches the following methods. They quarantine the replica.

    @Override
    default Result update(PartitionCommand command, WriteView partition) {
        throw new IllegalStateException(otherKind(true));
    }

    @Override
    default void onTimer(String name, Partition partition) {
        throw new IllegalStateException(otherKind(true));
    }

    @Override
    default boolean onUndeliverable(ReturnedMessage message, Partition partition) {
        throw new IllegalStateException(otherKind(true));
    }
}
