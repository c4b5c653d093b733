package io.flotilla.internal;

import io.flotilla.ClusterId;
import org.jspecify.annotations.Nullable;

/**
 * A host that {@code PeerProbe} has found running. Immutable.
 *
 * @param hostId its id
 * @param described whether it has told the other values. A host without a {@link ClusterGuard} does not
 * @param cluster its cluster's id; null if it has none
 * @param hasGroups whether its log store has ever had a replica
 * @param superseded whether it has met a later generation of its cluster, and so serves nothing
 * @param unresponsiveAt its address if that has accepted the connection, but has given no answer in time, as a paused
 *     process does; otherwise empty
 */
public record RunningPeer(
        String hostId,
        boolean described,
        @Nullable ClusterId cluster,
        boolean hasGroups,
        boolean superseded,
        String unresponsiveAt) {
    /** Creates an instance that has answered, and is not superseded. */
    public RunningPeer(String hostId, boolean described, @Nullable ClusterId cluster, boolean hasGroups) {
        this(hostId, described, cluster, hasGroups, false, "");
    }
}
