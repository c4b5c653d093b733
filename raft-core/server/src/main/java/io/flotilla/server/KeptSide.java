package io.flotilla.server;

import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/**
 * The side of a split cluster that the operator keeps: the survivors that last ran under one cluster id. Groups depend
 * on each other, as shards do through a resize, so the choice holds for all groups, and for which of them exist.
 * Without a choice, it includes all survivors.
 */
final class KeptSide {
    private final Set<String> servers = new TreeSet<>();
    /** The groups that this side has or lists, including the destroyed ones. */
    private final Set<Long> known = new TreeSet<>();

    private final Set<Long> destroyed = new TreeSet<>();

    /** @param keep as {@link RecoveryOptions#keep}; all must be survivors */
    KeptSide(Collection<Inspection> survivors, List<String> keep) {
        List<Inspection> side = survivors.stream()
                .filter(named -> !keep.isEmpty() && named.server().equals(keep.get(0)))
                .findFirst()
                .map(named -> survivors.stream()
                        .filter(each -> each.lastRanAs().equals(named.lastRanAs()))
                        .toList())
                .orElse(List.copyOf(survivors));
        side.forEach(each -> servers.add(each.server()));
        // If this side has no copy of the registry, the other side's continues, and decides which groups exist.
        boolean hasRegistry = side.stream().anyMatch(each -> each.groups() != null);
        for (Inspection each : hasRegistry ? side : survivors) {
            each.replicas().forEach(log -> known.add(log.group()));
            known.addAll(Objects.requireNonNullElse(each.groups(), List.of()));
            destroyed.addAll(Objects.requireNonNullElse(each.destroyed(), List.of()));
        }
        known.addAll(destroyed);
    }

    boolean includes(Inspection server) {
        return servers.contains(server.server());
    }

    /** Whether only another side has created this group. */
    boolean lacks(long group) {
        return !known.contains(group) && !ReservedGroups.contains(group);
    }

    /** One survivor's record suffices, because each server reports its destroyed groups to a repaired registry. */
    boolean hasDestroyed(long group) {
        return destroyed.contains(group);
    }

    /** The copies from which a group may continue: this side's, unless none of those is usable and current. */
    List<StoredCopy> eligible(List<StoredCopy> copies) {
        List<StoredCopy> own =
                copies.stream().filter(copy -> includes(copy.owner())).toList();
        return own.stream().anyMatch(copy -> copy.isUsable() && !copy.log().superseded()) ? own : copies;
    }

    /** @param destroyedThere the groups that this server has recorded as destroyed */
    ServerRecord.Tombstones tombstonesOf(Inspection server, List<Long> destroyedThere) {
        if (includes(server)) {
            return ServerRecord.Tombstones.NONE;
        }
        List<Long> abandoned = server.replicas().stream()
                .map(Inspection.Replica::group)
                .filter(this::lacks)
                .toList();
        return new ServerRecord.Tombstones(
                abandoned,
                destroyedThere.stream()
                        .filter(id -> !lacks(id) && !hasDestroyed(id))
                        .toList(),
                destroyedThere.stream()
                        .filter(id -> lacks(id) && !abandoned.contains(id))
                        .toList());
    }
}
