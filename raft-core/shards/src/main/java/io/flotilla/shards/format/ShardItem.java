package io.flotilla.shards.format;

import org.jspecify.annotations.Nullable;

/**
 * A row, a hidden row or a slow call, as a {@code ShardInspector} lists it. The caller owns the arrays.
 *
 * @param key the routing key
 * @param name a row's own key, the name of a timer, a term, or an id
 * @param ageMs how long it has waited at least; for a timer or a request id, the time since its deadline, which is
 *     negative before that. Null if it is not known
 * @param size the bytes of its value or payload
 * @param start the first of those bytes
 * @param to the receiver of a message; otherwise empty
 * @param note the last error, which can have data of the application; empty if there is none
 * @param cursor where a page that ends with this item continues
 */
@SuppressWarnings("ArrayRecordComponent") // compare the arrays, not the records
public record ShardItem(
        Kind kind,
        byte[] key,
        byte[] name,
        @Nullable Long ageMs,
        int size,
        byte[] start,
        byte[] to,
        String note,
        byte[] cursor) {
    /** The type of an item. Later releases may append kinds. */
    public enum Kind {
        ROW,
        TIMER,
        REQUEST_ID,
        EVENT,
        TERM,
        /** A pending message. */
        MESSAGE,
        /** An undeliverable message. */
        RETURNED,
        /** A message's id, which its sender and its receiver keep briefly after the delivery, for deduplication. */
        MESSAGE_ID,
        /**
         * A recent command, timer or message that took over a second. Also a key that took much of a busy group's time;
         * its name is {@code busy}.
         */
        SLOW
    }
}
