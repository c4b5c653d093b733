package io.flotilla.host.names;

import io.flotilla.codec.GroupUid;

/**
 * The id of a restored group shows which call has made it, so a repetition is recognized without a stored record, also
 * after a repair or a backup. Below the bit of {@link NameServices#FIRST_ID}, it has 32 bits of a hash of the call, and
 * 20 random bits. So another group passes for the call's own once in 2<sup>32</sup> times.
 */
public final class RestoredIds {
    private static final long RANDOM_BITS = (1L << 20) - 1;
    private static final long HASH_BITS = (NameServices.FIRST_ID - 1) & ~RANDOM_BITS;

    private RestoredIds() {}

    /** Returns an id for the call's new group. The arguments are those of {@link NameServices.Restore}. */
    static long of(long random, String name, long expectedId, long fingerprint) {
        long salt = random & RANDOM_BITS;
        long hash = GroupUid.ofImport(fingerprint, expectedId, name.hashCode(), salt);
        return NameServices.FIRST_ID | (hash & HASH_BITS) | salt;
    }

    /** Whether a call with the same name, file and expected id has made this group. */
    public static boolean isMadeBy(long groupId, NameServices.Restore call) {
        return groupId != call.expectedId()
                && groupId == of(groupId, call.group().name(), call.expectedId(), call.fingerprint());
    }
}
