package io.flotilla.spi;

import java.util.Arrays;

/**
 * A frame as a list of byte ranges, which avoids copying large blocks. Its owner reuses it after each send. Not thread
 * safe.
 */
public final class FrameParts {
    private static final int INITIAL_PARTS = 8;

    private byte[][] arrays = new byte[INITIAL_PARTS][];
    private int[] offsets = new int[INITIAL_PARTS];
    private int[] lengths = new int[INITIAL_PARTS];
    private int count;
    private int totalLength;
    private boolean control;

    /** Starts a new frame. Control frames are sent ahead of queued data frames. */
    public void reset(boolean isControl) {
        Arrays.fill(arrays, 0, count, null);
        count = 0;
        totalLength = 0;
        control = isControl;
    }

    /** Appends a byte range, which must not be modified until the frame is sent. */
    public void add(byte[] array, int offset, int length) {
        if (count == arrays.length) {
            arrays = Arrays.copyOf(arrays, count * 2);
            offsets = Arrays.copyOf(offsets, count * 2);
            lengths = Arrays.copyOf(lengths, count * 2);
        }
        arrays[count] = array;
        offsets[count] = offset;
        lengths[count] = length;
        count++;
        totalLength += length;
    }

    public boolean isControl() {
        return control;
    }

    public int count() {
        return count;
    }

    public int totalLength() {
        return totalLength;
    }

    public byte[] array(int part) {
        return arrays[part];
    }

    public int offset(int part) {
        return offsets[part];
    }

    public int length(int part) {
        return lengths[part];
    }
}
