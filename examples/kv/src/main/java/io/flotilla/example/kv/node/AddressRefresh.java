package io.flotilla.example.kv.node;

import io.flotilla.HostInfo;
import io.flotilla.NodeHost;
import io.flotilla.example.kv.api.HostPort;
import io.flotilla.example.kv.api.SeedInfo;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.members.AddressBook;
import io.flotilla.placement.PlacementConfig;
import java.io.IOException;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Asks the seeds for the current addresses of disconnected peers, so that nodes reconnect even if all their addresses
 * have changed.
 */
final class AddressRefresh implements Runnable {
    private static final long INTERVAL_NS = 2_000_000_000L;

    private final KvConfig config;
    private final NodeHost host;
    private final AddressBook book;
    private final MemberClient client;
    private long askedNs = System.nanoTime() - INTERVAL_NS;

    AddressRefresh(KvConfig config, NodeHost host, AddressBook book) throws IOException {
        this.config = config;
        this.host = host;
        this.book = book;
        this.client = new MemberClient(config);
    }

    @Override
    public void run() {
        if (System.nanoTime() - askedNs < INTERVAL_NS) {
            return;
        }
        askedNs = System.nanoTime();
        PlacementConfig placement = host.placement().cached();
        Set<String> missing = new TreeSet<>(
                placement != null
                        ? placement.hosts().keySet()
                        : config.members().keySet());
        HostInfo info = host.info();
        info.groups().forEach(group -> missing.addAll(group.membership().all().values()));
        missing.remove(config.hostId());
        info.connections().forEach((id, connection) -> {
            if (connection.connected()) {
                missing.remove(id);
            }
        });
        for (HostPort address : config.cluster().seeds()) {
            SeedInfo seed = missing.isEmpty() ? null : querySeed(address);
            if (seed != null && seed.member() && seed.deployment().equals(config.deployment())) {
                seed.addresses().forEach((id, at) -> {
                    if (missing.remove(id)) {
                        book.put(id, at);
                    }
                });
            }
        }
    }

    private @Nullable SeedInfo querySeed(HostPort seed) {
        try {
            return client.seed(seed);
        } catch (JoinException e) {
            return null; // the next round asks this seed again
        }
    }
}
