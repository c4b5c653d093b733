package io.flotilla.example.kv.members;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.spi.Transport;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Maps host ids to Raft addresses. An address that the engine has learned overrides a configured one. Removed hosts
 * stay listed, so that they can be notified. Thread safe.
 */
public final class AddressBook {
    private final NodeHost host;
    /** Addresses from the settings and from join requests. */
    private SortedMap<String, String> configured;

    private final Map<String, String> leaving = new TreeMap<>();

    /** @param addresses the addresses that {@code host} was opened with, by host id */
    public AddressBook(NodeHost host, Map<String, String> addresses) {
        this.host = host;
        this.configured = new TreeMap<>(addresses);
    }

    /** Returns all known addresses by host id. */
    public synchronized SortedMap<String, String> addresses() {
        SortedMap<String, String> all = new TreeMap<>(leaving);
        all.putAll(configured);
        all.putAll(host.addresses());
        return all;
    }

    /**
     * Returns the id of the host at {@code address}, or null. If several hosts have used it, prefers a connected one.
     */
    public @Nullable String hostAt(String address) {
        Map<String, Transport.ConnectionInfo> connections = host.info().connections();
        String found = null;
        for (Map.Entry<String, String> entry : addresses().entrySet()) {
            Transport.ConnectionInfo connection = connections.get(entry.getKey());
            if (entry.getValue().equals(address) && (found == null || (connection != null && connection.connected()))) {
                found = entry.getKey();
            }
        }
        return found;
    }

    /**
     * Sets a host's address, and drops any other host that had it.
     *
     * @throws FlotillaException.InvalidRequest if the address is not allowed, such as a non-loopback one without TLS;
     *     nothing is changed then
     */
    public synchronized void put(String hostId, String address) {
        if (address.equals(addresses().get(hostId))) {
            return;
        }
        SortedMap<String, String> next = new TreeMap<>(configured);
        next.values().removeIf(address::equals);
        next.put(hostId, address);
        host.setAddresses(next);
        configured = next;
    }

    /** Keeps a host known after it has left, so that polling its removal ends with success. */
    public synchronized void remember(String hostId) {
        leaving.put(hostId, addresses().getOrDefault(hostId, ""));
    }
}
