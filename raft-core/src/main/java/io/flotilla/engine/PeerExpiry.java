package io.flotilla.engine;

import io.flotilla.engine.flow.PeerLinks;
import io.flotilla.engine.identity.AddressBook;
import io.flotilla.spi.Clock;
import io.flotilla.spi.EngineAgent;
import io.flotilla.spi.Transport.ConnectionInfo;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forgets the peers that a host no longer needs, such as removed members and killed clients. A peer is needed if it is
 * configured, is a placement host, is a member of a running or stopped replica's group, or is connected. A forgotten
 * peer may connect again. Owned by its agent's thread.
 *
 * <p>A peer is forgotten after 15 s without a connection, or 15 election timeouts if that is longer. The records of its
 * store never expire, because they reveal a wipe or a rollback.
 */
final class PeerExpiry implements EngineAgent {
    private static final Logger LOG = LoggerFactory.getLogger(PeerExpiry.class);
    private static final long PERIOD_NS = 1_000_000_000L;

    private final Clock clock;
    private final PeerRecords records;
    private final AddressBook addresses;
    private final PeerLinks links;
    private final Supplier<Predicate<String>> members;

    /** The peers that are neither configured nor connected, and since when. */
    private final SortedMap<String, Long> absentSinceNs = new TreeMap<>();

    private long dueNs;

    /** @param members looks at every replica, and so is called only when a peer is about to expire */
    PeerExpiry(Clock clock, PeerRecords records, Supplier<Predicate<String>> members) {
        this.clock = clock;
        this.records = records;
        this.addresses = records.addresses();
        this.links = records.links();
        this.members = members;
        this.dueNs = clock.nanoTime() + PERIOD_NS;
    }

    @Override
    public String roleName() {
        return "peers";
    }

    @Override
    public long nextDeadlineNs() {
        return dueNs;
    }

    @Override
    public int doWork() {
        long nowNs = clock.nanoTime();
        if (nowNs - dueNs >= 0) {
            dueNs = nowNs + PERIOD_NS;
            expire(nowNs, links.timings().peerExpiryNs());
        }
        return 0;
    }

    private void expire(long nowNs, long expiryNs) {
        Set<String> renewed = addresses.takeRenewed();
        Set<String> recorded = addresses.learnedHosts();
        recorded.addAll(records.incarnations().hostsWithFeatures());
        Map<String, ConnectionInfo> connections = links.transport().connections();
        Set<String> absent = new TreeSet<>(recorded);
        absent.addAll(links.hosts());
        absent.removeIf(host -> renewed.contains(host)
                || addresses.isConfigured(host)
                || (connections.containsKey(host) && connections.get(host).connected()));
        absentSinceNs.keySet().retainAll(absent);
        List<String> expired = absent.stream()
                .filter(host -> nowNs - absentSinceNs.computeIfAbsent(host, unused -> nowNs) >= expiryNs
                        && links.isSilent(host, expiryNs, nowNs))
                .toList();
        if (!expired.isEmpty()) {
            Predicate<String> isMember = members.get();
            for (String host : expired) {
                absentSinceNs.remove(host);
                if (!isMember.test(host)
                        && records.onExpired(host, recorded.contains(host))
                        && connections.containsKey(host)) {
                    LOG.info("host {} is no longer dialled: it is not connected, configured or a group member", host);
                }
            }
        }
        records.incarnations().refused().forgetOlderThan(nowNs - expiryNs, addresses::contains);
    }
}
