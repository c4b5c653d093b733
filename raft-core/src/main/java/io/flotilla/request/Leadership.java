package io.flotilla.request;

import java.time.Duration;
import java.util.List;

/** An internal hook by which a service steers the leaders of its groups. Thread safe, and no method blocks. */
public interface Leadership {
    void setCalls(LeaderCalls calls);

    /** The groups whose local replica runs and keeps up. Empty while the host drains, or its log store is blocked. */
    List<Long> groupsThatItCanLead();

    /** Sets whether the local replica leads only while no other voter can. Does nothing if there is no replica. */
    void setOutdated(long groupId, boolean outdated);

    /** Lets proposals wait in the local replica while it leads, for this long at most. Extends no running pause. */
    void pauseCommands(long groupId, Duration limit);

    void resumeCommands(long groupId);
}
