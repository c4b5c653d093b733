package io.flotilla.example.tutorial;

import io.flotilla.NodeHost;
import io.flotilla.rocksdb.SharedRocksDb;
import java.nio.file.Path;
import java.util.List;

/** A host with one database for the states of all its groups. */
record DiskHost(NodeHost host, SharedRocksDb store) implements AutoCloseable {
    static DiskHost start(String id) {
        Path state = Path.of("data", "disk", id + "-state");
        SharedRocksDb store = SharedRocksDb.open(state, 128 << 20);
        var factory = store.factory((group, replica) -> new Totals());
        var config = Hosts.config("disk", id).stateDirectory(state);
        NodeHost host =
                NodeHost.open(config.resolver(group -> factory).placement(true).build());
        var unused = host.groups().startAllAsync(group -> factory); // health and the log report failures
        host.placement().bootstrap(List.of("a", "b", "c"));
        return new DiskHost(host, store);
    }

    @Override
    public void close() {
        host.close(); // first, because its state machines use the store
        store.close();
    }
}
