package io.flotilla.host.placement;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.host.placement.NameIndex.Entry;
import io.flotilla.host.placement.NameIndex.Phase;
import io.flotilla.request.Futures;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * In each round of the placement driver, resumes the restores and destructions of names, and collects the hosts'
 * reports after a repair. Its problems name groups only by id, because every reader may see them. Owned by the
 * driver's thread.
 */
final class NameReconciler {
    /** The limit on the changes that it advances at once. */
    private static final int MAX_RUNNING = 128;

    private static final long STALLED_NS = 10_000_000_000L;

    private final NameRequests names;
    private final NameChanges changes;
    private final HostRegistration registration;
    /** By host: its report in {@link #reportedHistory}, unless that has failed. */
    private final Map<String, CompletableFuture<?>> reports = new TreeMap<>();
    /** By group. */
    private final Map<Long, CompletableFuture<?>> running = new TreeMap<>();

    private CompletableFuture<?> opening = CompletableFuture.completedFuture(true);
    private volatile List<String> openingProblem = List.of();
    private long reportedHistory;
    private int turn;

    NameReconciler(NameRequests names, NameChanges changes, HostRegistration registration) {
        this.names = names;
        this.changes = changes;
        this.registration = registration;
    }

    void onNotLeader() {
        reports.clear();
        changes.retain(Set.of());
    }

    /**
     * Starts the outstanding work, and returns the problems for the host's health.
     *
     * @param hosts the hosts that may have a group
     */
    List<Problem> reconcile(NameIndex index, Set<String> hosts) {
        List<Problem> problems = new ArrayList<>();
        if (!index.isUsed()) {
            return problems;
        } else if (!index.isOpen(names.history())) {
            collectReports(hosts, problems);
        }
        List<Entry> unfinished = new ArrayList<>();
        index.all().forEach(entries -> {
            if (entries.size() > 1 || entries.get(0).phase() != Phase.CURRENT) {
                List<Entry> holders =
                        entries.stream().filter(each -> each.phase().hasName()).toList();
                if (holders.size() > 1) {
                    problems.add(Problem.ofGroup(
                            ProblemKind.NAME_CONFLICT, holders.getFirst().groupId(), describeConflict(holders)));
                }
                entries.stream()
                        .filter(each -> each.phase() == Phase.ENDING || each.phase() == Phase.PENDING)
                        .forEach(unfinished::add);
            }
        });
        changes.retain(new TreeSet<>(unfinished.stream().map(Entry::groupId).toList()));
        running.values().removeIf(CompletableFuture::isDone);
        for (int i = 0; i < unfinished.size() && running.size() < MAX_RUNNING; i++) {
            Entry next = unfinished.get(Math.floorMod(turn++, unfinished.size()));
            var unused = running.computeIfAbsent(next.groupId(), id -> changes.advance(List.of(next)));
        }
        unfinished.stream()
                .filter(entry -> changes.stalledNs(entry.groupId()) >= STALLED_NS)
                .forEach(entry -> problems.add(
                        Problem.ofGroup(ProblemKind.REGISTRY_BLOCKED, entry.groupId(), describeStall(entry))));
        return problems;
    }

    private void collectReports(Set<String> hosts, List<Problem> problems) {
        long history = names.history();
        if (history != reportedHistory) {
            reportedHistory = history;
            reports.clear();
        }
        reports.values().removeIf(CompletableFuture::isCompletedExceptionally);
        List<String> missing = hosts.stream()
                .filter(id -> {
                    CompletableFuture<?> report =
                            reports.computeIfAbsent(id, hostId -> registration.register(hostId, Long.MIN_VALUE));
                    return !report.isDone() || report.isCompletedExceptionally();
                })
                .toList();
        if (missing.isEmpty()) {
            openingProblem.forEach(text -> problems.add(Problem.of(ProblemKind.REGISTRY_BLOCKED, text)));
            if (opening.isDone()) {
                opening = names.open(history)
                        .whenComplete((done, cause) -> openingProblem = cause == null
                                ? List.of()
                                : List.of("placement cannot change names yet: "
                                        + Futures.toFlotillaException(cause).getMessage()));
            }
        } else {
            problems.add(Problem.of(
                    ProblemKind.REGISTRY_BLOCKED,
                    "placement cannot change names until hosts " + missing + " have reported their groups after"
                            + " the repair of the metadata group; start them, or remove those that are lost"));
        }
    }

    static String describeConflict(List<Entry> holders) {
        return "groups " + holders.stream().map(Entry::groupId).toList()
                + " have the same name, as they can after a repair; query each by its id, and destroy all but one."
                + " If a replace was running, the id that it was given is the old group, and the other is the restore";
    }

    private static String describeStall(Entry entry) {
        return entry.phase() == Phase.ENDING
                ? "placement cannot destroy the named group " + entry.groupId() + ", because it has no quorum; start"
                        + " its hosts, or destroy it by force"
                : "placement cannot finish the restore of group " + entry.groupId() + ", because it lacks a copy;"
                        + " start all hosts, or the restore is aborted after ten minutes";
    }
}
