package io.flotilla.example.kv.node;

import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import java.util.Map;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Gives placement the nodes of the zone in {@code leader.zone} as the preferred hosts of every group. Thread safe. */
public final class LeaderZone implements LongFunction<Set<String>> {
    private final String zone;
    private volatile @Nullable Placement placement;

    /** Prefers no node if {@code zone} is empty. */
    public LeaderZone(String zone) {
        this.zone = zone;
    }

    /** Sets the source of the nodes' zones, which exists only once the host is open. */
    public void setPlacement(Placement source) {
        placement = source;
    }

    @Override
    public Set<String> apply(long groupId) {
        Placement source = placement;
        PlacementConfig config = zone.isEmpty() || source == null ? null : source.cached();
        return config == null
                ? Set.of()
                : config.hosts().entrySet().stream()
                        .filter(node -> node.getValue().zone().equals(zone))
                        .map(Map.Entry::getKey)
                        .collect(Collectors.toSet());
    }
}
