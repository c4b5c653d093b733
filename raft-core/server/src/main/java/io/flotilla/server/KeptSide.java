package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.placement.Placement;
import io.flotilla.server.RecoveryPlan.Step;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/**
 * The side of a split cluster that the operator keeps: the survivors that last ran under one cluster id. It decides
 * which groups exist, and it alone supplies the shards and their map, because a resize moves keys between shards.
 * Without a choice, it includes all survivors.
 */
final class KeptSide {
    /** The shard map's id. The shards have the ids between it and its double. A plan must not need their module. */
    static final long SHARD_MAP = 1_000_000_000;

    private final Set<String> servers = new TreeSet<>();
    /** The groups that this side has or lists, including the destroyed ones. */
    private final Set<Long> known = new TreeSet<>();

    private final Set<Long> destroyed = new TreeSet<>();

    /**
     * @param keep as {@link RecoveryOptions#keep}; all must be survivors
     * @throws FlotillaException.InvalidRequest if the registry that continues would destroy a group of this side
     */
    KeptSide(Collection<Inspection> survivors, List<String> keep) {
        List<Inspection> side = survivors.stream()
                .filter(named -> !keep.isEmpty() && named.server().equals(keep.get(0)))
                .findFirst()
                .map(named -> survivors.stream()
                        .filter(each -> each.lastRanAs().equals(named.lastRanAs()))
                        .toList())
                .orElse(List.copyOf(survivors));
        side.forEach(each -> servers.add(each.server()));
        // Without a current registry on this side, the other side's can continue, and decides which groups exist.
        for (Inspection each : side.stream().anyMatch(KeptSide::hasCurrentRegistry) ? side : survivors) {
            each.replicas().forEach(log -> known.add(log.group()));
            known.addAll(Objects.requireNonNullElse(each.groups(), List.of()));
            destroyed.addAll(Objects.requireNonNullElse(each.destroyed(), List.of()));
        }
        known.addAll(destroyed);
        requireOwnGroupsSurvive(side);
    }

    private static boolean hasCurrentRegistry(Inspection server) {
        return server.groups() != null
                && server.replicas().stream()
                        .anyMatch(log -> log.group() == Placement.METADATA_GROUP
                                && isCurrent(new StoredCopy(server, log, false)));
    }

    private static boolean isCurrent(StoredCopy copy) {
        return copy.isUsable() && !copy.log().superseded();
    }

    private void requireOwnGroupsSurvive(List<Inspection> side) {
        Set<Long> doomed = new TreeSet<>();
        side.forEach(each -> each.replicas().forEach(log -> doomed.add(log.group())));
        doomed.retainAll(destroyed);
        side.forEach(each ->
                Objects.requireNonNullElse(each.destroyed(), List.<Long>of()).forEach(doomed::remove));
        if (!doomed.isEmpty()) {
            throw new FlotillaException.InvalidRequest(Json.printable("the side of " + servers
                    + " cannot be kept: it has no current copy of the metadata group, and the other side's copy would"
                    + " destroy " + doomed.size() + " of its groups, such as "
                    + doomed.iterator().next()
                    + ". Add the file of a server of this side that has the metadata group. Otherwise copy the directories of "
                    + servers + ", which may have the last copy of those groups, and keep the other side"));
        }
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

    /** The copies from which a group may continue; empty if only another side has a copy of a shard or the map. */
    List<StoredCopy> eligible(long group, List<StoredCopy> copies) {
        List<StoredCopy> own =
                copies.stream().filter(copy -> includes(copy.owner())).toList();
        if (known.contains(SHARD_MAP) && group >= SHARD_MAP && group < 2 * SHARD_MAP) {
            return own;
        } else if (ReservedGroups.contains(group)) {
            return own.stream().anyMatch(KeptSide::isCurrent) ? own : copies;
        }
        // A plain group depends on no other, so each history counts, unless it is of another group with this id.
        return copies.stream()
                .filter(copy -> own.isEmpty()
                        || own.stream()
                                .anyMatch(each -> each.log().uid() == copy.log().uid()))
                .toList();
    }

    /** @param destroyedThere the groups that this server has recorded as destroyed */
    ServerRecord.Tombstones tombstonesOf(Inspection server, RecoveryPlan plan, List<Long> destroyedThere) {
        Set<Long> givenUp = new TreeSet<>();
        for (RecoveryPlan.Group group : plan.groups()) {
            if (group.step() == Step.GIVE_UP) {
                givenUp.add(group.id());
            }
        }
        List<Long> foreign = includes(server) ? List.of() : destroyedThere;
        return new ServerRecord.Tombstones(
                List.copyOf(givenUp),
                foreign.stream().filter(id -> !lacks(id) && !hasDestroyed(id)).toList(),
                foreign.stream()
                        .filter(id -> lacks(id) && !givenUp.contains(id))
                        .toList());
    }
}
