package io.flotilla.shards;

import io.flotilla.GroupCodec;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.shards.format.Names;
import io.flotilla.shards.partition.OutsideLimits;
import io.flotilla.statemachine.Result;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A {@link PartitionMachine} for the commands and queries of {@link TypedShards}. The rules of that interface apply.
 *
 * <p>The server that receives a client's command refuses it unless the codec can decode it. A committed command that a
 * replica cannot decode stops that replica, so let each new kind of command implement {@link VersionedCommand}.
 */
public abstract class TypedPartitionMachine<C, Q, R> implements PartitionMachine {
    private final GroupCodec<C, Q, R> codec;

    protected TypedPartitionMachine(GroupCodec<C, Q, R> codec) {
        this.codec = Objects.requireNonNull(codec, "codec");
    }

    /** Applies one committed command, and returns its result, which must not be null. */
    protected abstract R apply(C command, Partition partition) throws Exception;

    /** Answers a query. A search leaves out the keys whose answer is null. */
    protected abstract @Nullable R query(Q query, PartitionReader partition) throws Exception;

    /**
     * Returns the result of a command that threw, or returns a message to its sender; see {@link
     * #onFailure(PartitionCommand, Exception, PartitionReader)}. The default rethrows.
     */
    protected R reject(C command, Exception failure, PartitionReader partition) throws Exception {
        throw failure;
    }

    /** Calls the other {@code reject}. It is final, so that a rejection that could write is a compile error. */
    protected final R reject(C command, Exception failure, Partition partition) throws Exception {
        return reject(command, failure, (PartitionReader) partition);
    }

    /**
     * Runs in place of {@code reject}, which the default calls, and may write. <b>If it writes, emits or sends anything
     * for a message, it has settled that message, which then does not return to its sender.</b>
     *
     * <p>Move a {@code reject} that writes to this method, whole. Change it only under a new
     * application version, so that the log replays unchanged.
     */
    protected R rejectAndCompensate(C command, Exception failure, Partition partition) throws Exception {
        return reject(command, failure, partition);
    }

    /**
     * Sends a command to another key, where {@link #apply} gets it exactly once; see {@link Partition#send(byte[],
     * byte[], int)}. A {@link VersionedCommand} needs its version.
     *
     * @param from the partition of the current call
     * @throws IllegalArgumentException if the key is outside its limits, or the codec cannot encode and decode the
     *     message. If the current command does not catch that, it is undone, and its caller gets {@code InvalidRequest}
     */
    protected void send(Partition from, String to, C message) {
        byte[] key = Names.encode("the key of a receiver", Objects.requireNonNullElse(to, ""), OutsideLimits::new);
        byte[] payload;
        try {
            payload = codec.commands().encode(message);
        } catch (Exception e) {
            throw new OutsideLimits(
                    "the codec cannot encode the message: " + e.getClass().getName());
        }
        from.send(key, payload, message instanceof VersionedCommand versioned ? versioned.applicationVersion() : 0);
    }

    @Override
    public final Result update(PartitionCommand command, WriteView partition) throws Exception {
        return encode(apply(codec.commands().decode(command.payload()), Partition.of(partition)));
    }

    @Override
    public final Result onFailure(PartitionCommand command, Exception failure, PartitionReader partition)
            throws Exception {
        return encode(reject(codec.commands().decode(command.payload()), failure, partition));
    }

    @Override
    public final Result compensate(PartitionCommand command, Exception failure, Partition partition) throws Exception {
        return encode(rejectAndCompensate(codec.commands().decode(command.payload()), failure, partition));
    }

    @Override
    public final byte @Nullable [] lookup(byte[] query, ReadView partition) throws Exception {
        R answer = query(codec.queries().decode(query), PartitionReader.of(partition));
        return answer == null ? null : codec.results().encode(answer);
    }

    @Override
    public final void checkCommand(ByteBuffer command, int version) throws Exception {
        if (codec.commands().decode(bytesOf(command)) instanceof VersionedCommand versioned
                && versioned.applicationVersion() > version) {
            throw new IllegalArgumentException("it needs application version " + versioned.applicationVersion()
                    + ", but names " + version + "; send it through TypedShards");
        }
    }

    @Override
    public final void checkQuery(ByteBuffer query) throws Exception {
        codec.queries().decode(bytesOf(query));
    }

    private Result encode(R result) throws Exception {
        return Result.of(codec.results().encode(Objects.requireNonNull(result, "the result of a command")));
    }

    private static byte[] bytesOf(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return bytes;
    }
}
