package io.flotilla.shards.events;

import io.flotilla.shards.format.Ranges;
import java.util.List;

/** Passes on one group's events while the local replica leads. Thread safe, and no method blocks. */
public interface EventDelivery {
    void start();

    void stop();

    /** The entry with this index has stored events, or lets the group deliver them again. */
    void wake(long index);

    /** Starts no further delivery for these hashes, which the entry with this index has given away. */
    void onKeysLeft(Ranges hashes, long index);

    /** Why the events of all keys have waited for a long time; empty if they have not. */
    String problem();

    /** Describes the keys whose events have waited for a long time. */
    List<String> warnings();

    /** Whether this server's application has paused the delivery. */
    boolean isPaused();

    /**
     * The last failure that keeps a key's events waiting; empty if there is none. It can have data of the application.
     */
    String errorOf(byte[] key);
}
