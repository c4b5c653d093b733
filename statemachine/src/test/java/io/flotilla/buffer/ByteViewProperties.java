package io.flotilla.buffer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIndexOutOfBoundsException;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

/** A view of the middle of an array or of direct memory, beside a plain {@link ByteBuffer}. */
class ByteViewProperties {
    private static final int MARGIN = 3;
    private static final int BYTES = 32;

    @Property(tries = 200)
    void numbersAreWrittenAndReadAsByAByteBuffer(
            @ForAll boolean direct,
            @ForAll boolean bigEndian,
            @ForAll @IntRange(max = BYTES - 15) int index,
            @ForAll long value) {
        ByteOrder order = bigEndian ? ByteOrder.BIG_ENDIAN : ByteOrder.LITTLE_ENDIAN;
        ByteBuffer memory = allocate(direct);
        ByteView view = middleOf(memory);
        ByteBuffer expected = allocate(false).order(order).position(MARGIN + index);
        expected.put((byte) value).putShort((short) value).putInt((int) value).putLong(value);

        view.putByte(index, (byte) value);
        view.putShort(index + 1, (short) value, order);
        view.putInt(index + 3, (int) value, order);
        view.putLong(index + 7, value, order);

        assertThat(view.getByte(index)).isEqualTo((byte) value);
        assertThat(view.getShort(index + 1, order)).isEqualTo((short) value);
        assertThat(view.getInt(index + 3, order)).isEqualTo((int) value);
        assertThat(view.getLong(index + 7, order)).isEqualTo(value);
        assertThat(memory.clear()).isEqualTo(expected.clear());
    }

    @Property(tries = 200)
    void copiesKeepTheBytesAndStayInTheirRange(
            @ForAll boolean fromDirect, @ForAll boolean toDirect, @ForAll @Size(max = BYTES - 2) byte[] bytes) {
        ByteView from = middleOf(allocate(fromDirect));
        ByteBuffer memory = allocate(toDirect);
        ByteView to = middleOf(memory);
        byte[] expected = new byte[memory.capacity()];
        Arrays.fill(expected, MARGIN, MARGIN + BYTES, (byte) 7);
        System.arraycopy(bytes, 0, expected, MARGIN + 2, bytes.length);

        from.putBytes(1, bytes);
        to.setMemory(0, BYTES, (byte) 7);
        to.putBytes(2, from, 1, bytes.length);

        assertThat(memory.clear()).isEqualTo(ByteBuffer.wrap(expected));
    }

    @Property
    void accessOutsideTheViewIsRefused(@ForAll boolean direct) {
        ByteView view = middleOf(allocate(direct));

        for (int index : new int[] {Integer.MIN_VALUE, -1, BYTES - 3, Integer.MAX_VALUE}) {
            assertThatIndexOutOfBoundsException().isThrownBy(() -> view.getInt(index));
            assertThatIndexOutOfBoundsException().isThrownBy(() -> view.putBytes(index, new byte[4]));
            assertThatIndexOutOfBoundsException().isThrownBy(() -> new ByteView(view, index, 4));
            assertThatIndexOutOfBoundsException().isThrownBy(() -> view.getStringWithoutLengthUtf8(4, index));
        }
    }

    private static ByteBuffer allocate(boolean direct) {
        int size = BYTES + 2 * MARGIN;
        return direct ? ByteBuffer.allocateDirect(size) : ByteBuffer.allocate(size);
    }

    /** Neither the buffer's limit nor a later change to it concerns the view. */
    private static ByteView middleOf(ByteBuffer memory) {
        ByteView view = new ByteView();
        view.wrap(memory.limit(2).position(1), MARGIN, BYTES);
        memory.limit(0);
        return view;
    }
}
