package io.flotilla.shards.partition;

import io.flotilla.shards.Partition;
import io.flotilla.shards.format.ShardLimits;
import java.time.Duration;

/** The limits on the arguments of a partition's changes. Each method throws {@link OutsideLimits}. */
public final class CallLimits {
    private CallLimits() {}

    /** Returns the delay of a timer, rounded up to milliseconds. */
    public static long delayMs(Duration delay) {
        if (delay.isNegative() || delay.compareTo(Partition.MAX_DELAY) > 0) {
            throw new OutsideLimits(
                    "the delay of a timer must be 0 to " + Partition.MAX_DELAY.toDays() + " days, not " + delay);
        }
        return delay.plusNanos(999_999).toMillis();
    }

    public static void checkEvent(byte[] event) {
        if (event.length > Partition.MAX_EVENT_BYTES) {
            throw new OutsideLimits("an event may have " + Partition.MAX_EVENT_BYTES + " bytes, not " + event.length
                    + "; store the data in a row, and emit a reference");
        }
    }

    public static void checkMessage(byte[] to, byte[] message) {
        if (to.length < 1 || to.length > ShardLimits.MAX_KEY_BYTES) {
            throw new OutsideLimits(
                    "the key of a receiver must have 1 to " + ShardLimits.MAX_KEY_BYTES + " bytes, not " + to.length);
        } else if (message.length > Partition.MAX_MESSAGE_BYTES) {
            throw new OutsideLimits("a message may have " + Partition.MAX_MESSAGE_BYTES + " bytes, not "
                    + message.length + "; split it");
        }
    }
}
