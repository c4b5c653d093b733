package io.flotilla;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Objects;

/**
 * Converts values to bytes and back. Implementations must be thread safe and must not block. Neither method may return
 * null; use a type such as {@link java.util.Optional} for an absent value.
 */
public interface Codec<T> {
    /** Encodes a value. The array must not be modified afterwards. */
    byte[] encode(T value) throws Exception;

    /** Decodes the output of {@link #encode}, without modifying it. */
    T decode(byte[] bytes) throws Exception;

    /** Writes the fields of a value. */
    @FunctionalInterface
    interface Writer<T> {
        void write(T value, DataOutput out) throws IOException;
    }

    /** Reads the fields that a {@link Writer} wrote. */
    @FunctionalInterface
    interface Reader<T> {
        T read(DataInput in) throws IOException;
    }

    /** Writes an array with its length, for {@link #readBytes}. */
    static void writeBytes(byte[] bytes, DataOutput out) throws IOException {
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    /**
     * Reads an array of {@link #writeBytes}. It allocates only as the bytes arrive, so a false length cannot exhaust
     * the heap.
     *
     * @throws IOException if the length is negative, or the input ends first
     */
    static byte[] readBytes(DataInput in) throws IOException {
        int length = in.readInt();
        if (length < 0) {
            throw new IOException("an array has the negative length " + length + "; use the codec that wrote it");
        }
        byte[] bytes = new byte[0];
        while (bytes.length < length) {
            int read = bytes.length;
            bytes = Arrays.copyOf(bytes, (int) Math.min(length, 2L * read + 4_096));
            in.readFully(bytes, read, bytes.length - read);
        }
        return bytes;
    }

    /** Returns a codec that uses data streams. Decoding fails unless {@code reader} consumes all bytes. */
    static <T> Codec<T> of(Writer<T> writer, Reader<T> reader) {
        Objects.requireNonNull(writer, "writer");
        Objects.requireNonNull(reader, "reader");
        return new Codec<>() {
            @Override
            public byte[] encode(T value) throws IOException {
                var bytes = new ByteArrayOutputStream();
                writer.write(value, new DataOutputStream(bytes));
                return bytes.toByteArray();
            }

            @Override
            public T decode(byte[] bytes) throws IOException {
                var in = new ByteArrayInputStream(bytes);
                T value = reader.read(new DataInputStream(in));
                if (in.available() > 0) {
                    throw new IOException(in.available() + " of " + bytes.length
                            + " bytes were not read; use the codec that wrote them");
                }
                return value;
            }
        };
    }
}
