package io.flotilla.host.gateway;

import io.flotilla.ClusterId;
import io.flotilla.internal.ClusterGuard;
import org.jspecify.annotations.Nullable;

/** What a server's handshake tells a client about its cluster. */
record AnnouncedCluster(boolean unassigned, @Nullable ClusterId id) {
    /** The flag is read first, so a server that gets its id meanwhile is never taken for a member without one. */
    static AnnouncedCluster of(@Nullable ClusterGuard guard) {
        return guard == null
                ? new AnnouncedCluster(false, null)
                : new AnnouncedCluster(guard.isUnassigned(), guard.id());
    }
}
