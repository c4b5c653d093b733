package io.flotilla.engine.identity;

import io.flotilla.codec.Handshake;
import io.flotilla.codec.StoredRecord.AddressRecord;
import io.flotilla.model.AdvertisedAddress;
import io.flotilla.model.Member;
import io.flotilla.model.Membership;
import io.flotilla.spi.Transport;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The addresses of peers. A host's addresses are tried in this order until one reaches it:
 *
 * <pre>
 *   said     advertised by the host in its latest handshake; persisted across restarts
 *   member   from the latest committed membership that has an address for it
 *   told     configured through NodeHostConfig.addresses or NodeHost.setAddresses
 *   placed  from the placement configuration
 * </pre>
 *
 * <p>A new address passed to {@link #setConfiguredAddresses} replaces the first three. A host is dialled only if it is configured, is a member
 * of a local group, or has connected since this host was opened. Other stored addresses are unused until then. The
 * transport is notified only of changes. Thread safe.
 */
public final class AddressBook {
    private static final Logger LOG = LoggerFactory.getLogger(AddressBook.class);
    private static final String KEY_PREFIX = "learned-address/";

    /** Most hosts that are called back though nobody here has named them: without TLS anybody may have any name. */
    static final int MAX_STRANGERS = 1_024;

    /** @param opening of the store with that incarnation, at which the host said so; 0 if it did not tell */
    private record Said(String address, long store, long opening) {}

    private final String ownHostId;
    /** Its port is 0 until it was asked for. */
    private volatile String ownAddress;

    private final Transport transport;

    private SortedMap<String, String> told;
    private final TreeMap<String, String> placed = new TreeMap<>();
    private TreeMap<String, String> members = new TreeMap<>();
    private TreeMap<String, Said> said = new TreeMap<>();
    private final TreeSet<String> met = new TreeSet<>();
    /** Hosts of which it was logged that an address is of no use. */
    private final TreeSet<String> useless = new TreeSet<>();

    private @Nullable Membership lastMembership;
    /** What the transport knows: never an empty list. */
    private SortedMap<String, List<String>> given = new TreeMap<>();

    /**
     * Gives the transport what is known at first.
     *
     * @param ownAddress as {@code NodeHostConfig.advertisedAddress}
     * @param told by the configuration
     * @param records of this host's store
     */
    public AddressBook(
            String ownHostId,
            String ownAddress,
            Transport transport,
            Map<String, String> told,
            SortedMap<String, byte[]> records) {
        this.ownHostId = ownHostId;
        this.ownAddress = ownAddress;
        this.transport = transport;
        this.told = new TreeMap<>(told);
        records.tailMap(KEY_PREFIX).forEach((key, bytes) -> {
            if (key.startsWith(KEY_PREFIX)) {
                String address =
                        HostIdentity.decode(key, bytes, AddressRecord.class).address();
                if (problem(address) == null) {
                    said.put(key.substring(KEY_PREFIX.length()), new Said(address, 0, 0));
                }
            }
        });
        given = all();
        transport.setAllAddresses(given);
    }

    /** Key of the record of where a host said that it is. */
    public static String key(String hostId) {
        return KEY_PREFIX + hostId;
    }

    /** What this host tells others of its address; empty for nothing. Once the transport listens. */
    public String own() {
        String address = ownAddress;
        if (address.endsWith(":0")) {
            address = transport.localAddress();
            ownAddress = address;
        }
        return AdvertisedAddress.problem(address) == null ? address : "";
    }

    /** Every host whose address is known, and where it is tried first; this host too, if it tells its own. */
    public synchronized SortedMap<String, String> addresses() {
        SortedMap<String, String> first = new TreeMap<>();
        given.forEach((host, addresses) -> first.put(host, addresses.get(0)));
        if (!own().isEmpty()) {
            first.put(ownHostId, own());
        }
        return first;
    }

    /**
     * Whoever runs this host says where hosts are, in place of all that was said so before.
     *
     * @throws IllegalArgumentException if the transport may not use an address; nothing has changed then
     */
    public synchronized void setConfiguredAddresses(Map<String, String> book) {
        SortedMap<String, String> toldBefore = told;
        TreeMap<String, String> membersBefore = new TreeMap<>(members);
        TreeMap<String, Said> saidBefore = new TreeMap<>(said);
        told = new TreeMap<>(book);
        book.forEach((host, address) -> {
            if (!address.equals(toldBefore.get(host))) {
                said.remove(host);
                members.replace(host, "");
            }
        });
        try {
            give();
        } catch (IllegalArgumentException e) {
            told = toldBefore;
            members = membersBefore;
            said = saidBefore;
            throw e;
        }
    }

    /** A group here has this membership, which is committed. */
    public synchronized void onMembership(Membership membership) {
        if (membership.equals(lastMembership)) {
            return; // thousands of groups have few different ones
        }
        lastMembership = membership;
        boolean news = false;
        for (Member member : membership.members().values()) {
            String host = member.hostId();
            if (host.isEmpty() || host.equals(ownHostId)) {
                continue;
            }
            String before = members.get(host);
            String address = usable(host, member.address());
            if (before == null || !(address.isEmpty() || address.equals(before))) {
                members.put(host, address);
                news = true;
            }
        }
        if (news) {
            giveLearned();
        }
    }

    /** Takes the hosts of the placement configuration, so that each can route requests to all others. */
    public synchronized void onPlacement(Map<String, String> hosts) {
        placed.clear();
        hosts.forEach((host, address) -> {
            if (!host.equals(ownHostId)) {
                placed.put(host, usable(host, address));
            }
        });
        giveLearned();
    }

    /**
     * A host was met and let in.
     *
     * @return true if it says that it is elsewhere than it said before: that is to be recorded
     */
    public synchronized boolean onHandshake(Handshake remote) {
        String host = remote.hostId();
        if (!told.containsKey(host) && !members.containsKey(host) && !met.contains(host) && isFull()) {
            complain(host, "too many hosts have connected that are neither configured nor group members");
            return false;
        }
        boolean first = met.add(host);
        Said before = said.get(host);
        boolean news = learn(host, remote);
        if (news && before != null) {
            // It has moved. A connection to its former place may look alive for long: it ends before that place is one
            // of those to try.
            SortedMap<String, List<String>> between = new TreeMap<>(given);
            between.put(host, List.of(remote.address()));
            transport.setAllAddresses(between);
        }
        if (first || news) {
            giveLearned();
        }
        return news;
    }

    /** Takes over what the host says of itself. @return true if it is news */
    private boolean learn(String host, Handshake remote) {
        String address = usable(host, remote.address());
        Said before = said.get(host);
        long store = remote.storeIncarnation();
        long opening = remote.store().opening();
        if (address.isEmpty() || (before != null && before.store == store && opening < before.opening)) {
            return false; // nothing of use, or the late word of a former process
        }
        said.put(host, new Said(address, store, opening));
        return before == null || !before.address.equals(address);
    }

    private boolean isFull() {
        long strangers = met.stream()
                .filter(host -> !told.containsKey(host) && !members.containsKey(host))
                .count();
        return strangers >= MAX_STRANGERS;
    }

    /** The address if it can be used, otherwise an empty one. */
    private String usable(String host, String address) {
        if (address.isEmpty()) {
            return "";
        }
        String problem = address.equals(own()) ? "it is this host's own address" : problem(address);
        if (problem != null) {
            complain(host, problem);
            return "";
        }
        return address;
    }

    private void complain(String host, String problem) {
        if (useless.size() < MAX_STRANGERS && useless.add(host)) {
            LOG.warn("an address of host {} is ignored: {}", host, problem);
        }
    }

    private @Nullable String problem(String address) {
        String problem = AdvertisedAddress.problem(address);
        return problem != null ? problem : transport.refusal(address);
    }

    private void giveLearned() {
        try {
            give();
        } catch (IllegalArgumentException e) {
            LOG.warn("the transport rejected the learned addresses: {}", e.getMessage());
        }
    }

    private void give() {
        SortedMap<String, List<String>> next = all();
        if (next.equals(given)) {
            return;
        }
        transport.setAllAddresses(next);
        next.forEach((host, addresses) -> {
            List<String> before = given.get(host);
            if (before == null || !before.get(0).equals(addresses.get(0))) {
                LOG.info(
                        "address of host {} is now {} (was {})",
                        host,
                        addresses.get(0),
                        before == null ? "unknown" : before.get(0));
            }
        });
        given = next;
    }

    private SortedMap<String, List<String>> all() {
        TreeSet<String> hosts = new TreeSet<>(told.keySet());
        hosts.addAll(members.keySet());
        hosts.addAll(met);
        hosts.addAll(placed.keySet());
        SortedMap<String, List<String>> all = new TreeMap<>();
        for (String host : hosts) {
            LinkedHashSet<String> addresses = new LinkedHashSet<>();
            Said own = said.get(host);
            addresses.add(own == null ? "" : own.address);
            addresses.add(members.getOrDefault(host, ""));
            addresses.add(told.getOrDefault(host, ""));
            addresses.add(placed.getOrDefault(host, ""));
            addresses.remove("");
            if (!addresses.isEmpty()) {
                all.put(host, List.copyOf(addresses));
            }
        }
        return Collections.unmodifiableSortedMap(all);
    }
}
