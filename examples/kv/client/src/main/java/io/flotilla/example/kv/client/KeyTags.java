package io.flotilla.example.kv.client;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Finds the part of a key that selects its group in a cluster with {@code --key.tags}. Thread safe. */
public final class KeyTags {
    private KeyTags() {}

    /** Returns the bytes between the first opening brace and the next closing brace; null if there are none. */
    public static byte @Nullable [] tagOf(byte[] key) {
        int start = indexOf(key, '{', 0) + 1;
        int end = indexOf(key, '}', start);
        return end > start && end < key.length ? Arrays.copyOfRange(key, start, end) : null;
    }

    private static int indexOf(byte[] key, char wanted, int from) {
        int i = from;
        while (i < key.length && key[i] != wanted) {
            i++;
        }
        return i;
    }
}
