package io.flotilla.example.kv.api;

import java.util.zip.CRC32;

/** Maps a key to its group: CRC32 (IEEE) of the key, modulo the number of groups. */
public final class KeyGroups {
    private KeyGroups() {}

    /** The group of {@code key}, within {@code [0, groups)}. */
    public static long groupOf(byte[] key, int groups) {
        CRC32 crc = new CRC32();
        crc.update(key);
        return crc.getValue() % groups;
    }
}
