package io.flotilla.example.kv.api;

import static java.util.Objects.requireNonNullElse;

import io.flotilla.example.kv.client.KeyTags;
import io.flotilla.example.kv.store.KeyFilter;
import java.util.zip.CRC32;

/**
 * Maps a key to its group: CRC32 (IEEE) of the key, modulo the number of groups.
 *
 * @param tags whether only a key's tag is hashed, if it has one. As in Redis Cluster, the tag is the text between the
 *     first opening brace and the next closing brace, unless that text is empty
 */
public record KeyGroups(int count, boolean tags) {
    /** The groups from {@code first} up to, but not including, {@code end}. */
    public record Range(int first, int end) {
        public int size() {
            return end - first;
        }

        public boolean contains(int group) {
            return group >= first && group < end;
        }
    }

    /** The group of {@code key} without key tags, within {@code [0, groups)}. */
    public static long groupOf(byte[] key, int groups) {
        CRC32 crc = new CRC32();
        crc.update(key);
        return crc.getValue() % groups;
    }

    public long groupOf(byte[] key) {
        return groupOf(tags ? requireNonNullElse(KeyTags.tagOf(key), key) : key, count);
    }

    /** The groups that can hold matching keys: one for a key or a prefix with a complete tag, and otherwise all. */
    public Range groupsOf(KeyFilter filter) {
        if (filter.exact() || (tags && KeyTags.tagOf(filter.prefix()) != null)) {
            int group = (int) groupOf(filter.prefix());
            return new Range(group, group + 1);
        }
        return new Range(0, count);
    }
}
