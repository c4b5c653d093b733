package io.flotilla.host.replicas;

import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.model.KnownStores;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.replica.ReplicaHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Compares the members of groups with the placement configuration. Thread safe.
 *
 * @param placement returns null on a host without placement
 */
public record Copies(PeerIncarnations peers, LocalReplicas replicas, Supplier<@Nullable Placement> placement) {
    private static final int MAX_LINES = 20;

    public @Nullable PlacementConfig config() {
        Placement found = placement.get();
        return found == null ? null : found.cached();
    }

    /** Whether placement chooses the members of the group. */
    public boolean isPlaced(long groupId) {
        PlacementConfig config = config();
        return config != null && (config.manages(groupId) || groupId == Placement.METADATA_GROUP);
    }

    /** Whether the member's host has come back with another log store. */
    public boolean isLost(long groupId, Member member) {
        return peers.initialStores().applyTo(peers.stores(), groupId).isLost(member);
    }

    /** How many more voters a group that {@link #isPlaced} should have; otherwise 0. Lost ones do not count. */
    public int missingVoters(long groupId, Membership membership) {
        PlacementConfig config = config();
        return config == null || !isPlaced(groupId) ? 0 : config.replicasOf(groupId) - voters(groupId, membership);
    }

    private int voters(long groupId, Membership membership) {
        KnownStores stores = peers.initialStores().applyTo(peers.stores(), groupId);
        return (int) membership.members().values().stream()
                .filter(member -> (member.role() == MemberRole.VOTER || member.role() == MemberRole.WITNESS)
                        && !stores.isLost(member))
                .count();
    }

    /** By group id: the number of copies, for each managed group that has a voter here and too few copies. */
    public SortedMap<Long, Integer> underReplicated() {
        SortedMap<Long, Integer> groups = new TreeMap<>();
        PlacementConfig config = config();
        if (config == null) {
            return groups;
        }
        for (ReplicaHandle handle : replicas.all()) {
            long groupId = handle.config().groupId();
            Membership membership = handle.membership();
            if (config.manages(groupId)
                    && handle.committedMembership() != null
                    && !handle.isRemoved()
                    && membership.voters().containsKey(handle.config().replicaId())) {
                int copies = voters(groupId, membership)
                        - (handle.isDamaged() || handle.status().hasFailed() ? 1 : 0);
                if (copies < config.replicasOf(groupId)) {
                    groups.put(groupId, copies);
                }
            }
        }
        return groups;
    }

    /** The lines for the host's health. */
    public List<String> problems() {
        SortedMap<Long, Integer> groups = underReplicated();
        List<String> lines = new ArrayList<>();
        groups.entrySet().stream()
                .limit(MAX_LINES)
                .forEach(group -> lines.add("group " + group.getKey() + " has only " + group.getValue() + " of "
                        + Objects.requireNonNull(config()).replicasOf(group.getKey())
                        + " copies; stop none of its hosts until placement has added the others"));
        if (groups.size() > MAX_LINES) {
            lines.add((groups.size() - MAX_LINES) + " more groups have too few copies");
        }
        return lines;
    }
}
