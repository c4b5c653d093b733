package io.flotilla.replica;

/** The part of {@link PeerStatus} that decides how much log a replica retains for the other members. */
public interface KnownPeers {
    /** Whether the last handshake of that host lacked a feature bit; false for a host that has not connected yet. */
    boolean lacksFeature(String hostId, long feature);

    /** Whether that host is another one, and has sent nothing for several seconds. */
    boolean isHostDown(String hostId);
}
