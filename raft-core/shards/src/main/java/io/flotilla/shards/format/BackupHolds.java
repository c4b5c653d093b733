package io.flotilla.shards.format;

import java.util.stream.IntStream;

/**
 * Divides {@link ShardMap#suspension} into slots, so that each backup renews and ends only its own suspension. A slot
 * is 0 while it is free, and changes with each sign of life.
 */
public final class BackupHolds {
    public static final int MAX_BACKUPS = 5;
    /** The slot that the backups share while they wait for a move to end. */
    public static final int WAITING = MAX_BACKUPS;

    private static final int FIRST_BITS = 33;
    private static final int OTHER_BITS = 6;
    private static final int TOKEN_SLOT_SHIFT = 60;

    /** @param number that of the map when the backup began */
    public record Token(long number, int slot) {
        public static Token of(long bits) {
            return new Token(bits & ((1L << TOKEN_SLOT_SHIFT) - 1), slotOf(bits >>> TOKEN_SLOT_SHIFT));
        }

        /** The text must be a decimal number. */
        public static Token parse(String text) {
            long number = Long.parseLong(text);
            return new Token(
                    number, slotOf(text.length() - Long.toString(number).length()));
        }

        private static int slotOf(long value) {
            return (int) Math.min(value, MAX_BACKUPS - 1);
        }

        public long bits() {
            return number | ((long) slot << TOKEN_SLOT_SHIFT);
        }

        /** The slot is the count of leading zeros. */
        public String text() {
            return "0".repeat(slot) + number;
        }
    }

    /** The signs of life that the map's leader has seen, and since when. */
    private final long[] signs = new long[WAITING + 1];

    private final long[] sinceMs = new long[WAITING + 1];

    /** Returns -1 if there is none. */
    public static int freeSlot(ShardMap map) {
        return IntStream.range(0, MAX_BACKUPS)
                .filter(slot -> !isHeld(map, slot))
                .findFirst()
                .orElse(-1);
    }

    public static void renew(ShardMap map, int slot) {
        int shift = Long.numberOfTrailingZeros(mask(slot));
        long most = mask(slot) >>> shift;
        long sign = 1 + map.version % most;
        long next = sign << shift == (map.suspension & mask(slot)) ? 1 + sign % most : sign;
        map.suspension = (map.suspension & ~mask(slot)) | (next << shift);
    }

    /** For a caller that does not name its slot. */
    public static void renewAll(ShardMap map) {
        for (int slot = 0; slot < MAX_BACKUPS; slot++) {
            if (isHeld(map, slot) || map.suspension == 0) {
                renew(map, slot);
            }
        }
    }

    public static void end(ShardMap map, int slot) {
        map.suspension &= ~mask(slot);
    }

    /** Call it for each map that the leader reads. Returns the bits of the slots that have been silent for too long. */
    public long expired(ShardMap map, long nowMs, long limitMs) {
        long expired = 0;
        for (int slot = 0; slot < signs.length; slot++) {
            long sign = map.isStill() ? map.suspension & mask(slot) : 0;
            if (sign != signs[slot]) {
                signs[slot] = sign;
                sinceMs[slot] = nowMs;
            }
            expired |= nowMs - sinceMs[slot] < limitMs ? 0 : sign;
        }
        return expired;
    }

    private static boolean isHeld(ShardMap map, int slot) {
        return (map.suspension & mask(slot)) != 0;
    }

    private static long mask(int slot) {
        return slot == 0 ? (1L << FIRST_BITS) - 1 : ((1L << OTHER_BITS) - 1) << (FIRST_BITS + OTHER_BITS * (slot - 1));
    }
}
