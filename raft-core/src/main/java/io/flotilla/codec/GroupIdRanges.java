package io.flotilla.codec;

import io.flotilla.spi.BadFrameException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * A set of group ids, encoded as {@code i32 count, count × (i64 first, i64 last)}.
 *
 * @param bounds the first and the last id of each range, ascending
 */
public record GroupIdRanges(List<Long> bounds) {
    public static final int MAX_RANGES = 1024;

    public GroupIdRanges {
        bounds = List.copyOf(bounds);
    }

    /** The set of these distinct ids. Beyond {@link #MAX_RANGES} ranges, the highest ids are left out. */
    public static GroupIdRanges of(List<Long> groupIds) {
        List<Long> bounds = new ArrayList<>();
        for (long id : groupIds.stream().sorted().toList()) {
            if (!bounds.isEmpty() && bounds.get(bounds.size() - 1) == id - 1) {
                bounds.set(bounds.size() - 1, id);
            } else if (bounds.size() < 2 * MAX_RANGES) {
                Collections.addAll(bounds, id, id);
            }
        }
        return new GroupIdRanges(bounds);
    }

    public boolean contains(long groupId) {
        int found = Collections.binarySearch(bounds, groupId);
        return found >= 0 || (-found - 1) % 2 == 1;
    }

    int length() {
        return Integer.BYTES + bounds.size() * Long.BYTES;
    }

    void appendTo(FrameBuffer frame) {
        frame.appendInt(bounds.size() / 2);
        bounds.forEach(frame::appendLong);
    }

    /** Reads the ranges, which end the record. */
    static GroupIdRanges read(PayloadReader body) throws BadFrameException {
        int count = body.readInt();
        if (count < 0 || count > MAX_RANGES) {
            throw new BadFrameException("a group list has 0 to " + MAX_RANGES + " ranges, found " + count);
        }
        List<Long> bounds = new ArrayList<>();
        for (int i = 0; i < 2 * count; i++) {
            bounds.add(body.readLong());
            if (i > 0 && bounds.get(i) < bounds.get(i - 1)) {
                throw new BadFrameException("the ranges of a group list must ascend, found " + bounds.get(i) + " after "
                        + bounds.get(i - 1));
            }
        }
        body.requireEnd();
        return new GroupIdRanges(bounds);
    }
}
