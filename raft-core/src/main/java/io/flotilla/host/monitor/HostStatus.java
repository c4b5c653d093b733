package io.flotilla.host.monitor;

import io.flotilla.HostHealth;
import io.flotilla.engine.Engine;
import io.flotilla.engine.HostNetwork;
import io.flotilla.engine.flow.Timings;
import io.flotilla.host.replicas.Copies;
import io.flotilla.host.replicas.LocalReplicas;
import io.flotilla.host.replicas.ReplicaCatalog;
import io.flotilla.host.replicas.ReplicaLifecycle;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.replica.Divergence;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.replica.ReplicaStatus;
import io.flotilla.replica.ServingState;
import io.flotilla.report.ProblemLines;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Computes a host's health and status messages. Thread safe. */
public record HostStatus(
        Engine engine,
        ReplicaLifecycle lifecycle,
        LocalReplicas replicas,
        Copies copies,
        Supplier<List<String>> awaitedReplicas,
        Supplier<List<String>> agentProblems) {
    /** How a leader's status begins the problem of one member. */
    private static final Pattern MEMBER = Pattern.compile("(?:^|; )replica ([0-9]{1,18}) ");

    /** A log store commit that takes longer than this is reported as a problem. */
    public static final long SLOW_COMMIT_MS = 2_000;

    @SuppressWarnings("TimeUnitConversionChecker") // the constant is a whole number of the larger unit
    public HostHealth health() {
        boolean live = !lifecycle.isClosed() && engine.health().failure() == null;
        List<String> missing = missingReplicas(); // first, so that a replica that starts now is in one of the lists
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
        return new HostHealth(
                live,
                ready && unready.isEmpty(),
                ProblemLines.summarize(problems(missing, unready)),
                Objects.requireNonNullElse(engine.health().fatalFailure(), ""),
                unready,
                ProblemLines.summarize(missing),
                ready);
    }

    private List<String> missingReplicas() {
        List<String> lines = new ArrayList<>(awaitedReplicas.get());
        List<ReplicaCatalog.Entry> unstarted = lifecycle.slots.unstarted();
        if (!unstarted.isEmpty()) {
            lines.add(unstarted.size() + " recorded replicas have not started yet, such as "
                    + unstarted.get(0).key()
                    + "; Groups.startAll starts them, or leaves them stopped if it gets no factory");
        }
        return lines;
    }

    private boolean isReady(ReplicaHandle handle) {
        return handle.isRemoved()
                || isExtra(handle)
                || (handle.status().isReady()
                        && !isCatchingUp(handle)
                        && !(handle.serving() == ServingState.BEHIND && peersKeepUp(handle)));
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

    private List<String> problems(List<String> missingReplicas, List<Long> unreadyGroups) {
        Set<Long> unready = new TreeSet<>(unreadyGroups);
        List<String> lines = new ArrayList<>();
        if (lifecycle.isClosed()) {
            lines.add("host " + engine.network().hostId() + " is closed");
        }
        String failure = engine.health().failure();
        if (failure != null) {
            lines.add("host is disabled: " + failure);
        }
        if (engine.health().isStoreFull()) {
            lines.add("the disk of the log store is full: proposals are refused until there is space");
        }
        long commitMs = engine.health().pendingWriteAgeMs();
        if (commitMs >= SLOW_COMMIT_MS) {
            lines.add("the log store has not answered for " + commitMs + " ms: the disk is slow or stalled");
        }
        lines.addAll(lifecycle.slots.describePendingJoins(copies::isPlaced));
        lifecycle
                .failures()
                .joinFailures()
                .forEach((group, reason) -> lines.add("group " + group + " could not be joined: " + reason));
        lifecycle.failures().openFailures().forEach((group, reason) -> {
            if (replicas.get(group) == null) {
                lines.add("group " + group + " could not be started: " + reason);
            }
        });
        lines.addAll(missingReplicas);
        lines.addAll(agentProblems.get());
        lines.addAll(engine.network().incarnations().refused().messages());
        lines.addAll(engine.network().links().describeProblems());
        lines.addAll(engine.logBudget().describeProblems());
        lines.addAll(engine.describeStuckCalls());
        lines.addAll(engine.threads().describeDeadAgents());
        new TreeMap<>(engine.network().connections()).forEach((host, connection) -> {
            if (!connection.connected()) {
                lines.add("host " + host + " is not connected: " + connection.lastProblem());
            } else if (engine.network().links().hasNotAnswered(host)) {
                lines.add("host " + host + " has accepted a connection, but sends nothing; "
                        + engine.network().addresses().describeDialBack());
            }
        });
        replicas.all().forEach(handle -> {
            if (!handle.status().isRoutine() && !handle.isStuck() && !handle.isRemoved()) {
                lines.add("[" + handle.config().groupId() + ":"
                        + handle.config().replicaId() + "] " + statusWithHosts(handle));
            } else if (handle.status().isReady() && isCatchingUp(handle)) {
                lines.add(handle.key() + " is catching up after its start");
            } else if (unready.contains(handle.config().groupId()) && !handle.isStuck()) {
                lines.add(handle.key() + " is behind its group, and cannot serve yet");
            }
            if (!handle.isRemoved() && !handle.status().hasFailed()) {
                describeState(handle, lines);
            }
        });
        return lines;
    }

    /** A summary drops the replicas' ids, so it needs the hosts to tell their problems apart. */
    private static String statusWithHosts(ReplicaHandle handle) {
        return MEMBER.matcher(handle.statusText()).replaceAll(found -> {
            Member member = handle.membership().members().get(Long.valueOf(found.group(1)));
            return member == null ? "$0" : "$0on host " + Matcher.quoteReplacement(member.hostId()) + " ";
        });
    }

    private static void describeState(ReplicaHandle handle, List<String> lines) {
        String damage = handle.machine().damage().reason();
        String saveProblem = handle.saveProblem();
        if (damage != null) {
            lines.add(handle.key() + " has a damaged state (" + damage
                    + "); check the disk, and call Groups.rebuild on this host");
        } else if (saveProblem != null) {
            lines.add(handle.key() + " " + saveProblem);
        }
        if (handle.isDivergent()) {
            lines.add(Divergence.describe(handle.key()));
        }
        handle.machine().warnings().forEach(warning -> lines.add(handle.key() + " " + warning));
    }
}
