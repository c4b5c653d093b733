package io.flotilla.logdb.internal;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.flotilla.buffer.ByteView;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.Comparator;
import jnr.ffi.Pointer;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.BufferProxy;
import org.lmdbjava.DbiFlagSet;
import org.lmdbjava.LmdbException;

/**
 * Passes direct memory to LMDB, and returns LMDB's pages as {@link ByteView}s, without a copy. The proxies of lmdbjava
 * that do so need {@code sun.misc.Unsafe} or a JVM flag. It serves only keys in the default order, and no ranges by
 * prefix.
 */
public final class ByteViewProxy extends BufferProxy<DirectBuffer> {
    public static final BufferProxy<DirectBuffer> INSTANCE = new ByteViewProxy();

    /** The limit of {@link MemorySegment#asByteBuffer}. Only a damaged page exceeds it. */
    private static final int MAX_BUFFER_BYTES = Integer.MAX_VALUE - 8;

    @SuppressWarnings("restricted") // LMDB hands out addresses
    private static final MemorySegment ADDRESS_SPACE = MemorySegment.NULL.reinterpret(Long.MAX_VALUE);

    private ByteViewProxy() {}

    @Override
    protected DirectBuffer allocate() {
        return new ByteView();
    }

    @Override
    protected void deallocate(DirectBuffer buffer) {}

    @Override
    protected @Nullable Pointer in(DirectBuffer buffer, Pointer value) {
        if (buffer.byteArray() != null) {
            throw new IllegalArgumentException("LMDB needs direct memory, and this buffer wraps an array");
        }
        describe(value, buffer.addressOffset(), buffer.capacity());
        return null;
    }

    /** Called to reserve a value, for which LMDB reads only the size. */
    @Override
    protected @Nullable Pointer in(DirectBuffer buffer, int size, Pointer value) {
        describe(value, 0, size);
        return null;
    }

    private static void describe(Pointer value, long address, long size) {
        ADDRESS_SPACE.set(JAVA_LONG, value.address() + STRUCT_FIELD_OFFSET_DATA, address);
        ADDRESS_SPACE.set(JAVA_LONG, value.address() + STRUCT_FIELD_OFFSET_SIZE, size);
    }

    @Override
    protected DirectBuffer out(DirectBuffer buffer, Pointer value) {
        long address = ADDRESS_SPACE.get(JAVA_LONG, value.address() + STRUCT_FIELD_OFFSET_DATA);
        long size = ADDRESS_SPACE.get(JAVA_LONG, value.address() + STRUCT_FIELD_OFFSET_SIZE);
        if (size > MAX_BUFFER_BYTES) {
            throw new LmdbException("a value claims " + size + " bytes, more than a buffer can hold");
        }
        buffer.wrap(ADDRESS_SPACE.asSlice(address, size).asByteBuffer());
        return buffer;
    }

    @Override
    protected byte[] getBytes(DirectBuffer buffer) {
        byte[] bytes = new byte[buffer.capacity()];
        buffer.getBytes(0, bytes);
        return bytes;
    }

    @Override
    public Comparator<DirectBuffer> getComparator(DbiFlagSet flags) {
        return Comparator.comparing(this::getBytes, Arrays::compareUnsigned);
    }

    @Override
    protected boolean containsPrefix(DirectBuffer buffer, DirectBuffer prefix) {
        throw new UnsupportedOperationException("use a cursor instead of a range by prefix");
    }

    @Override
    protected DirectBuffer prefixSuccessor(DirectBuffer buffer) {
        throw new UnsupportedOperationException("use a cursor instead of a range by prefix");
    }
}
