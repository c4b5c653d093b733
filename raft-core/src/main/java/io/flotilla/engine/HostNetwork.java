package io.flotilla.engine;

import io.flotilla.codec.Handshake;
import io.flotilla.engine.flow.PeerLinks;
import io.flotilla.engine.identity.AddressBook;
import io.flotilla.engine.identity.HostIdentity;
import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.spi.Clock;
import io.flotilla.spi.Transport.ConnectionInfo;
import java.util.Map;

/** A host's identity, what it knows of its peers, and the clock that times their links. Thread safe. */
public record HostNetwork(
        HostIdentity identity, PeerIncarnations incarnations, AddressBook addresses, PeerLinks links, Clock clock) {
    public String hostId() {
        return identity.hostId();
    }

    public Map<String, ConnectionInfo> connections() {
        return links.transport().connections();
    }

    /** The highest application version that this host can apply. */
    public int applicationVersion() {
        return Handshake.applicationVersion(incarnations.ownFeatures());
    }
}
