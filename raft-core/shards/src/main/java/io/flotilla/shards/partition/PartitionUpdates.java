package io.flotilla.shards.partition;

import io.flotilla.shards.PartitionCommand;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.ReturnedMessage;
import io.flotilla.shards.format.Delivery;
import io.flotilla.shards.format.Delivery.Verdict;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.statemachine.CommandFailedException;
import io.flotilla.statemachine.DamagedStateException;
import io.flotilla.statemachine.Result;
import java.util.Arrays;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs the application's commands and messages on this replica. */
public record PartitionUpdates(PartitionMachine application, CallWatch watch) implements Calls {
    @Override
    public @Nullable Result update(Scope scope, Envelope.Header header, long hash, byte[] payload) {
        if (header.requestId().length == 0) {
            return runCommand(scope, hash, header.key(), payload);
        }
        return RequestIds.once(
                scope,
                header,
                hash,
                RequestIds.digestOf(payload),
                () -> runCommand(scope, hash, header.key(), payload));
    }

    /**
     * Applies a message as a command. A message that the application rejects is refused, and so returns to its sender,
     * unless the application has compensated for it.
     */
    @Override
    public Verdict receive(Scope scope, long hash, Delivery.Item message, int position) {
        scope.hidden.setSavepoint();
        PartitionChanges partition = new PartitionChanges(application, scope, hash, message.to(), message.from());
        try {
            if (run(scope, partition, message.payload().clone(), message::payload) == null) {
                return Verdict.WAIT;
            }
        } catch (OutsideLimits e) {
            return Verdict.refused(String.valueOf(e.getMessage()));
        }
        PartitionChanges.Rejection rejection = partition.rejection();
        if (rejection == null) {
            return Verdict.DONE;
        }
        // The exception's own text could differ between replicas.
        String failure = rejection.failure().getClass().getName();
        if (!scope.state.isFormat4()) {
            watch.onUnreturned(message, failure, "the group is not in format 4 yet");
        } else if (scope.store.bytes() > rejection.writtenBytes()) {
            watch.onUnreturned(message, failure, "the rejection has changed or sent something");
            scope.hidden.totals().handledRejections++;
        } else {
            return Verdict.refused("the receiver has rejected it, because of " + failure);
        }
        return Verdict.DONE;
    }

    @Override
    public void giveBack(Scope scope, byte[] row, byte[] value, String reason, int position) {
        StoredMessage message = StoredMessage.decode(value);
        byte[] key = HiddenKeys.routingKey(row);
        PartitionChanges partition = new PartitionChanges(application, scope, RowKeys.hashOf(row), key, null);
        scope.hidden.setSavepoint();
        boolean handled = false;
        long startMs = watch.nowMs();
        try {
            handled = application.onUndeliverable(
                    new ReturnedMessage(
                            message.id().text(),
                            message.to().clone(),
                            message.payload().clone(),
                            reason),
                    partition);
        } catch (OutsideLimits e) {
            // the partition keeps the message
        } catch (DamagedStateException e) {
            throw e;
        } catch (Throwable e) { // user code may throw anything
            if (e instanceof Error || !partition.mustWait()) {
                throw new CommandFailedException("a returned message of key " + RowKeys.describe(key), e);
            }
        }
        watch.end(CallWatch.Kind.MESSAGE, partition, startMs);
        if (!handled || partition.mustWait()) {
            scope.hidden.rollbackToSavepoint();
        }
        if (!partition.mustWait()) {
            scope.hidden.endReturn(row, value, handled ? null : reason, false);
        }
    }

    private @Nullable Result runCommand(Scope scope, long hash, byte[] key, byte[] payload) {
        try {
            return run(scope, new PartitionChanges(application, scope, hash, key, null), payload, () -> {
                byte[] entry = scope.entry.copyBytes();
                return Arrays.copyOfRange(entry, entry.length - payload.length, entry.length);
            });
        } catch (OutsideLimits e) {
            return Result.of(Envelope.error(String.valueOf(e.getMessage())));
        }
    }

    /**
     * Undoes the call if it returns null, or throws {@link OutsideLimits}.
     *
     * @param original gives the payload again, because the update owns its array and may change it
     */
    private @Nullable Result run(Scope scope, PartitionChanges partition, byte[] payload, Supplier<byte[]> original) {
        long startMs = watch.nowMs();
        try {
            Result result = updateOrReject(scope, partition, payload, original);
            watch.end(partition.sender() == null ? CallWatch.Kind.COMMAND : CallWatch.Kind.MESSAGE, partition, startMs);
            if (!partition.mustWait()) {
                return result.data() == null ? result : new Result(result.value(), Envelope.answer(result.data()));
            }
        } catch (DamagedStateException e) {
            throw e;
        } catch (OutsideLimits e) {
            scope.hidden.rollbackToSavepoint();
            throw e;
        } catch (Throwable e) { // user code may throw anything
            if (e instanceof Error || !partition.mustWait()) {
                throw new CommandFailedException("key " + RowKeys.describe(partition.key()), e);
            }
        }
        scope.hidden.rollbackToSavepoint();
        return null;
    }

    private Result updateOrReject(Scope scope, PartitionChanges partition, byte[] payload, Supplier<byte[]> original)
            throws Exception {
        int version = partition.applicationVersion();
        try {
            return application.update(
                    new PartitionCommand(partition.key(), payload, partition.revision(), version), partition);
        } catch (DamagedStateException | OutsideLimits e) {
            throw e;
        } catch (Exception e) {
            if (partition.mustWait()) {
                throw e;
            }
            scope.hidden.rollbackToSavepoint(); // throws if the storage has failed
            partition.onRejection(e);
            return application.compensate(
                    new PartitionCommand(partition.key(), original.get(), partition.revision(), version), e, partition);
        }
    }
}
