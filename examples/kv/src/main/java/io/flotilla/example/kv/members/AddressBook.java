package io.flotilla.example.kv.members;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.spi.Transport;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Where each host is reached: as the engine has learned it, and before that as this node was told. Hosts that leave stay in it, so that they can be told.
 * Thread safe.
 */
public final class AddressBook {
    private final NodeHost host;
    /** By the settings, or by whoever asked for a change. */
    private SortedMap<String, String> told;

    private final Map<String, String> leaving = new TreeMap<>();

    /** @param addresses what {@code host} was opened with, hostId to {@code host:port} */
    public AddressBook(NodeHost host, Map<String, String> addresses) {
        this.host = host;
        this.told = new TreeMap<>(addresses);
    }

    /** Every address that is known, by hostId. */
    public synchronized SortedMap<String, String> addresses() {
        SortedMap<String, String> all = new TreeMap<>(leaving);
        all.putAll(told);
        all.putAll(host.addresses());
        return all;
    }

    /** Who is at {@code address}; of several that were there one that is connected; null if nobody is known there. */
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
     * Notes where a host is. Another one that was there is forgotten.
     *
     * @throws FlotillaException.InvalidRequest if the host may not be reached there, such as in plaintext beyond loopback; the book stays
     */
    public synchronized void put(String hostId, String address) {
        if (address.equals(addresses().get(hostId))) {
            return;
        }
        SortedMap<String, String> next = new TreeMap<>(told);
        next.values().removeIf(address::equals);
        next.put(hostId, address);
        host.setAddresses(next);
        told = next;
    }

    /** Keeps a host known after it has left, so that polling its removal ends with success. */
    public synchronized void remember(String hostId) {
        leaving.put(hostId, addresses().getOrDefault(hostId, ""));
    }
}
