package io.flotilla.host.placement;

import io.flotilla.GroupState;
import io.flotilla.placement.PlacementConfig;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Rebuilds the state of the metadata group from a stopped host's snapshot and commands. Not thread safe. */
public final class StoredMetadata {
    private final MetadataMachine machine = new MetadataMachine();

    /** The configuration that a host has last known, from its metadata records; null if it has known none. */
    public static @Nullable PlacementConfig lastKnownConfig(Map<String, byte[]> records) {
        return ConfigCodec.decode(records.get(HostPlacement.RECORD_KEY));
    }

    public void restore(InputStream snapshot) throws IOException {
        machine.restore(snapshot);
    }

    public void apply(byte[] command, long term) {
        machine.apply(command, term);
    }

    public SortedMap<Long, GroupState> groups() {
        SortedMap<Long, GroupState> groups = new TreeMap<>();
        RegistryState registry = machine.registry();
        registry.records(Long.MIN_VALUE, Integer.MAX_VALUE)
                .forEach(record ->
                        groups.put(record.groupId(), registry.visible(record).state()));
        return groups;
    }
}
