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
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Derives a {@link RecoveryPlan}. A pure function of the set of inspections.
 *
 * <p>Safety argument: a group is kept only if some surviving replica of its newest history could win an election among
 * the survivors. By leader completeness (thesis §3.6.1), that log has every committed entry. Otherwise one replica is
 * repaired, and all others stay stopped. The plan's digest is part of the new cluster id, so servers that disagree on
 * that choice never exchange a message.
 */
final class RecoveryPlanner {
    private static final Comparator<Copy> BY_LOG =
            Comparator.<Copy>comparingLong(copy -> copy.log.lastTerm()).thenComparingLong(copy -> copy.log.lastIndex());

    /** @param missedRecovery whether its server has not run under a plan that another survivor has run under */
    private record Copy(String server, long store, boolean missedRecovery, Replica log) {
        /** Why the group cannot continue from this copy alone; empty if it can. */
        String flaw() {
            return log.problem().isEmpty() ? log.obstacle() : log.problem();
        }

        boolean isUsable() {
            return flaw().isEmpty();
        }

        boolean is(Inspection.Voter voter) {
            return voter.replicaId() == log.replicaId()
                    && voter.server().equals(server)
                    && (voter.store() == 0 || voter.store() == store);
        }

        /** An empty log belongs to every history. */
        boolean sharesHistory(Copy other) {
            return log.lastTerm() == 0 || log.history() == other.log.history();
        }
    }

    private RecoveryPlanner() {}

    /** Throws {@link FlotillaException.InvalidRequest} unless the inspections are of one cluster that can continue. */
    static RecoveryPlan plan(Collection<Inspection> inspections) {
        List<Inspection> survivors = inspections.stream()
                .sorted(Comparator.comparing(Inspection::server))
                .toList();
        ClusterId newest = requireOneCluster(survivors);
        SortedMap<Long, List<Copy>> copies = new TreeMap<>();
        Set<String> lost = new TreeSet<>();
        for (Inspection each : survivors) {
            boolean missed = survivors.stream()
                    .anyMatch(other -> !other.lastRanAs().equals(each.lastRanAs())
                            && !ClusterId.parse(each.lastRanAs()).supersedes(ClusterId.parse(other.lastRanAs())));
            for (Replica log : each.replicas()) {
                copies.computeIfAbsent(log.group(), id -> new ArrayList<>())
                        .add(new Copy(each.server(), each.store(), missed, log));
                lost.addAll(log.members());
            }
        }
        List<String> names = survivors.stream().map(Inspection::server).toList();
        names.forEach(lost::remove);
        SortedMap<Long, RecoveryPlan.Group> groups = new TreeMap<>();
        copies.forEach((id, all) -> groups.put(id, decide(id, all)));
        requireUsable("the metadata group", groups.get(Placement.METADATA_GROUP));
        requireUsable("the servers' group", groups.get(ReservedGroups.SERVERS));
        List<RecoveryPlan.Group> steps = List.copyOf(groups.values());
        String digest = Inspection.digestOf(
                List.of(survivors.stream().map(Inspection::checksum).toList(), steps));
        ClusterId next = new ClusterId(newest.base(), newest.generation() + 1, digest);
        return new RecoveryPlan(next.toString(), names, List.copyOf(lost), steps);
    }

    /** What one survivor must do. */
    static ServerRecord.Recovery partOf(RecoveryPlan plan, Inspection own) {
        Map<Long, RecoveryPlan.Group> groups = new TreeMap<>();
        plan.groups().forEach(group -> groups.put(group.id(), group));
        Map<Long, LogEnd> repairs = new TreeMap<>();
        Map<Long, LogEnd> discards = new TreeMap<>();
        for (Replica log : own.replicas()) {
            RecoveryPlan.Group group = Objects.requireNonNull(groups.get(log.group()));
            LogEnd end = new LogEnd(log.replicaId(), log.lastTerm(), log.lastIndex());
            if (group.discards().contains(own.server())) {
                discards.put(log.group(), end);
            } else if (group.step() == Step.REPAIR) {
                repairs.put(log.group(), end);
            }
        }
        RecoveryPlan.Group metadata = Objects.requireNonNull(groups.get(Placement.METADATA_GROUP));
        int before = new LeaderInfo(metadata.id(), 0, "", metadata.lastTerm()).repairCount();
        return new ServerRecord.Recovery(
                repairs,
                discards,
                plan.survivors(),
                before + (metadata.step() == Step.REPAIR ? 1 : 0),
                own.lastRanAs());
    }

