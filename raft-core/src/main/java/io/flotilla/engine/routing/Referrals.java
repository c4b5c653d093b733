package io.flotilla.engine.routing;

import io.flotilla.codec.HostMessage;
import io.flotilla.engine.identity.Peers;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.model.internal.AdvertisedAddress;
import io.flotilla.spi.Transport;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Tells the hosts that look up a leader which servers exist, because they may list only a few. Referrals go ahead of
 * the response on the same connection. Owned by the step worker.
 */
public final class Referrals {
    private static final long REPEAT_NS = 1_000_000_000L;

    private final Peers peers;
    private final Outbound outbound;
    /** The hosts that have got the referrals since {@link #sinceNs}. */
    private final Set<String> informed = new TreeSet<>();

    private long sinceNs;

    public Referrals(Peers peers, Outbound outbound) {
        this.peers = peers;
        this.outbound = outbound;
    }

    public void beforeResponse(String toHost, long nowNs) {
        if (informed.isEmpty() || nowNs - sinceNs >= REPEAT_NS) {
            informed.clear();
            sinceNs = nowNs;
        }
        if (!informed.add(toHost)) {
            return;
        }
        Map<String, Transport.ConnectionInfo> connections = peers.transport().connections();
        peers.addresses().addresses().forEach((host, address) -> {
            if (!host.equals(toHost)
                    && peers.addresses().isServer(host)
                    && LeaderLookup.isConnected(connections.get(host))
                    && AdvertisedAddress.problem(address) == null) {
                outbound.send(toHost, new HostMessage.Referral(host, address));
            }
        });
    }

    /** The new peer may be a server that the others lack, or a process that has lost its referrals. */
    public void onConnected() {
        informed.clear();
    }
}
