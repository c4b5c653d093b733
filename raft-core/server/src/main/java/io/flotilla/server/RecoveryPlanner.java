package io.flotilla.server;

import io.flotilla.ClusterId;
import io.flotilla.FlotillaException;
import io.flotilla.LeaderInfo;
import io.flotilla.placement.Placement;
import io.flotilla.server.Inspection.Replica;
import io.flotilla.server.RecoveryPlan.Step;
import io.flotilla.server.ServerRecord.LogEnd;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Derives a {@link RecoveryPlan}. A pure function of the set of inspections and the operator's choice of histories.
 *
 * <p>The plan's digest is part of the new cluster id, so servers that disagree on a {@link GroupRecovery} never
 * exchange a message.
 */
final class RecoveryPlanner {
    /** The fields that release 0.8 digests, so that it derives the same id from the same files and decisions. */
    private record Decision(
            long id, Step step, String server, long lastTerm, long lastIndex, List<String> discards, String note) {
        static Decision of(RecoveryPlan.Group group) {
            return new Decision(
                    group.id(),
                    group.step(),
                    group.server(),
                    group.lastTerm(),
                    group.lastIndex(),
                    group.discards(),
                    group.note());
        }
    }

    private RecoveryPlanner() {}

    /**
     * Throws {@link FlotillaException.InvalidRequest} unless the inspections are of one cluster that can continue.
     *
     * @param keep as {@link RecoveryOptions#keep}
     */
    static RecoveryPlan plan(Collection<Inspection> inspections, List<String> keep) {
        List<Inspection> survivors = inspections.stream()
                .sorted(Comparator.comparing(Inspection::server))
                .toList();
        ClusterId newest = requireOneCluster(survivors);
        List<Inspection> preferred =
                keep.stream().map(server -> requireSurvivor(server, survivors)).toList();
        KeptSide side = new KeptSide(survivors, keep);
        SortedMap<Long, RecoveryPlan.Group> groups = decideAll(copiesOf(survivors), preferred, side);
        requireUsable("the metadata group", groups.get(Placement.METADATA_GROUP));
        requireUsable("the servers' group", groups.get(ReservedGroups.SERVERS));
        List<Long> destroyed =
                groups.keySet().stream().filter(side::hasDestroyed).toList();
        destroyed.forEach(id -> groups.computeIfPresent(id, (any, group) -> asDestroyed(group)));
        List<RecoveryPlan.Group> steps = List.copyOf(groups.values());
        String digest = Inspection.digestOf(List.of(
                survivors.stream().map(Inspection::checksum).toList(),
                steps.stream().map(Decision::of).toList()));
        ClusterId next = new ClusterId(newest.base(), newest.generation() + 1, digest);
        List<String> names = survivors.stream().map(Inspection::server).toList();
        Set<String> lost = new TreeSet<>();
        for (Inspection each : survivors) {
            lost.addAll(Objects.requireNonNullElse(each.servers(), List.of()));
            each.replicas().forEach(log -> lost.addAll(log.members()));
        }
        names.forEach(lost::remove);
        return new RecoveryPlan(
                next.toString(), names, List.copyOf(lost), steps, withoutCopy(groups, destroyed, survivors), destroyed);
    }

    private static SortedMap<Long, List<StoredCopy>> copiesOf(List<Inspection> survivors) {
        SortedMap<Long, List<StoredCopy>> copies = new TreeMap<>();
        for (Inspection each : survivors) {
            boolean missed = survivors.stream()
                    .anyMatch(other -> !other.lastRanAs().equals(each.lastRanAs())
                            && !ClusterId.parse(each.lastRanAs()).supersedes(ClusterId.parse(other.lastRanAs())));
            for (Replica log : each.replicas()) {
                copies.computeIfAbsent(log.group(), id -> new ArrayList<>()).add(new StoredCopy(each, log, missed));
            }
        }
        return copies;
    }

    /** Decides the system groups last, because they continue on the servers whose application writes are kept. */
    private static SortedMap<Long, RecoveryPlan.Group> decideAll(
            SortedMap<Long, List<StoredCopy>> copies, List<Inspection> keep, KeptSide side) {
        SortedMap<Long, RecoveryPlan.Group> groups = new TreeMap<>();
        Map<String, Inspection> preferred = new LinkedHashMap<>();
        keep.forEach(each -> preferred.put(each.server(), each));
        copies.forEach((id, all) -> {
            if (side.lacks(id)) {
                groups.put(id, givenUp(id, all));
            } else if (!ReservedGroups.contains(id)) {
                GroupRecovery group = new GroupRecovery(id, all, side);
                groups.put(id, group.decide(keep));
                group.histories
                        .complete()
                        .filter(group.histories::hasOwnWrites)
                        .ifPresent(head -> preferred.putIfAbsent(head.server(), head.owner()));
            }
        });
        copies.forEach((id, all) -> groups.computeIfAbsent(
                id, any -> new GroupRecovery(id, all, side).follow(List.copyOf(preferred.values()))));
        return groups;
    }

    private static RecoveryPlan.Group givenUp(long id, List<StoredCopy> copies) {
        return new RecoveryPlan.Group(
                id,
                Step.GIVE_UP,
                "",
                0,
                0,
                copies.stream().map(StoredCopy::server).toList(),
                "the kept side does not know this group, so it is destroyed with its writes");
    }

    private static RecoveryPlan.Group asDestroyed(RecoveryPlan.Group group) {
        String warning =
                "the group was abandoned or destroyed, so all its copies are deleted, at the earliest when their"
                        + " servers start; to keep its data, copy their directories first";
        return new RecoveryPlan.Group(
                group.id(),
                group.step(),
                group.server(),
                group.lastTerm(),
                group.lastIndex(),
                group.discards(),
                group.note().isEmpty() ? warning : warning + "; " + group.note(),
                group.histories());
    }

