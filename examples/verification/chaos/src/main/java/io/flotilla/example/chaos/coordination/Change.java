package io.flotilla.example.chaos.coordination;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import org.jspecify.annotations.Nullable;

/** One write of a key. The value of a deletion is null. */
record Change(String key, @Nullable String value, long revision) {
    static Change of(byte @Nullable [] key, byte @Nullable [] value, long revision) {
        return new Change(
                new String(requireNonNull(key), UTF_8), value == null ? null : new String(value, UTF_8), revision);
    }

    int group() {
        return Keys.groupOf(key);
    }
}
