package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
import io.flotilla.LogPosition;
import io.flotilla.model.ReplicaKey;
import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * The wire format of a request or response of a {@link HostService}. Numbers are big endian unless stated otherwise.
 */
public record ServiceCodec<T>(Function<T, byte[]> encoder, Function<ByteBuffer, T> decoder) {
    public static final ServiceCodec<byte[]> BYTES = new ServiceCodec<>(bytes -> bytes, ServiceCodec::remaining);
    public static final ServiceCodec<Long> LONG = new ServiceCodec<>(value -> longs(value), ByteBuffer::getLong);
    public static final ServiceCodec<Boolean> BOOLEAN = oneOf(List.of(false, true));
    public static final ServiceCodec<ReplicaKey> REPLICA = new ServiceCodec<>(
            key -> longs(key.groupId(), key.replicaId()), in -> new ReplicaKey(in.getLong(), in.getLong()));

    public static final ServiceCodec<LogPosition> POSITION =
            new ServiceCodec<>(LogPosition::toBytes, in -> LogPosition.fromBytes(remaining(in)));

    /** One byte: the value's position in {@code values}. */
    public static <T> ServiceCodec<T> oneOf(List<T> values) {
        return new ServiceCodec<>(value -> new byte[] {(byte) values.indexOf(value)}, in -> values.get(in.get()));
    }

    /** Any number of these values, up to the end of the message. */
    public ServiceCodec<List<T>> repeated() {
        return new ServiceCodec<>(values -> concat(values.stream().map(encoder).toArray(byte[][]::new)), in -> {
            List<T> values = new ArrayList<>();
            while (in.hasRemaining()) {
                values.add(decoder.apply(in));
            }
            return values;
        });
    }

    public static byte[] longs(long... values) {
        ByteBuffer out = ByteBuffer.allocate(Long.BYTES * values.length);
        out.asLongBuffer().put(values);
        return out.array();
    }

    public static byte[] concat(byte[]... parts) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            out.writeBytes(part);
        }
        return out.toByteArray();
    }

    public static byte[] remaining(ByteBuffer in) {
        byte[] bytes = new byte[in.remaining()];
        in.get(bytes);
        return bytes;
    }

    /** Throws {@link FlotillaException.InvalidRequest} if the bytes are malformed. */
    public T decode(String service, byte[] bytes) {
        try {
            return decoder.apply(ByteBuffer.wrap(bytes));
        } catch (BufferUnderflowException | IndexOutOfBoundsException e) {
            throw new FlotillaException.InvalidRequest(
                    "malformed message of " + bytes.length + " bytes for the service " + service + ": " + e);
        }
    }
}