    private static RecoveryPlan.Group decide(long id, List<Copy> copies) {
        Map<Long, List<String>> byUid = new LinkedHashMap<>();
        copies.forEach(copy ->
                byUid.computeIfAbsent(copy.log.uid(), uid -> new ArrayList<>()).add(copy.server));
        if (byUid.size() > 1) {
            throw GroupConflicts.conflict(id, byUid.values());
        }
        Copy newest = Collections.max(copies, BY_LOG);
        List<Copy> current = copies.stream()
                .filter(copy -> copy.sharesHistory(newest) && !copy.log.superseded())
                .toList();
        List<Copy> voting =
                current.stream().filter(copy -> copy.log.problem().isEmpty()).toList();
        Optional<Copy> electable =
                voting.stream().filter(copy -> canWin(copy, voting)).max(BY_LOG);
        // A superseded copy is kept for the case that the chosen one fails.
        boolean fallsBack = voting.stream().noneMatch(copy -> copy.isUsable() && canWin(copy, voting))
                && copies.stream().anyMatch(copy -> copy.log.superseded() && copy.isUsable());
        // An earlier plan may have continued the group elsewhere, so the majority that has missed it proves nothing.
        boolean outdated = voting.stream().allMatch(Copy::missedRecovery)
                && electable.filter(Copy::isUsable).isPresent();
        if (electable.isPresent() && !fallsBack && !outdated) {
            boolean split = copies.stream().anyMatch(copy -> !copy.sharesHistory(newest));
            return continuing(split ? Step.CHOOSE : Step.KEEP, electable.get(), current, copies);
        }
        return copies.stream()
                .filter(Copy::isUsable)
                .max(BY_LOG)
                .map(chosen -> continuing(Step.REPAIR, chosen, List.of(chosen), copies))
                .orElseGet(() -> new RecoveryPlan.Group(
                        id,
                        Step.UNRECOVERABLE,
                        "",
                        0,
                        0,
                        List.of(),
                        copies.stream()
                                .map(copy -> copy.server + ": " + copy.flaw())
                                .collect(Collectors.joining("; "))));
    }

    private static boolean canWin(Copy candidate, List<Copy> voting) {
        List<List<Inspection.Voter>> quorums = candidate.log.quorums();
        Predicate<Inspection.Voter> grants =
                voter -> voting.stream().anyMatch(copy -> copy.is(voter) && BY_LOG.compare(copy, candidate) <= 0);
        return !candidate.log.witness()
                && quorums.stream().flatMap(List::stream).anyMatch(candidate::is)
                && quorums.stream()
                        .allMatch(voters -> 2 * voters.stream().filter(grants).count() > voters.size());
    }

    private static RecoveryPlan.Group continuing(Step step, Copy chosen, List<Copy> kept, List<Copy> all) {
        List<String> discards = new ArrayList<>();
        List<String> notes = new ArrayList<>();
        if (chosen.missedRecovery) {
            notes.add(chosen.server + " has missed a recovery, so it lacks any writes since then");
        }
        for (Copy copy : all) {
            if (kept.contains(copy)) {
                continue;
            }
            discards.add(copy.server);
            if (BY_LOG.compare(copy, chosen) > 0 && !copy.isUsable()) {
                notes.add("the newer log of " + copy.server + " is given up: " + copy.flaw());
            } else if (!copy.sharesHistory(chosen)) {
                notes.add("a repair separates the log of " + copy.server + " (term " + copy.log.lastTerm() + ", index "
                        + copy.log.lastIndex()
                        + ") from this one, so its own writes are given up; to keep those instead, discard the group on "
                        + chosen.server + ", and inspect again");
            }
        }
        return new RecoveryPlan.Group(
                chosen.log.group(),
                step,
                chosen.server,
                chosen.log.lastTerm(),
                chosen.log.lastIndex(),
                discards,
                String.join("; ", notes));
    }

    /** Returns the id with the highest generation. Generations differ if an earlier plan has reached only some. */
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
            } else if (each.disabled()) {
                throw refusal(server + " is disabled, and may have lost votes and entries; leave it out");
            }
            ClusterId id = ClusterId.parse(each.cluster());
            ids.add(id);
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
