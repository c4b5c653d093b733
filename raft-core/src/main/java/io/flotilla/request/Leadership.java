package io.flotilla.request;

import java.time.Duration;
import java.util.List;
import java.util.function.BiConsumer;

/** An internal hook by which a service steers the leaders of its groups. Thread safe, and no method blocks. */
public interface Leadership {
    void setCalls(LeaderCalls calls);

    /**
     * Names the peers that have connected, and from now on each new process of a peer, before any of its messages.
     *
     * @param listener also gets whether the peer's previous process has ended without a drain. It must not block
     */
    void watchProcesses(BiConsumer<String, Boolean> listener);

    /** Whether nothing has arrived from a peer for this long. */
    boolean isSilent(String hostId, Duration time);

    /** Whether a peer announces that its commits have been much slower than those of the others for some seconds. */
    boolean isSlow(String hostId);

    /** Whether an answer that has taken this long has waited in a queue for a large part of an election timeout. */
    boolean isLate(Duration roundTrip);

    /**
     * The groups whose local replica runs, keeps up, and does not differ from its group. Empty while the host drains,
     * or its log store is blocked.
     */
    List<Long> groupsThatItCanLead();

    /** Sets whether the local replica leads only while no other voter can. Does nothing if there is no replica. */
    void setOutdated(long groupId, boolean outdated);

    /** Lets proposals wait in the local replica while it leads, for this long at most. Extends no running pause. */
    void pauseCommands(long groupId, Duration limit);

    void resumeCommands(long groupId);
}
