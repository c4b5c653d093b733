package io.flotilla.server;

import static io.flotilla.server.AdminCaller.change;
import static io.flotilla.server.AdminCaller.retry;
import static io.flotilla.server.AdminCaller.watch;

import io.flotilla.ClusterClient;
import io.flotilla.CommandFailure;
import io.flotilla.ConsistencyReport;
import io.flotilla.FlotillaException;
import io.flotilla.NamedGroups;
import io.flotilla.Outcome;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.server.AdminCall.Request;
import io.flotilla.server.AdminCaller.Deadline;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Operates a cluster of {@link ClusterServer}s through any of them. The tool {@code flotilla} is built on it.
 *
 * <p>Thread safe. Every method blocks, repeats its calls while servers fail or elect leaders, and throws a {@link
 * FlotillaException}; {@link FlotillaException.Unsupported} also if the hosts are not such servers. A timeout below
 * five seconds may be exceeded by one attempt. Long operations pass lines about their progress to a consumer, one at a
 * time. Those that change the cluster continue after a timeout, and another call resumes the wait. A removal
 * or a new version that the cluster does not accept within 15 seconds, as without a quorum, fails whatever the timeout.
 *
 * <p>{@link #status}, {@link #groups}, {@link #group} and {@link #checkStop} need the role reader, and the others
 * administrator.
 */
public final class ClusterAdmin {
    /** The kinds of problem whose cause can be a command that has thrown. */
    private static final List<ProblemKind> MAY_HIDE_A_COMMAND =
            List.of(ProblemKind.QUARANTINED, ProblemKind.START_FAILED, ProblemKind.OMITTED, ProblemKind.UNKNOWN);

    private static final int MAX_FAILURES = 20;
    private static final Duration LONGEST_DRAIN = Duration.ofDays(1);
    private static final Duration POLL = Duration.ofMillis(500);
    private static final Duration CHECK_STOP = Duration.ofSeconds(5);
    /** A change is not offered for longer, so that it does not begin long after the operator has moved on. */
    private static final Duration ACCEPT = Duration.ofSeconds(15);

    /** A wait for one server's work ends if that server has not answered for this long. */
    private static final Duration SILENCE = Duration.ofSeconds(15);

    private static final int PAGE = 20_000;

    private final AdminCaller caller;
    private final NamedGroups names;

    /**
     * The result of {@link #resume} on one server.
     *
     * @param started the groups whose replica was started again. It may fail again if the cause remains
     * @param failures why the others did not start, by group
     */
    public record Resumed(List<Long> started, SortedMap<Long, String> failures) {}

    private ClusterAdmin(ClusterClient client) {
        this.caller = new AdminCaller(client);
        this.names = NamedGroups.of(client);
    }

    /** The caller still owns {@code client}. */
    public static ClusterAdmin of(ClusterClient client) {
        return new ClusterAdmin(client);
    }

    /**
     * Asks the initial members to create a cluster, and returns when it has its id. All must be up with equal settings,
     * and it waits for that. <b>Call it once for a cluster:</b> initial members that have lost their disks and reach no
     * other member would begin a second, empty one.
     *
     * @return false if the servers already belong to a cluster, which is then unchanged
     */
    public boolean init(Duration timeout) {
        Deadline deadline = Deadline.after(timeout);
        retry(deadline, () -> caller.onAny(AdminCall.PING, Request.NONE, deadline.attempt()));
        AdminCall.Init answer = change(deadline, () -> caller.onAny(AdminCall.INIT, Request.NONE, deadline.attempt()));
        String first = answer.ask();
        if (!first.isEmpty()) {
            retry(deadline, () -> caller.on(first, AdminCall.PING, Request.NONE, deadline.attempt()));
            answer = change(deadline, () -> caller.on(first, AdminCall.INIT, Request.NONE, deadline.attempt()));
        }
        if (!answer.ask().isEmpty()) {
            throw new FlotillaException.InvalidRequest("the servers disagree on initial.members: one has " + first
                    + " as the first member, but server " + first + " has " + answer.ask()
                    + "; use the same list on all");
        }
        return answer.created();
    }

    /**
     * Returns what the servers that answer know. It needs no quorum, and wakes none of the application's groups. If the
     * first server reaches only a minority, the status of one that reaches more is returned. For an administrator,
     * the problems also name the key and the exception of each command that has quarantined a replica.
     */
    public ClusterStatus status(Duration timeout) {
        ClusterStatus status = widestStatus(timeout);
        // The servers share one status among all readers, so users' data needs a call of its own.
        List<CompletableFuture<List<CommandFailure>>> asked = status.servers().stream()
                .filter(server -> MAY_HIDE_A_COMMAND.stream().anyMatch(server.report()::has))
                .map(server -> caller.on(server.id(), AdminCall.FAILURES, Request.NONE, Duration.ofSeconds(2))
                        .thenApply(AdminCall.Failures::commands)
                        .exceptionally(refused -> List.of()))
                .toList();
        for (CommandFailure failure : asked.stream()
                .flatMap(answer -> Await.get(answer).stream())
                .distinct()
                .limit(MAX_FAILURES)
                .toList()) {
            status = status.withProblem(Problem.ofGroup(
                    ProblemKind.COMMAND_FAILED,
                    failure.groupId(),
                    "group " + failure.groupId() + " failed on the command at index " + failure.index() + ": "
                            + failure.detail()));
        }
        return status;
    }

    private ClusterStatus widestStatus(Duration timeout) {
        Deadline deadline = Deadline.after(timeout);
        ClusterStatus status = retry(deadline, () -> caller.onAny(AdminCall.STATUS, Request.NONE, deadline.attempt()));
        if (2 * countUp(status) > status.servers().size()) {
            return status;
        }
        List<String> down = status.servers().stream()
                .filter(server -> !server.up())
                .map(ClusterStatus.Server::id)
                .toList();
        List<CompletableFuture<Boolean>> direct =
                down.stream().map(caller::isDirect).toList();
        for (int i = 0; i < down.size(); i++) {
            if (Await.get(direct.get(i))) {
                ClusterStatus other =
                        Await.get(caller.on(down.get(i), AdminCall.STATUS, Request.NONE, deadline.attempt())
                                .exceptionally(failure -> status));
                return countUp(other) > countUp(status) ? other : status;
            }
        }
        return status;
    }

    /**
     * Returns the application's groups, by id. It needs no quorum, but may then miss groups whose servers are down.
     *
     * @throws FlotillaException.Unavailable if the server that answers is not part of a cluster yet
     */
    public List<GroupStatus> groups(Duration timeout) {
        Deadline deadline = Deadline.after(timeout);
        List<GroupStatus> all = new ArrayList<>();
        List<GroupStatus> page;
        do {
            page = page(all.isEmpty() ? Long.MIN_VALUE : all.get(all.size() - 1).id() + 1, PAGE, deadline);
            all.addAll(page);
        } while (page.size() == PAGE);
        return all;
    }

    /** As {@link #groups}, for one; empty if neither the registry nor a server that answers knows it. */
    public Optional<GroupStatus> group(long groupId, Duration timeout) {
        return page(groupId, 1, Deadline.after(timeout)).stream()
                .filter(group -> group.id() == groupId)
                .findFirst();
    }

    /**
     * Returns why each group would lose its quorum without this server; empty if it may stop. Drain it first. See
     * {@link io.flotilla.NodeHost#checkStop}. Throws if the server does not answer.
     */
    public SortedMap<Long, String> checkStop(String server, Duration timeout) {
        return onServer(
                        server,
                        timeout,
                        soon -> retry(soon, () -> caller.on(server, AdminCall.CHECK_STOP, Request.NONE, CHECK_STOP)))
                .byGroup();
    }

    /**
     * Moves the leaders off a server, until {@link #undrain} or its restart. They first wait for their running event
     * handlers, for half of {@code timeout} at most.
     *
     * @return the groups that no other server has taken over within the timeout
     */
    public List<Long> drain(String server, Duration timeout) {
        Deadline deadline = Deadline.after(timeout);
        Supplier<CompletableFuture<AdminCall.Ids>> round =
                () -> caller.on(server, AdminCall.DRAIN, Request.NONE, deadline.attempt());
        Request first = Request.ofDuration(timeout.compareTo(LONGEST_DRAIN) < 0 ? timeout : LONGEST_DRAIN);
        List<Long> led = changeOn(server, timeout, () -> caller.on(server, AdminCall.DRAIN, first, deadline.attempt()))
                .groups();
        while (!led.isEmpty() && !deadline.hasPassed()) {
            Await.pause(POLL);
            led = onServer(server, timeout, soon -> watch(soon, round)).groups();
        }
        return led;
    }

    /** Lets a drained server lead again. */
    public void undrain(String server, Duration timeout) {
        Duration attempt = Deadline.after(timeout).attempt();
        changeOn(server, timeout, () -> caller.on(server, AdminCall.UNDRAIN, Request.NONE, attempt));
    }

    /** Calls {@link io.flotilla.NodeHost#openReserve} on a server. */
    public void openReserve(String server, Duration duration, Duration timeout) {
        Duration attempt = Deadline.after(timeout).attempt();
        Request request = Request.ofDuration(duration);
        changeOn(server, timeout, () -> caller.on(server, AdminCall.OPEN_RESERVE, request, attempt));
    }

    /**
     * Retires a live or dead server, and returns when its replicas have moved. Its id stays closed until {@link
     * #readmit}. Each new replica catches up before the old one is dropped.
     *
     * @param force also if that leaves fewer servers than a group has copies, and so lowers that number
     * @return empty once the server is removed; otherwise what {@code force} would put at risk, and nothing has changed
     * @throws FlotillaException.InvalidRequest if there is no such server, or it is the last
     */
    public Optional<String> remove(String server, boolean force, Duration timeout, Consumer<String> progress) {
        Deadline deadline = Deadline.after(timeout);
        Request request = Request.ofText(server).withForce(force);
        String risk = change(deadline.atMost(ACCEPT), () -> caller.onAny(AdminCall.REMOVE, request, deadline.attempt()))
                .text();
        if (!risk.isEmpty()) {
            return Optional.of(risk);
        }
        await(
                deadline,
                progress,
                status -> status.servers().stream()
                        .filter(each -> each.id().equals(server))
                        .map(each -> server + (each.leaving() ? " is leaving: " + each.moves() : " is about to leave"))
                        .findFirst());
        return Optional.empty();
    }

    /**
     * Lets a removed server's id join again. Start that server on a new disk. Keep its former directories, which may
     * have the last copy of a group.
     *
     * @return false if no removed server has this id
     * @throws FlotillaException.InvalidRequest if its removal has not finished
     * @throws FlotillaException.Unsupported if the cluster has no id yet
     */
    public boolean readmit(String server, Duration timeout) {
        Deadline deadline = Deadline.after(timeout).atMost(ACCEPT);
        return change(deadline, () -> caller.onAny(AdminCall.READMIT, Request.ofText(server), deadline.attempt()));
    }

    /**
     * Destroys a plain group that has lost all its replicas, so that backups and removals can finish.
     *
     * @return empty once it is destroyed; without {@code force}, the risk, and nothing has changed
     * @throws FlotillaException.InvalidRequest if a server has a replica, or is down and not being removed
     */
    public Optional<String> abandon(long groupId, boolean force, Duration timeout) {
        Deadline deadline = Deadline.after(timeout).atMost(ACCEPT);
        Request request = Request.ofGroup(groupId).withForce(force);
        return Optional.of(change(deadline, () -> caller.onAny(AdminCall.ABANDON, request, deadline.attempt()))
                        .text())
                .filter(risk -> !risk.isEmpty());
    }

    /**
     * Compares the replicas of one group; see {@link io.flotilla.Groups#checkConsistency}.
     *
     * @param timeout must cover the time to hash the group's state
     * @throws FlotillaException.InvalidRequest if servers have conflicting groups with this id
     */
    public ConsistencyReport check(long groupId, Duration timeout) {
        Deadline deadline = Deadline.after(timeout.compareTo(AdminCaller.ATTEMPT) < 0 ? timeout : AdminCaller.ATTEMPT);
        return retry(deadline, () -> caller.onAny(AdminCall.CHECK, Request.ofGroup(groupId), timeout));
    }

    /**
     * Replaces one replica of a server with a fresh copy, or all of the application's, a few at a time. See {@link
     * io.flotilla.Groups#rebuild}, which deletes nothing that a group needs. A rebuild that cannot begin within ten
     * minutes fails.
     *
     * @return why rebuilds have failed, by group; empty if all succeeded
     * @throws FlotillaException.Unavailable if the server stops answering, or has restarted. A restart drops the
     *     rebuilds that had not begun
     */
    public SortedMap<Long, String> rebuild(
            String server, OptionalLong groupId, Duration timeout, Consumer<String> progress) {
        Deadline deadline = Deadline.after(timeout);
        requireKnown(server, deadline);
        Request request = Request.ofText(groupId.isPresent() ? Long.toString(groupId.getAsLong()) : "");
        AdminCall.Rebuilds state = Await.get(caller.on(server, AdminCall.REBUILD, request, deadline.attempt()));
        String job = state.job();
        Consumer<String> changes = distinct(progress);
        while (state.pending() > 0) {
            String line = state.done() + " replicas are rebuilt, and " + state.pending() + " remain"
                    + (state.obstacle().isEmpty() ? "" : ": " + state.obstacle());
            changes.accept(line);
            deadline.check(line);
            Await.pause(POLL);
            state = watch(
                    deadline.atMost(SILENCE),
                    () -> caller.on(server, AdminCall.REBUILDS, Request.NONE, deadline.attempt()));
            if (!state.job().equals(job)) {
                throw new FlotillaException.Unavailable(
                        Outcome.UNKNOWN,
                        "server " + server + " has restarted or begun another rebuild; repeat it",
                        null);
            }
        }
        return state.failures();
    }

    /** Starts a server's quarantined replicas again, and those that have failed to start. Fix the cause first. */
    public Resumed resume(String server, Duration timeout) {
        AdminCall.Resumed answer =
                changeOn(server, timeout, () -> caller.on(server, AdminCall.RESUME, Request.NONE, timeout));
        return new Resumed(answer.started(), answer.failures());
    }

    /**
     * Makes all groups require an application version, including later ones, and returns when the present ones do.
     * <b>It cannot be undone:</b> builds with a lower version no longer serve.
     *
     * @throws FlotillaException.Unsupported if a server is down or has a lower version; nothing has changed then
     */
    public void requireVersion(int version, Duration timeout, Consumer<String> progress) {
        Deadline deadline = Deadline.after(timeout);
        change(
                deadline.atMost(ACCEPT),
                () -> caller.onAny(AdminCall.REQUIRE_VERSION, Request.ofVersion(version), deadline.attempt()));
        await(deadline, progress, status -> {
            List<String> waiting = status.servers().stream()
                    .filter(server -> server.up()
                            && (server.report().requiredVersion() < version
                                    || server.report().groupsBelowVersion() > 0))
                    .map(server -> server.report().groupsBelowVersion() == 0
                            ? server.id() + " to learn the version"
                            : server.report().groupsBelowVersion() + " of the groups on " + server.id())
                    .toList();
            if (status.leaderless() > 0) {
                return Optional.of(status.leaderless() + " groups have no leader");
            }
            return waiting.isEmpty() ? Optional.empty() : Optional.of("waiting for " + String.join(", ", waiting));
        });
    }

    /**
     * Writes a backup of all groups while the service runs. It has every write that was acknowledged before this call.
     * The shards are cut at one point in time, for which their commands wait up to 2 s, up to three times. Any other
     * group is consistent only in itself. It fails after a minute, or {@code timeout} if that is shorter, in which all
     * exports of some group have failed. It waits for a slow export.
     *
     * @param directory absent, empty, or left by a backup that did not finish
     * @throws FlotillaException.BadDirectory if it has other files, or cannot be written
     * @throws FlotillaException.SnapshotFailed if an export hangs, once its server reports the replica as stuck. Also
     *     after the backup is written, if its shards are not one point in time
     */
    public Backup backup(Path directory, Duration timeout, Consumer<String> progress) {
        return backup(directory, timeout, false, progress);
    }

    /**
     * As {@link #backup(Path, Duration, Consumer)}.
     *
     * @param allowsPerGroup whether to return a backup whose shards are not one point in time
     */
    public Backup backup(Path directory, Duration timeout, boolean allowsPerGroup, Consumer<String> progress) {
        return new BackupWriter(
                        caller,
                        names,
                        directory,
                        Deadline.after(timeout),
                        progress,
                        () -> groups(Duration.ofMinutes(1)))
                .run(allowsPerGroup);
    }

    /**
     * Returns the {@linkplain NamedGroups named groups} whose names have this prefix, by name. It needs the
     * administrator's role.
     *
     * @param timeout for each page of 1,000 names
     */
    public List<NamedGroups.Entry> names(String prefix, Duration timeout) {
        return list(names, prefix, timeout);
    }

    static List<NamedGroups.Entry> list(NamedGroups names, String prefix, Duration timeout) {
        List<NamedGroups.Entry> all = new ArrayList<>();
        List<NamedGroups.Entry> page;
        do {
            String after = all.isEmpty() ? "" : all.getLast().name();
            page = Await.get(names.list(prefix, after, NamedGroups.MAX_PAGE, timeout));
            all.addAll(page);
        } while (page.size() >= NamedGroups.MAX_PAGE);
        return all;
    }

    private List<GroupStatus> page(long firstId, int limit, Deadline deadline) {
        Request request = Request.ofPage(firstId, limit);
        return retry(deadline, () -> caller.onAny(AdminCall.GROUPS, request, deadline.attempt()))
                .groups();
    }

    private <R> R changeOn(String server, Duration timeout, Supplier<CompletableFuture<R>> call) {
        return onServer(server, timeout, soon -> change(soon, call));
    }

    /** Calls a named server. One that is down fails the call within seconds, whatever the timeout. */
    private <R> R onServer(String server, Duration timeout, Function<Deadline, R> callUntil) {
        Deadline deadline = Deadline.after(timeout);
        try {
            return callUntil.apply(Deadline.after(Duration.ofSeconds(2)));
        } catch (FlotillaException.Unavailable e) {
            // The failure of this question must not replace that of a call which may have had an effect.
            if (e.outcome() == Outcome.NOT_APPLIED) {
                requireKnown(server, deadline.atMost(AdminCaller.ATTEMPT));
            }
            throw e;
        }
    }

    private void requireKnown(String server, Deadline deadline) {
        List<String> ids =
                retry(deadline, () -> caller.onAny(AdminCall.STATUS, Request.NONE, deadline.attempt()))
                        .servers()
                        .stream()
                        .map(ClusterStatus.Server::id)
                        .toList();
        if (!ids.contains(server)) {
            throw new FlotillaException.InvalidRequest("there is no server " + server + "; the servers are " + ids);
        }
    }

    /** Polls the status until {@code remaining} finds nothing in it. */
    private void await(
            Deadline deadline, Consumer<String> progress, Function<ClusterStatus, Optional<String>> remaining) {
        Consumer<String> changes = distinct(progress);
        while (true) {
            ClusterStatus status =
                    watch(deadline, () -> CompletableFuture.completedFuture(status(AdminCaller.ATTEMPT)));
            Optional<String> line = status.replicas() == 0 && status.groups() == 0
                    ? Optional.of("server " + status.answeredBy() + " knows no cluster")
                    : remaining.apply(status);
            if (line.isEmpty()) {
                return;
            }
            changes.accept(line.get());
            deadline.check(line.get());
            Await.pause(POLL);
        }
    }

    private static Consumer<String> distinct(Consumer<String> progress) {
        String[] last = {""};
        return line -> {
            if (!line.equals(last[0])) {
                last[0] = line;
                progress.accept(line);
            }
        };
    }

    private static long countUp(ClusterStatus status) {
        return status.servers().stream().filter(ClusterStatus.Server::up).count();
    }
}
