package io.flotilla.shards.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;

/**
 * How a group reports the keys that take most of its time. Its warning has no key, because any client may read that.
 * The keys are items of its backlog, for administrators. They have the kind {@code SLOW}.
 */
public final class BusyKeys {

    private static final byte[] NAME = "busy".getBytes(UTF_8);
    private static final byte[] NOTHING = {};

    private BusyKeys() {}

    public static String warning(int keys, long percent) {
        return "it is busy: " + (keys == 1 ? "one key takes " : keys + " keys take ") + percent
                + " % of the time of its calls; flotilla events names " + (keys == 1 ? "it" : "them");
    }

    public static ShardItem item(byte[] key, long ageMs, String note) {
        return new ShardItem(ShardItem.Kind.SLOW, key.clone(), NAME.clone(), ageMs, 0, NOTHING, NOTHING, note, NOTHING);
    }

    public static boolean isItem(ShardItem item) {
        return item.kind() == ShardItem.Kind.SLOW && Arrays.equals(item.name(), NAME);
    }
}