    /** The list of groups comes from the copy of the metadata group that continues, or else from another. */
    private static List<Inspection.Contents> withoutCopy(
            SortedMap<Long, RecoveryPlan.Group> groups, List<Long> destroyed, List<Inspection> survivors) {
        String chosen =
                Objects.requireNonNull(groups.get(Placement.METADATA_GROUP)).server();
        List<Inspection> chosenFirst = survivors.stream()
                .sorted(Comparator.comparing(each -> !each.server().equals(chosen)))
                .toList();
        Set<Long> ids = new TreeSet<>(firstKnown(chosenFirst, Inspection::groups));
        ids.addAll(groups.keySet());
        ids.removeIf(id -> groups.containsKey(id) && groups.get(id).step() != Step.UNRECOVERABLE);
        destroyed.forEach(ids::remove);
        Map<Long, String> texts = new TreeMap<>();
        firstKnown(chosenFirst, Inspection::contents).forEach(each -> texts.put(each.group(), each.text()));
        return ids.stream()
                .map(id -> new Inspection.Contents(id, texts.getOrDefault(id, "")))
                .toList();
    }

    private static <T> List<T> firstKnown(List<Inspection> survivors, Function<Inspection, @Nullable List<T>> field) {
        for (Inspection each : survivors) {
            List<T> known = field.apply(each);
            if (known != null && !known.isEmpty()) {
                return known;
            }
        }
        return List.of();
    }

    private static Inspection requireSurvivor(String server, List<Inspection> survivors) {
        return survivors.stream()
                .filter(each -> each.server().equals(server))
                .findFirst()
                .orElseThrow(() -> refusal("the history of server " + server + " cannot be kept, because the files"
                        + " describe only "
                        + survivors.stream().map(Inspection::server).toList()
                        + "; name one of those, or add its file"));
    }

    /** What one survivor must do. */
    static ServerRecord.Recovery partOf(RecoveryPlan plan, Inspection own, Collection<Inspection> survivors) {
        Map<Long, RecoveryPlan.Group> groups = new TreeMap<>();
        plan.groups().forEach(group -> groups.put(group.id(), group));
        Map<Long, LogEnd> repairs = new TreeMap<>();
        Map<Long, LogEnd> discards = new TreeMap<>();
        for (Replica log : own.replicas()) {
            RecoveryPlan.Group group = Objects.requireNonNull(groups.get(log.group()));
            LogEnd end = new LogEnd(log.replicaId(), log.lastTerm(), log.lastIndex());
            // A copy that was rolled back or superseded must not vote, even if the group has no other.
            boolean staysStopped = own.disabled() || log.superseded();
            if (group.discards().contains(own.server()) || (staysStopped && group.step() == Step.UNRECOVERABLE)) {
                discards.put(log.group(), end);
            } else if (group.step() == Step.REPAIR) {
                repairs.put(log.group(), end);
            }
        }
        RecoveryPlan.Group metadata = Objects.requireNonNull(groups.get(Placement.METADATA_GROUP));
        int before = new LeaderInfo(metadata.id(), 0, "", metadata.lastTerm()).repairCount();
        List<String> disabled = survivors.stream()
                .filter(Inspection::disabled)
                .map(Inspection::server)
                .sorted()
                .toList();
        return new ServerRecord.Recovery(
                repairs,
                discards,
                plan.survivors(),
                before + (metadata.step() == Step.REPAIR ? 1 : 0),
                own.lastRanAs(),
                disabled.isEmpty() ? null : disabled);
    }

    /** Returns the latest generation that any survivor knows. An earlier plan may have reached only some survivors. */
    private static ClusterId requireOneCluster(List<Inspection> survivors) {
        if (survivors.isEmpty()) {
            throw refusal("no survivor is described; run flotilla inspect --json on each");
        }
        Inspection first = survivors.get(0);
        Set<String> seen = new TreeSet<>();
        List<ClusterId> ids = new ArrayList<>();
        for (Inspection each : survivors) {
            String server = "server " + each.server();
            if (!each.isIntact()) {
                throw refusal("the description of " + server + " does not match its checksum; inspect it again");
            } else if (!seen.add(each.server())) {
                throw refusal(server + " is described twice; give one file for each survivor");
            } else if (each.cluster().isEmpty()) {
                throw refusal(server + " has no cluster id. Leave it out if its directory is empty; for a cluster of"
                        + " release 0.7, use flotilla repair and flotilla discard");
            }
            ClusterId id = ClusterId.parse(each.cluster());
            ids.add(each.latestCluster());
            if (!id.base().equals(ids.get(0).base())) {
                throw refusal(server + " belongs to cluster " + id + " of " + each.deployment() + ", but "
                        + first.server() + " to " + first.cluster() + " of " + first.deployment()
                        + "; give only the files of one cluster");
            }
        }
        return Collections.max(ids, Comparator.comparingInt(ClusterId::generation));
    }

    private static void requireUsable(String name, RecoveryPlan.@Nullable Group group) {
        if (group == null || group.step() == Step.UNRECOVERABLE) {
            throw refusal(
                    "no survivor has a usable replica of " + name + (group == null ? "" : " (" + group.note() + ")")
                            + "; add the files of all other survivors, or restore a backup");
        }
    }

    private static FlotillaException refusal(String problem) {
        return new FlotillaException.InvalidRequest(Json.printable(problem));
    }
}
