package io.flotilla.rocksdb;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/** The order and the hashes of stored keys. */
final class Keys {

    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private Keys() {}

    /** False for the bound above all keys. */
    static boolean isStored(byte[] key) {
        return key[0] == KeySpace.FIRST_BYTE;
    }

    /** The smallest key above {@code key}. */
    static byte[] after(byte[] key) {
        return Arrays.copyOf(key, key.length + 1);
    }

    static boolean isBefore(byte[] key, byte[] other) {
        return Arrays.compareUnsigned(key, other) < 0;
    }

    static byte[] min(byte[] key, byte[] other) {
        return isBefore(other, key) ? other : key;
    }

    /** Mixes all bytes into 64 bits. Nothing stored depends on it. */
    static long hash(byte[] key) {
        long mixed = key.length;
        int i = 0;
        for (; i + Long.BYTES <= key.length; i += Long.BYTES) {
            mixed = mix(mixed + (long) LONGS.get(key, i));
        }
        long rest = 0;
        for (; i < key.length; i++) {
            rest = rest << Byte.SIZE | (key[i] & 0xff);
        }
        return mix(mix(mixed + rest));
    }

    private static long mix(long bits) {
        long product = bits * 0x9e3779b97f4a7c15L;
        return product ^ (product >>> Integer.SIZE);
    }
}
