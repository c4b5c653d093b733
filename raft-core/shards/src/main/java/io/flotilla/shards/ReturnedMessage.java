package io.flotilla.shards;

import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * A message that its receiver will never apply; see {@link PartitionMachine#onUndeliverable}. The callee owns both
 * arrays.
 *
 * @param id unique, with digits and hyphens
 * @param to the routing key of the receiver
 * @param reason for people; do not let the state depend on its wording
 */
@SuppressWarnings("ArrayRecordComponent") // compare the arrays, not the records
public record ReturnedMessage(String id, byte[] to, byte[] payload, String reason) {
    /** Returns the receiver's key, decoded as UTF-8. */
    public String toText() {
        return new String(to, UTF_8);
    }
}
