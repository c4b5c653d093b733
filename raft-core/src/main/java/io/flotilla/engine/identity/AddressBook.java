package io.flotilla.engine.identity;

import io.flotilla.codec.Handshake;
import io.flotilla.codec.StoredRecord.AddressRecord;
import io.flotilla.model.Member;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.AdvertisedAddress;
import io.flotilla.model.internal.HostIds;
import io.flotilla.spi.Transport;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The addresses of peers. A host's addresses are tried in this order until one reaches it:
 *
 * <pre>
 *   advertised  reported by the host in its latest handshake; persisted across restarts
 *   members     from the latest committed membership that has an address for it
 *   configured  through NodeHostConfig.addresses or NodeHost.setAddresses
 *   placed      from the placement configuration
 *   referred    from a peer, during a leader lookup, if it differs from all of the above
 * </pre>
 *
 * <p>A new address passed to {@link #setConfiguredAddresses} replaces the first three. A host is dialled only if it is
 * configured or placed, was a member of a local group, was referred to, or has connected since this host was opened; in
 * the last three cases, until it is forgotten. Other stored addresses are unused until then. The transport is notified
 * only of changes. Thread safe.
 */
public final class AddressBook {
    private static final Logger LOG = LoggerFactory.getLogger(AddressBook.class);
    private static final String KEY_PREFIX = "learned-address/";

    /**
     * The maximum number of hosts to dial back that are neither configured nor members. Without TLS, a peer can claim
     * any name.
     */
    public static final int MAX_UNKNOWN_HOSTS = 1_024;

    /** @param opening the run number of the peer's log store when the peer advertised this address; 0 if unknown */
    private record Advertised(String address, long store, long opening) {}

    private final String ownHostId;
    /** The address that this host advertises. A port of 0 is replaced by the bound port on first use. */
    private volatile String ownAddress;
    /** The same once it was found valid, because that check is slow. Otherwise empty. */
    private volatile String checkedOwnAddress = "";

    private final Transport transport;

    private SortedMap<String, String> configured;
    private final TreeMap<String, String> placed = new TreeMap<>();
    private final TreeMap<String, String> referred = new TreeMap<>();
    /** The connected hosts that have announced that they have replicas. */
    private final TreeSet<String> servers = new TreeSet<>();

    private TreeMap<String, String> members = new TreeMap<>();
    private TreeMap<String, Advertised> advertised = new TreeMap<>();
    /** The process incarnation in the latest handshake of each host that has connected and was not forgotten. */
    private final TreeMap<String, Long> connected = new TreeMap<>();
    /** The incarnations of the last processes that have left. A handshake on another connection may still arrive. */
    private final ArrayDeque<Long> left = new ArrayDeque<>();
    /** The hosts for which a warning about an ignored address has been logged. */
    private final TreeSet<String> ignoredHosts = new TreeSet<>();

    /** The hosts that a handshake or a membership has named since the last {@link #takeRenewed}. */
    private TreeSet<String> renewed = new TreeSet<>();

    private @Nullable Membership lastMembership;
    /** The addresses last passed to the transport, by host. No list is empty. */
    private SortedMap<String, List<String>> published = new TreeMap<>();

    /**
     * Passes the initial addresses to the transport.
     *
     * @param ownAddress as {@code NodeHostConfig.advertisedAddress}
     */
    public AddressBook(
            String ownHostId,
            String ownAddress,
            Transport transport,
            Map<String, String> configured,
            SortedMap<String, byte[]> records) {
        this.ownHostId = ownHostId;
        this.ownAddress = ownAddress;
        this.transport = transport;
        this.configured = new TreeMap<>(configured);
        records.tailMap(KEY_PREFIX).forEach((key, bytes) -> {
            if (key.startsWith(KEY_PREFIX)) {
                String address =
                        HostIdentity.decode(key, bytes, AddressRecord.class).address();
                if (problem(address) == null) {
                    advertised.put(key.substring(KEY_PREFIX.length()), new Advertised(address, 0, 0));
                }
            }
        });
        published = addressesByHost();
        transport.setAllAddresses(published);
    }

    /** The key of the record with a host's advertised address. */
    public static String key(String hostId) {
        return KEY_PREFIX + hostId;
    }

    /** The address that this host advertises; empty for none. Call after the transport has started to listen. */
    public String ownAddress() {
        if (!checkedOwnAddress.isEmpty()) {
            return checkedOwnAddress;
        }
        String address = ownAddress;
        if (address.endsWith(":0")) {
            address = transport.localAddress();
            ownAddress = address;
        }
        String checked = AdvertisedAddress.problem(address) == null ? address : "";
        checkedOwnAddress = address.endsWith(":0") ? "" : checked;
        return checked;
    }

    /** The remedy for peers that accept connections from this host, but send nothing. */
    public String describeDialBack() {
        String address = ownAddress();
        return "peers answer on a connection that they dial back to this host, so "
                + (address.isEmpty()
                        ? "set advertisedAddress, or add this host to their addresses"
                        : "check that they can reach " + address + " (advertisedAddress, NAT, firewall)");
    }

    /** Whether a host is configured, or is in the placement configuration. */
    public synchronized boolean isConfigured(String hostId) {
        return configured.containsKey(hostId) || placed.containsKey(hostId);
    }

    /** The other hosts that are {@linkplain #isConfigured configured}, in ascending order. */
    public synchronized List<String> configuredPeers() {
        SortedSet<String> hosts = new TreeSet<>(configured.keySet());
        hosts.addAll(placed.keySet());
        hosts.remove(ownHostId);
        return List.copyOf(hosts);
    }

    /** Whether a host {@link #isConfigured}, or was a member of a local group and has not been forgotten. */
    public synchronized boolean contains(String hostId) {
        return isConfigured(hostId) || members.containsKey(hostId);
    }

    /** The first address of each known host, including this one if it advertises an address. */
    public synchronized SortedMap<String, String> addresses() {
        SortedMap<String, String> first = new TreeMap<>();
        published.forEach((host, addresses) -> first.put(host, addresses.get(0)));
        if (!ownAddress().isEmpty()) {
            first.put(ownHostId, ownAddress());
        }
        return first;
    }

    /**
     * Replaces the configured addresses.
     *
     * @throws IllegalArgumentException if the transport rejects an address; nothing has changed then
     */
    public synchronized void setConfiguredAddresses(Map<String, String> book) {
        SortedMap<String, String> configuredBefore = configured;
        TreeMap<String, String> membersBefore = new TreeMap<>(members);
        TreeMap<String, Advertised> advertisedBefore = new TreeMap<>(advertised);
        configured = new TreeMap<>(book);
        book.forEach((host, address) -> {
            if (!address.equals(configuredBefore.get(host))) {
                advertised.remove(host);
                members.replace(host, "");
            }
        });
        try {
            publish();
        } catch (IllegalArgumentException e) {
            configured = configuredBefore;
            members = membersBefore;
            advertised = advertisedBefore;
            throw e;
        }
    }

    /** Closes the connections to all peers and dials them again, so that they get a new handshake. */
    public synchronized void reconnect() {
        transport.setAllAddresses(Map.of());
        transport.setAllAddresses(published);
    }

    /** Learns addresses from the committed membership of a local group. */
    public synchronized void onMembership(Membership membership) {
        if (membership.equals(lastMembership)) {
            return; // most groups share their membership
        }
        lastMembership = membership;
        boolean changed = false;
        for (Member member : membership.members().values()) {
            String host = member.hostId();
            if (host.isEmpty() || host.equals(ownHostId)) {
                continue;
            }
            renewed.add(host);
            String before = members.get(host);
            String address = usableOrEmpty(host, member.address());
            if (before == null || !(address.isEmpty() || address.equals(before))) {
                members.put(host, address);
                changed = true;
            }
        }
        if (changed) {
            publishLearned();
        }
    }

    /** Adds the hosts of the placement configuration, so that every host can route requests to all others. */
    public synchronized void onPlacement(Map<String, String> hosts) {
        placed.clear();
        hosts.forEach((host, address) -> {
            if (!host.equals(ownHostId)) {
                placed.put(host, usableOrEmpty(host, address));
            }
        });
        publishLearned();
    }

    /** Whether a host is a member of a local group, or was one and has not been forgotten. */
    public synchronized boolean isMember(String hostId) {
        return members.containsKey(hostId);
    }

    /** Whether leader lookups should ask that host: this book {@link #contains} it, or it has announced replicas. */
    public synchronized boolean isServer(String hostId) {
        return contains(hostId) || servers.contains(hostId);
    }

    /**
     * Learns of a server from a peer, which may name itself. The address is tried last, so it helps if the server has
     * moved, and does no harm if it is outdated.
     */
    public synchronized void onReferral(String fromHost, String hostId, String address) {
        if (hostId.equals(fromHost)) {
            if (connected.containsKey(hostId)) {
                servers.add(hostId);
            }
            return; // its handshake has brought the address
        }
        if (!published.getOrDefault(hostId, List.of()).contains(address)
                && (referred.containsKey(hostId) || referred.size() < MAX_UNKNOWN_HOSTS)
                && !hostId.equals(ownHostId)
                && HostIds.problem(hostId) == null
                && !usableOrEmpty(hostId, address).isEmpty()) {
            referred.put(hostId, address);
            publishLearned();
        }
    }

    public synchronized List<String> referredHosts() {
        return List.copyOf(referred.keySet());
    }

    /** Learns the address from an accepted handshake. Returns whether it has changed, and so must be persisted. */
    public synchronized boolean onHandshake(Handshake remote) {
        String host = remote.hostId();
        if (!hasCapacityFor(host)) {
            return false;
        }
        renewed.add(host);
        boolean first = connected.put(host, remote.processIncarnation()) == null;
        Advertised before = advertised.get(host);
        boolean changed = storeAdvertised(host, remote);
        if (changed && before != null) {
            // The host has moved. A connection to its old address may look alive for a long time, so briefly withdraw
            // that address to close the connection.
            SortedMap<String, List<String>> between = new TreeMap<>(published);
            between.put(host, List.of(remote.address()));
            transport.setAllAddresses(between);
        }
        if (first || changed) {
            publishLearned();
        }
        return changed;
    }

    /** Stops dialling a host, unless this book {@link #contains} it or it has restarted. Returns whether it did. */
    public synchronized boolean onLeaving(String hostId, long processIncarnation) {
        if (contains(hostId) || !connected.remove(hostId, processIncarnation)) {
            return false;
        }
        if (left.size() == MAX_UNKNOWN_HOSTS) {
            left.removeFirst();
        }
        left.addLast(processIncarnation);
        forget(hostId);
        return true;
    }

    /** The hosts with anything to {@link #forget}, including stored addresses that are not in use. */
    public synchronized SortedSet<String> learnedHosts() {
        TreeSet<String> hosts = new TreeSet<>(members.keySet());
        hosts.addAll(connected.keySet());
        hosts.addAll(advertised.keySet());
        hosts.addAll(referred.keySet());
        return hosts;
    }

    /** Returns the hosts that a handshake or a membership has named since the last call. */
    public synchronized SortedSet<String> takeRenewed() {
        TreeSet<String> taken = renewed;
        renewed = new TreeSet<>();
        lastMembership = null;
        return taken;
    }

    /**
     * Forgets a host, unless it was configured or named since the last {@link #takeRenewed}: the caller's decision is
     * then out of date. Returns whether it did.
     */
    public synchronized boolean forgetUnlessRenewed(String hostId) {
        if (isConfigured(hostId) || renewed.contains(hostId)) {
            return false;
        }
        forget(hostId);
        return true;
    }

    /** Drops the learned addresses of a host, and stops dialling it unless it is configured. */
    public synchronized void forget(String hostId) {
        members.remove(hostId);
        referred.remove(hostId);
        servers.remove(hostId);
        connected.remove(hostId);
        advertised.remove(hostId);
        ignoredHosts.remove(hostId);
        if (published.containsKey(hostId)) {
            publishLearned();
        }
    }

    /** Whether a host is known already, or fits within {@link #MAX_UNKNOWN_HOSTS}. */
    public synchronized boolean hasCapacityFor(String hostId) {
        return contains(hostId)
                || connected.containsKey(hostId)
                || unknownHosts().size() < MAX_UNKNOWN_HOSTS;
    }

    /** The hosts that count towards {@link #MAX_UNKNOWN_HOSTS}. */
    public synchronized List<String> unknownHosts() {
        return connected.keySet().stream().filter(host -> !contains(host)).toList();
    }

    /** Whether a handshake comes from a process that was forgotten. */
    public synchronized boolean hasLeft(Handshake remote) {
        return left.contains(remote.processIncarnation());
    }

    /** Stores the advertised address, and returns whether it has changed. */
    private boolean storeAdvertised(String host, Handshake remote) {
        String address = usableOrEmpty(host, remote.address());
        Advertised before = advertised.get(host);
        long store = remote.storeIncarnation();
        long opening = remote.store().opening();
        if (address.isEmpty() || (before != null && before.store == store && opening < before.opening)) {
            // The address is unusable, or comes from a delayed handshake of the peer's previous process.
            return false;
        }
        advertised.put(host, new Advertised(address, store, opening));
        return before == null || !before.address.equals(address);
    }

    /** The address if it is usable; otherwise empty. */
    private String usableOrEmpty(String host, String address) {
        if (address.isEmpty()) {
            return "";
        }
        String problem = address.equals(ownAddress()) ? "it is this host's own address" : problem(address);
        if (problem != null) {
            warnOnce(host, problem);
            return "";
        }
        return address;
    }

    private void warnOnce(String host, String problem) {
        if (ignoredHosts.size() < MAX_UNKNOWN_HOSTS && ignoredHosts.add(host)) {
            LOG.warn("an address of host {} is ignored: {}", host, problem);
        }
    }

    private @Nullable String problem(String address) {
        String problem = AdvertisedAddress.problem(address);
        return problem != null ? problem : transport.refusal(address);
    }

    private void publishLearned() {
        try {
            publish();
        } catch (IllegalArgumentException e) {
            LOG.warn("the transport rejected the learned addresses: {}", e.getMessage());
        }
    }

    private void publish() {
        SortedMap<String, List<String>> next = addressesByHost();
        if (next.equals(published)) {
            return;
        }
        transport.setAllAddresses(next);
        next.forEach((host, addresses) -> {
            List<String> before = published.get(host);
            if (before == null || !before.get(0).equals(addresses.get(0))) {
                LOG.info(
                        "address of host {} is now {} (was {})",
                        host,
                        addresses.get(0),
                        before == null ? "unknown" : before.get(0));
            }
        });
        published = next;
    }

    private SortedMap<String, List<String>> addressesByHost() {
        TreeSet<String> hosts = new TreeSet<>(configured.keySet());
        hosts.addAll(members.keySet());
        hosts.addAll(connected.keySet());
        hosts.addAll(placed.keySet());
        hosts.addAll(referred.keySet());
        SortedMap<String, List<String>> all = new TreeMap<>();
        for (String host : hosts) {
            LinkedHashSet<String> addresses = new LinkedHashSet<>();
            Advertised own = advertised.get(host);
            addresses.add(own == null ? "" : own.address);
            addresses.add(members.getOrDefault(host, ""));
            addresses.add(configured.getOrDefault(host, ""));
            addresses.add(placed.getOrDefault(host, ""));
            addresses.add(referred.getOrDefault(host, ""));
            addresses.remove("");
            if (!addresses.isEmpty()) {
                all.put(host, List.copyOf(addresses));
            }
        }
        return Collections.unmodifiableSortedMap(all);
    }
}
