package io.flotilla.server;

import io.flotilla.ConsistencyReport;
import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.statemachine.directory.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread that compares the replicas of the groups that this server leads, one group at a time.
 *
 * <p>Each group has a fixed moment in each interval of the wall clock, at which its leader checks it. So the checks are
 * spread evenly, and restarts and changes of leader do not postpone them. A difference is stored in the server's
 * directory, and is checked again until the replicas are equal. So is a group whose local replica is marked as
 * differing, first soon after the start, because a restart may have corrected it.
 */
final class ReplicaAudit {
    static final String FILE = "differences.json";

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaAudit.class);
    private static final Duration TIMEOUT = Duration.ofHours(1);
    private static final long FIRST_PAUSE_MS = 2_000;
    private static final long MAX_PAUSE_MS = 30_000;
    /** Repeated checks of groups that differ take at most this share of the time. */
    private static final int RECHECK_PAUSE_FACTOR = 10;

    /** @param servers by group: those that differ from a majority of all replicas; empty without such a majority */
    private record Stored(Map<Long, List<String>> servers) {}

    private final ServerParts server;
    private final long intervalMs;
    private final Path file;
    private final Thread thread;
    private final SortedMap<Long, List<String>> differences = new ConcurrentSkipListMap<>();

    // Owned by the thread.
    /** By group: the log index of its last complete check since this server's start. */
    private final Map<Long, Long> checkedIndexes = new HashMap<>();

    private Map<Long, List<String>> stored;
    private long recheckNs = System.nanoTime();

    ReplicaAudit(ServerParts server) {
        this.server = server;
        this.intervalMs = server.settings().checkInterval().toMillis();
        this.file = server.settings().directory().resolve(FILE);
        this.thread = server.newThread("audit", this::run);
        this.stored = read();
        differences.putAll(stored);
    }

    void start() {
        thread.start();
    }

    void close() {
        thread.interrupt();
    }

    List<Problem> problems() {
        return differences.entrySet().stream()
                .map(each -> Problem.ofGroup(
                        ProblemKind.REPLICAS_DIFFER,
                        each.getKey(),
                        "the replicas of group " + each.getKey() + " differ: "
                                + describe(each.getKey(), each.getValue())))
                .toList();
    }

    /** The advice names only replicas that are known to differ from the majority, whose state a rebuild copies. */
    private static String describe(long group, List<String> servers) {
        return servers.isEmpty()
                ? "no state is known to have a majority, so rebuild none. Start all servers, and run flotilla check"
                : "a majority does not share the state of " + String.join(", ", servers)
                        + ". Give it the state machine and the settings of the others, and then run flotilla rebuild "
                        + servers.get(0) + " " + group;
    }

    int differingGroups() {
        return differences.size();
    }

    /** Whether the group's moment lies in {@code (fromMs, toMs]}. */
    static boolean isDue(long group, long intervalMs, long fromMs, long toMs) {
        long phaseMs = new SplittableRandom(group).nextLong(intervalMs);
        return Math.floorDiv(toMs - phaseMs, intervalMs) > Math.floorDiv(fromMs - phaseMs, intervalMs);
    }

    private void run() {
        long lastMs = System.currentTimeMillis();
        try {
            for (long pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(MAX_PAUSE_MS, 2 * pauseMs)) {
                Thread.sleep(intervalMs == 0 ? pauseMs : Math.min(pauseMs, intervalMs / 4));
                long nowMs = System.currentTimeMillis();
                try {
                    checkDueGroups(lastMs, nowMs);
                    recheckDifferences();
                } catch (RuntimeException e) {
                    LOG.warn("the background check of the replicas has failed, and continues", e);
                }
                lastMs = nowMs;
            }
        } catch (InterruptedException e) {
            // The server is closing.
        }
    }

    private void checkDueGroups(long fromMs, long toMs) throws InterruptedException {
        if (intervalMs == 0) {
            return;
        }
        List<GroupInfo> replicas = server.host().info().groups();
        checkedIndexes
                .keySet()
                .retainAll(replicas.stream().map(GroupInfo::groupId).collect(Collectors.toSet()));
        for (GroupInfo replica : replicas) {
            long group = replica.groupId();
            if (replica.replicaRole() == ReplicaRole.LEADER
                    && !ReservedGroups.contains(group)
                    && replica.membership().members().size() > 1
                    && replica.commitIndex() > checkedIndexes.getOrDefault(group, 0L)
                    && isDue(group, intervalMs, fromMs, toMs)) {
                check(group);
            }
        }
    }

    private void recheckDifferences() throws InterruptedException {
        long startNs = System.nanoTime();
        if (startNs - recheckNs >= 0) {
            Set<Long> groups = new TreeSet<>(differences.keySet());
            server.host()
                    .health()
                    .problemsOf(ProblemKind.REPLICAS_DIFFER)
                    .forEach(marked -> groups.add(Objects.requireNonNull(marked.group())));
            for (long group : groups) {
                check(group);
            }
            recheckNs = System.nanoTime() + RECHECK_PAUSE_FACTOR * (System.nanoTime() - startNs);
        }
    }

    private void check(long group) throws InterruptedException {
        try {
            onReport(server.host().groups().checkConsistency(group, TIMEOUT).get());
        } catch (ExecutionException e) {
            if (e.getCause() instanceof FlotillaException.GroupDestroyed) {
                differences.remove(group);
            }
            LOG.info(
                    "the replicas of group {} were not compared: {}",
                    group,
                    Await.unwrap(e).getMessage());
        }
        store();
    }

    private void onReport(ConsistencyReport report) {
        long group = report.groupId();
        List<String> known = differences.getOrDefault(group, List.of());
        List<String> divergent = report.divergent();
        boolean hasMajority = report.hasMajority();
        if (!divergent.isEmpty()) {
            differences.put(group, hasMajority ? divergent : report.failures().isEmpty() ? List.of() : known);
        } else if (report.isConsistent()
                || (hasMajority
                        && !known.isEmpty()
                        && Collections.disjoint(known, report.failures().keySet()))) {
            differences.remove(group);
        }
        if (report.failures().isEmpty()) {
            checkedIndexes.put(group, report.index());
        } else if (report.hashes().isEmpty()) {
            // Most likely its state machine has no hash, so an idle group is not woken again.
            checkedIndexes.put(group, commitIndexOf(group));
        } else {
            LOG.info(
                    "the replicas of group {} on {} were not compared",
                    group,
                    report.failures().keySet());
        }
    }

    private long commitIndexOf(long group) {
        try {
            return server.host().info(group).commitIndex();
        } catch (FlotillaException.UnknownGroup moved) {
            return 0;
        }
    }

    @SuppressWarnings("MixedMutabilityReturnType") // callers only read it
    private Map<Long, List<String>> read() {
        try {
            return new TreeMap<>(Json.decode(Files.readAllBytes(file), Stored.class).servers);
        } catch (NoSuchFileException e) {
            return Map.of();
        } catch (IOException | RuntimeException e) {
            LOG.warn(
                    "{} cannot be read, so earlier differences are forgotten; run flotilla check: {}",
                    file,
                    e.toString());
            return Map.of();
        }
    }

    /** A full disk fails the write, so each later check tries again. */
    private void store() {
        Map<Long, List<String>> now = new TreeMap<>(differences);
        try {
            if (!now.equals(stored)) {
                DurableFiles.write(file, ServerRecord.TEMPORARY, Json.encodeForFile(new Stored(now)));
                stored = now;
            }
        } catch (IOException e) {
            LOG.warn("{} cannot be written: {}", file, e.toString());
        }
    }
}
