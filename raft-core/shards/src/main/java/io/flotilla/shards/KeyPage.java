package io.flotilla.shards;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A part of the routing keys, from {@link Shards#keys}. The caller owns the arrays.
 *
 * @param keys may be short or empty, even if more follow
 * @param next where the next page starts; null after the last one
 */
@SuppressWarnings("ArrayRecordComponent") // compare the arrays, not the records
public record KeyPage(List<byte[]> keys, byte @Nullable [] next) {
    public KeyPage {
        keys = List.copyOf(keys);
    }
}
