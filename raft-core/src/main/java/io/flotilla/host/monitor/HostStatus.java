package io.flotilla.host.monitor;

import io.flotilla.HostHealth;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.engine.Engine;
import io.flotilla.engine.HostNetwork;
import io.flotilla.engine.flow.Timings;
import io.flotilla.host.replicas.Copies;
import io.flotilla.host.replicas.LocalReplicas;
import io.flotilla.host.replicas.ReplicaCatalog;
import io.flotilla.host.replicas.ReplicaLifecycle;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.ReplicaKey;
import io.flotilla.replica.Divergence;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.replica.ReplicaStatus;
import io.flotilla.replica.ServingState;
import io.flotilla.replica.Symptom;
import io.flotilla.report.ProblemSummary;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Computes a host's health and status messages. Thread safe. */
public record HostStatus(
        Engine engine,
        ReplicaLifecycle lifecycle,
        LocalReplicas replicas,
        Copies copies,
        Supplier<List<Problem>> awaitedReplicas,
        Supplier<List<Problem>> agentProblems) {

    /** A log store commit that takes longer than this is reported as a problem. */
    public static final long SLOW_COMMIT_MS = 2_000;

    @SuppressWarnings("TimeUnitConversionChecker") // the constant is a whole number of the larger unit
    public HostHealth health() {
        boolean live = !lifecycle.isClosed() && engine.health().failure() == null;
        List<Problem> missing = missingReplicas(); // first, so that a replica that starts now is in one of the lists
        List<Long> unready = replicas.all().stream()
                .filter(handle -> !isReady(handle))
                .map(handle -> handle.config().groupId())
                .toList();
        boolean ready = live
                && !engine.health().isStoreFull()
                && engine.health().pendingWriteAgeMs() < TimeUnit.NANOSECONDS.toMillis(Timings.STORE_STALL_NS)
                && lifecycle.failures().openFailures().isEmpty()
                && lifecycle.slots.describePendingJoins(copies::isPlaced).isEmpty()
                && missing.isEmpty();
        List<Problem> problems = problems(missing, unready);
        return new HostHealth(
                live,
                ready && unready.isEmpty(),
                ProblemSummary.lines(problems),
                Objects.requireNonNullElse(engine.health().fatalFailure(), ""),
                unready,
                ProblemSummary.lines(missing),
                ready,
                problems);
    }

    private List<Problem> missingReplicas() {
        List<Problem> problems = new ArrayList<>(awaitedReplicas.get());
        List<ReplicaCatalog.Entry> unstarted = lifecycle.slots.unstarted();
        if (!unstarted.isEmpty()) {
            ReplicaKey first = unstarted.getFirst().key();
            problems.add(Problem.ofReplica(
                    ProblemKind.STARTING,
                    first.groupId(),
                    first.replicaId(),
                    unstarted.size() + " recorded replicas have not started yet, such as " + first
                            + "; Groups.startAll starts them, or leaves them stopped if it gets no factory"));
        }
        return problems;
    }

    private boolean isReady(ReplicaHandle handle) {
        return handle.isRemoved()
                || isInOrdinaryElection(handle)
                || isExtra(handle)
                || (handle.status().isReady()
                        && !isCatchingUp(handle)
                        && !(handle.serving() == ServingState.BEHIND && peersKeepUp(handle)));
    }

    private boolean isInOrdinaryElection(ReplicaHandle handle) {
        return handle.isInOrdinaryElection(engine.network().clock().nanoTime());
    }

    /**
     * Whether placement is adding a working replica to a group that, as far as the replica knows, has all its voters.
     */
    private boolean isExtra(ReplicaHandle handle) {
        long groupId = handle.config().groupId();
        if (!copies.isPlaced(groupId) || handle.status().hasFailed() || handle.isStuck()) {
            return false;
        }
        ReplicaStatus status = handle.status();
        Member self = status.membership().members().get(handle.config().replicaId());
        if (self == null) {
            return true;
        }
        // Until its first entry, the replica has only the membership of its invitation.
        return self.role() == MemberRole.LEARNER
                && (self.target() == MemberRole.LEARNER
                        ? status.membershipIndex() == 0 || (handle.committedMembership() == null && handle.isInvited())
                        : copies.missingVoters(groupId, status.membership()) <= 0);
    }

    /** A replica that is being moved here does not count, because placement moves replicas to all hosts at once. */
    private static boolean isCatchingUp(ReplicaHandle handle) {
        if (handle.serving() != ServingState.CATCHING_UP) {
            return false;
        }
        Member self = handle.membership().members().get(handle.config().replicaId());
        return self != null && (self.role() != MemberRole.LEARNER || self.target() == MemberRole.LEARNER);
    }

    /**
     * Whether at least half of the voters are on hosts without any lag. Otherwise an overload could make all hosts
     * unready.
     */
    private boolean peersKeepUp(ReplicaHandle handle) {
        HostNetwork network = engine.network();
        long nowNs = network.clock().nanoTime();
        long timeoutNs = network.links().timings().attemptTimeoutNs();
        Collection<String> voters = handle.membership().voters().values();
        return 2
                        * voters.stream()
                                .filter(host -> !network.links().isSilent(host, timeoutNs, nowNs)
                                        && !network.incarnations().loads().isLagging(host, nowNs))
                                .count()
                >= voters.size();
    }

    public String text() {
        List<String> problems = health().problems();
        return problems.isEmpty()
                ? "ok: "
                        + replicas.all().stream()
                                .filter(handle -> !handle.isRemoved())
                                .count() + " groups"
                : String.join("\n", problems);
    }

    private List<Problem> problems(List<Problem> missingReplicas, List<Long> unreadyGroups) {
        List<Problem> problems = ofHost();
        problems.addAll(lifecycle.slots.describePendingJoins(copies::isPlaced));
        lifecycle
                .failures()
                .joinFailures()
                .forEach((group, reason) -> problems.add(Problem.ofGroup(
                        ProblemKind.JOIN_FAILED, group, "group " + group + " could not be joined: " + reason)));
        lifecycle.failures().openFailures().forEach((group, reason) -> {
            if (replicas.get(group) == null) {
                problems.add(Problem.ofGroup(
                        ProblemKind.START_FAILED, group, "group " + group + " could not be started: " + reason));
            }
        });
        problems.addAll(missingReplicas);
        problems.addAll(agentProblems.get());
        problems.addAll(engine.network().incarnations().refused().problems());
        problems.addAll(engine.network().links().describeProblems());
        problems.addAll(engine.logBudget().describeProblems());
        problems.addAll(engine.describeStuckCalls());
        problems.addAll(engine.threads().describeDeadAgents());
        new TreeMap<>(engine.network().connections()).forEach((host, connection) -> {
            if (!connection.connected()) {
                problems.add(Problem.ofHost(
                        ProblemKind.PEER_DISCONNECTED,
                        host,
                        "host " + host + " is not connected: " + connection.lastProblem()));
            } else if (engine.network().links().hasNotAnswered(host)) {
                problems.add(Problem.ofHost(
                        ProblemKind.PEER_SILENT,
                        host,
                        "host " + host + " has accepted a connection, but sends nothing; "
                                + engine.network().addresses().describeDialBack()));
            }
        });
        Set<Long> unready = new TreeSet<>(unreadyGroups);
        replicas.all().forEach(handle -> {
            boolean elects = isInOrdinaryElection(handle);
            if (!handle.status().isRoutine() && !handle.isStuck() && !handle.isRemoved() && !elects) {
                problems.addAll(handle.problems());
            } else if (handle.status().isReady() && isCatchingUp(handle) && !elects) {
                problems.add(ofReplica(ProblemKind.CATCHING_UP, handle, "is catching up after its start"));
            } else if (unready.contains(handle.config().groupId()) && !handle.isStuck() && !handle.isRemoved()) {
                problems.add(ofReplica(ProblemKind.CATCHING_UP, handle, "is behind its group, and cannot serve yet"));
            }
            if (!handle.isRemoved() && !handle.status().hasFailed()) {
                describeState(handle, problems);
            }
        });
        return problems;
    }

    private List<Problem> ofHost() {
        List<Problem> problems = new ArrayList<>();
        if (lifecycle.isClosed()) {
            problems.add(Problem.of(
                    ProblemKind.HOST_CLOSED, "host " + engine.network().hostId() + " is closed"));
        }
        String failure = engine.health().failure();
        if (failure != null) {
            problems.add(Problem.of(engine.health().failureKind(), "host is disabled: " + failure));
        }
        if (engine.health().isStoreFull()) {
            problems.add(Problem.of(
                    ProblemKind.LOG_STORE_FULL,
                    "the disk of the log store is full: proposals are refused until there is space"));
        }
        long commitMs = engine.health().pendingWriteAgeMs();
        if (commitMs >= SLOW_COMMIT_MS) {
            problems.add(Problem.of(
                    ProblemKind.LOG_STORE_STALLED,
                    "the log store has not answered for " + commitMs + " ms: the disk is slow or stalled"));
        }
        return problems;
    }

    private static void describeState(ReplicaHandle handle, List<Problem> problems) {
        String damage = handle.machine().damage().reason();
        Symptom save = handle.saveProblem();
        if (damage != null) {
            problems.add(ofReplica(
                    ProblemKind.DAMAGED,
                    handle,
                    "has a damaged state (" + damage + "); check the disk, and call Groups.rebuild on this host"));
        } else if (save != null) {
            problems.add(ofReplica(save.kind(), handle, save.detail()));
        }
        if (handle.isDivergent()) {
            ReplicaKey key = handle.key();
            problems.add(Problem.ofReplica(
                    ProblemKind.REPLICAS_DIFFER, key.groupId(), key.replicaId(), Divergence.describe(key)));
        }
        handle.machine()
                .warnings()
                .forEach(warning -> problems.add(ofReplica(ProblemKind.STORAGE_FAULT, handle, warning)));
    }

    private static Problem ofReplica(ProblemKind kind, ReplicaHandle handle, String detail) {
        ReplicaKey key = handle.key();
        return Problem.ofReplica(kind, key.groupId(), key.replicaId(), key + " " + detail);
    }
}
