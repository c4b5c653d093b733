package io.flotilla.buffer;

import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Objects;
import org.agrona.BufferUtil;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A movable view of a range of an array or of a {@link ByteBuffer}. It copies nothing, and ignores the buffer's
 * position, limit and byte order. Methods without a {@link ByteOrder} use the platform's.
 *
 * <p>An access outside the range throws {@link IndexOutOfBoundsException}. Several threads may read a view that none
 * of them moves.
 */
public final class ByteView extends DerivedReads {
    private static final VarHandle SHORT = MethodHandles.byteArrayViewVarHandle(short[].class, NATIVE);
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, NATIVE);
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, NATIVE);
    private static final byte[] NO_BYTES = {};

    /** Holds the bytes, unless {@link #memory} does. */
    private byte[] array = NO_BYTES;
    /** A duplicate of the wrapped buffer, in the platform's byte order and without a limit; null for an array. */
    private @Nullable ByteBuffer memory;
    /** The index of the view's first byte in the array or the memory. */
    private int start;

    private int capacity;

    /** An empty view. */
    public ByteView() {}

    public ByteView(byte[] bytes) {
        wrap(bytes);
    }

    public ByteView(ByteBuffer buffer) {
        wrap(buffer);
    }

    public ByteView(DirectBuffer buffer, int offset, int length) {
        wrap(buffer, offset, length);
    }

    @Override
    public void wrap(byte[] bytes) {
        moveTo(bytes, null, 0, bytes.length);
    }

    @Override
    public void wrap(byte[] bytes, int offset, int length) {
        moveTo(bytes, null, Objects.checkFromIndexSize(offset, length, bytes.length), length);
    }

    @Override
    public void wrap(ByteBuffer buffer) {
        wrap(buffer, 0, buffer.capacity());
    }

    @Override
    public void wrap(ByteBuffer buffer, int offset, int length) {
        Objects.checkFromIndexSize(offset, length, buffer.capacity());
        if (buffer.hasArray()) {
            moveTo(buffer.array(), null, buffer.arrayOffset() + offset, length);
        } else {
            moveTo(NO_BYTES, buffer.duplicate().clear().order(NATIVE), offset, length);
        }
    }

    @Override
    public void wrap(DirectBuffer buffer) {
        wrap(buffer, 0, buffer.capacity());
    }

    /** @param buffer another {@code ByteView} */
    @Override
    public void wrap(DirectBuffer buffer, int offset, int length) {
        ByteView other = (ByteView) buffer;
        moveTo(other.array, other.memory, other.at(offset, length), length);
    }

    /** Unsupported, because it would need native access in every program. */
    @Override
    public void wrap(long address, int length) {
        throw new UnsupportedOperationException("a ByteView cannot wrap an address; wrap a ByteBuffer");
    }

    private void moveTo(byte[] newArray, @Nullable ByteBuffer newMemory, int newStart, int length) {
        array = newArray;
        memory = newMemory;
        start = newStart;
        capacity = length;
    }

    /** The index of a range in the array or the memory. */
    private int at(int index, int length) {
        if ((index | length) < 0 || length > capacity - index) {
            throw outOfBounds(index, length);
        }
        return start + index;
    }

    private IndexOutOfBoundsException outOfBounds(int index, int length) {
        return new IndexOutOfBoundsException("index=" + index + " length=" + length + " capacity=" + capacity);
    }

    @Override
    public void boundsCheck(int index, int length) {
        at(index, length);
    }

    @Override
    public int capacity() {
        return capacity;
    }

    @Override
    public int wrapAdjustment() {
        return start;
    }

    /** For an array, this needs Agrona's JVM flag, as do Agrona's own buffers, which call it. */
    @Override
    public long addressOffset() {
        return start
                + (memory == null
                        ? BufferUtil.ARRAY_BASE_OFFSET
                        : MemorySegment.ofBuffer(memory).address());
    }

    @Override
    @SuppressWarnings("NullAway") // callers that have wrapped an array know that there is one
    public byte[] byteArray() {
        return memory == null ? array : null;
    }

    /** A new buffer over the whole wrapped memory, which the caller may position; null for an array. */
    @Override
    public @Nullable ByteBuffer byteBuffer() {
        return memory == null ? null : memory.duplicate();
    }

    @Override
    public byte getByte(int index) {
        int at = at(index, Byte.BYTES);
        return memory == null ? array[at] : memory.get(at);
    }

    @Override
    public short getShort(int index, ByteOrder order) {
        int at = at(index, Short.BYTES);
        short bits = memory == null ? (short) SHORT.get(array, at) : memory.getShort(at);
        return order == NATIVE ? bits : Short.reverseBytes(bits);
    }

    @Override
    public int getInt(int index, ByteOrder order) {
        int at = at(index, Integer.BYTES);
        int bits = memory == null ? (int) INT.get(array, at) : memory.getInt(at);
        return order == NATIVE ? bits : Integer.reverseBytes(bits);
    }

    @Override
    public long getLong(int index, ByteOrder order) {
        int at = at(index, Long.BYTES);
        long bits = memory == null ? (long) LONG.get(array, at) : memory.getLong(at);
        return order == NATIVE ? bits : Long.reverseBytes(bits);
    }

    @Override
    public void getBytes(int index, byte[] to, int offset, int length) {
        int at = at(index, length);
        if (memory == null) {
            System.arraycopy(array, at, to, offset, length);
        } else {
            memory.get(at, to, offset, length);
        }
    }

    @Override
    public void getBytes(int index, ByteBuffer to, int offset, int length) {
        new ByteView(to).putBytes(/* index= */ offset, this, /* offset= */ index, length);
    }

    @Override
    public void getBytes(int index, MutableDirectBuffer to, int offset, int length) {
        to.putBytes(offset, this, index, length);
    }

    public void putByte(int index, byte value) {
        int at = at(index, Byte.BYTES);
        if (memory == null) {
            array[at] = value;
        } else {
            memory.put(at, value);
        }
    }

    public void putShort(int index, short value, ByteOrder order) {
        int at = at(index, Short.BYTES);
        short bits = order == NATIVE ? value : Short.reverseBytes(value);
        if (memory == null) {
            SHORT.set(array, at, bits);
        } else {
            memory.putShort(at, bits);
        }
    }

    public void putInt(int index, int value, ByteOrder order) {
        int at = at(index, Integer.BYTES);
        int bits = order == NATIVE ? value : Integer.reverseBytes(value);
        if (memory == null) {
            INT.set(array, at, bits);
        } else {
            memory.putInt(at, bits);
        }
    }

    public void putLong(int index, long value, ByteOrder order) {
        int at = at(index, Long.BYTES);
        long bits = order == NATIVE ? value : Long.reverseBytes(value);
        if (memory == null) {
            LONG.set(array, at, bits);
        } else {
            memory.putLong(at, bits);
        }
    }

    public void putBytes(int index, byte[] from) {
        putBytes(index, from, 0, from.length);
    }

    public void putBytes(int index, byte[] from, int offset, int length) {
        int at = at(index, length);
        if (memory == null) {
            System.arraycopy(from, offset, array, at, length);
        } else {
            memory.put(at, from, offset, length);
        }
    }

    public void putBytes(int index, DirectBuffer from, int offset, int length) {
        int at = at(index, length);
        if (memory == null) {
            from.getBytes(offset, array, at, length);
        } else if (!(from instanceof ByteView other)) {
            from.getBytes(offset, memory, at, length);
        } else if (other.memory == null) {
            memory.put(at, other.array, other.at(offset, length), length);
        } else {
            memory.put(at, other.memory, other.at(offset, length), length);
        }
    }

    /** Fills a range with {@code value}. */
    public void setMemory(int index, int length, byte value) {
        MemorySegment whole = memory == null ? MemorySegment.ofArray(array) : MemorySegment.ofBuffer(memory);
        whole.asSlice(at(index, length), length).fill(value);
    }
}
