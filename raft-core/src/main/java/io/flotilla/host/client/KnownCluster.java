package io.flotilla.host.client;

import io.flotilla.ClusterId;
import io.flotilla.codec.Handshake;
import org.jspecify.annotations.Nullable;

/**
 * The cluster that a client calls: the first whose id it learns, in the highest generation that it has seen. Changed on
 * the client's loop, and read on any thread.
 */
final class KnownCluster {
    private volatile @Nullable ClusterId id;

    @Nullable
    ClusterId id() {
        return id;
    }

    void learn(Handshake server) {
        ClusterId theirs = server.cluster();
        if (theirs != null && (id == null || theirs.supersedes(id))) {
            id = theirs;
        }
    }

    /** A member has no id while its cluster is upgraded, but all have one before the first recovery. */
    boolean includes(Handshake server) {
        ClusterId own = id;
        return own == null
                || own.equals(server.cluster())
                || (server.cluster() == null
                        && own.generation() == 0
                        && (server.features() & Handshake.UNASSIGNED) == 0);
    }

    /** Why a server is not {@linkplain #includes included}. */
    String describeMismatch(Handshake server) {
        return "host " + server.hostId() + " belongs to "
                + (server.cluster() == null ? "no cluster" : "cluster " + server.cluster()) + ", but this client to "
                + id + "; check that host's disk, or use a new client if the cluster was replaced";
    }
}
