package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.NamedGroups;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.model.GroupFeatures;
import io.flotilla.placement.Placement;
import io.flotilla.server.AdminCall.Done;
import io.flotilla.server.AdminCall.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Serves each {@link AdminCall}, or passes it to the server that it names. Handlers run on a few threads of their own,
 * where they may block. Those that wait for long return a future instead.
 */
final class AdminServer {
    private static final int THREADS = 4;
    private static final int QUEUED_CALLS = 64;

    private final ServerParts server;
    private final NodeHost host;
    private final ServerAgent agent;
    private final StatusCalls readers;

    private final ThreadPoolExecutor administrators;
    private final LocalReport report;
    private final StatusPoll status;
    private final LocalRepairs repairs;
    private final Exports exports;
    private final StoppedGroups stopped;
    private final Removals removals;
    private final GroupConflicts conflicts;
    private final LargeAnswers answers;

    AdminServer(ServerParts server, ServerAgent agent, ServerHealth health) {
        this.server = server;
        this.host = server.host();
        this.agent = agent;

        this.administrators = newPool();
        this.report = new LocalReport(server, agent, health);
        this.status = new StatusPoll(server, report);
        this.readers = new StatusCalls(server, status);
        this.repairs = new LocalRepairs(server);
        this.exports = new Exports(server);
        this.stopped = health.stopped;
        this.removals = new Removals(server);
        this.conflicts = new GroupConflicts(host);
        this.answers = new LargeAnswers(server.id());
    }

    void register() {
        host.calls()
                .register(Hello.SERVICE, request -> CompletableFuture.completedFuture(Json.encode(Hello.of(server))));
        conflicts.register();
        serve(AdminCall.INIT, request -> agent.bootstrap.init());
        serveAsync(AdminCall.PING, request -> CompletableFuture.completedFuture(new Done()));
        serveAsync(
                AdminCall.READ_ANSWER,
                request -> CompletableFuture.completedFuture(answers.page(request.text(), request.offset())));
        serveAsync(AdminCall.REPORT, request -> readers.report());
        serveAsync(AdminCall.STATUS, readers::status);
        serveAsync(AdminCall.GROUPS, readers::groups);
        serveAsync(AdminCall.GROUP_STATE, request -> host.groups().state(request.groupId(), request.timeout()));
        serveAsync(
                AdminCall.CHECK_STOP,
                request -> stopped.checkStop(request.timeout()).thenApply(AdminCall.Reasons::new));
        serveAsync(AdminCall.DRAIN, request -> {
            report.setDraining(true);
            if (request.duration().compareTo(request.timeout()) > 0) {
                var unused = host.drain(request.duration()); // sets how long the leaders wait for event handlers
            }
            return host.drain(request.timeout()).thenApply(AdminCall.Ids::new);
        });
        serve(AdminCall.UNDRAIN, request -> {
            host.undrain();
            report.setDraining(false);
            return new Done();
        });
        serve(AdminCall.OPEN_RESERVE, request -> {
            host.openReserve(request.duration());
            return new Done();
        });
        serve(AdminCall.READMIT, request -> removals.readmit(request.text(), request.timeout()));
        serve(AdminCall.REMOVE, request -> removals.remove(request.text(), request.force(), request.timeout()));
        serveAsync(
                AdminCall.CHECK,
                request -> conflicts
                        .requireNone(List.of(request.groupId()))
                        .thenCompose(none -> host.groups().checkConsistency(request.groupId(), request.timeout())));
        serve(AdminCall.REBUILD, request -> {
            stopped.requireSource(request.text());
            return repairs.rebuild(request.text());
        });
        serve(
                AdminCall.ABANDON,
                request -> new LostGroups(server).abandon(request.groupId(), request.force(), request.timeout()));
        serve(AdminCall.REBUILDS, request -> repairs.progress());
        serveAsync(
                AdminCall.RESUME,
                request -> CompletableFuture.completedFuture(request)
                        .thenComposeAsync(any -> repairs.resume(), administrators));
        serve(AdminCall.REQUIRE_VERSION, request -> requireVersion(request.version(), request.timeout()));
        serveAsync(
                AdminCall.FAILURES,
                request -> CompletableFuture.completedFuture(
                        new AdminCall.Failures(host.groups().commandFailures())));
        registerBackups();
    }

    private void registerBackups() {
        serve(AdminCall.BEGIN_BACKUP, request -> beginBackup(request.timeout()));
        serve(AdminCall.CONTINUE_BACKUP, request -> continueBackup(request.texts(), request.timeout()));
        serve(AdminCall.ABORT_BACKUP, request -> {
            server.extensions().abortBackup(request.texts(), request.timeout());
            return new Done();
        });

        serve(AdminCall.FINISH_BACKUP, request -> finishBackup(request.texts(), request.timeout()));
        serveAsync(AdminCall.EXPORT, request -> exports.export(request.text(), request.groupId(), request.timeout()));
        serve(AdminCall.HOLD, request -> new AdminCall.Holds(server.extensions().holdForBackup(request.timeout())));
        serve(AdminCall.CONTINUE_HOLD, request -> {
            server.extensions().continueHold(request.texts(), request.timeout());
            return new Done();
        });
        serve(AdminCall.END_HOLD, request -> server.extensions().endHold(request.texts(), request.timeout()));
        PausedLeaders leaders = new PausedLeaders(host, server.extensions());
        serveAsync(AdminCall.PAUSE, request -> leaders.pause(request.groupIds()));
        serveAsync(
                AdminCall.END_PAUSE, request -> CompletableFuture.completedFuture(leaders.resume(request.groupIds())));
        serveAsync(AdminCall.CUT_ALL, request -> exports.cutAll(request.text(), request.groupIds()));
        serveAsync(AdminCall.CUT, request -> exports.cut(request.text(), request.groupId(), request.timeout()));
        serveAsync(
                AdminCall.EXPORT_CUT,
                request -> exports.exportCut(request.text(), request.groupId(), request.timeout()));
        serve(AdminCall.KEEP_CUTS, request -> exports.keepCuts(request.text(), !request.force()));
        serve(AdminCall.READ_EXPORT, request -> exports.read(request.text(), request.offset()));
        serve(AdminCall.END_EXPORT, request -> exports.end(request.text()));
    }

    void close() {
        readers.close();
        administrators.shutdownNow();
        repairs.close();
        exports.close();
    }

    private <R> void serve(AdminCall<R> call, Function<Request, R> handler) {
        serveAsync(call, request -> CompletableFuture.supplyAsync(() -> handler.apply(request), administrators));
    }

    private <R> void serveAsync(AdminCall<R> call, Function<Request, CompletableFuture<R>> handler) {
        host.calls().register(call.name(), call.role(), bytes -> {
            Request request = Json.decode(bytes, Request.class);
            if (!request.server().isEmpty() && !request.server().equals(server.id())) {
                byte[] passed = Json.encode(request.to("", request.timeout()));
                return host.calls().call(request.server(), call.name(), passed, request.timeout());
            }
            try {
                return handler.apply(request).thenApply(call::encode).thenApply(answers::fit);
            } catch (RejectedExecutionException e) {
                throw administrators.isShutdown()
                        ? new FlotillaException.Stopped(Outcome.NOT_APPLIED, "server " + server.id() + " is closing")
                        : new FlotillaException.Busy("server " + server.id() + " has too many such calls; back off");
            }
        });
    }

    private ThreadPoolExecutor newPool() {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                THREADS,
                THREADS,
                10,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(QUEUED_CALLS),
                task -> server.newThread("admin", task));
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    private Done requireVersion(long version, Duration timeout) {
        if (version < 1 || version > Integer.MAX_VALUE) {
            throw new FlotillaException.InvalidRequest("the version must be at least 1, not " + version);
        }
        if (Await.get(ServiceState.read(host, timeout)).requiredVersion() >= version) {
            return new Done();
        }
        List<String> behind = new ArrayList<>();
        status.reports(server.readConfig(timeout).hosts().keySet()).forEach((id, answer) -> {
            ClusterStatus.Report found = Await.get(answer);
            if (found == null || found.applicationVersion() < version) {
                behind.add(id + (found == null ? " does not answer" : " has version " + found.applicationVersion()));
            }
        });
        if (!behind.isEmpty()) {
            throw new FlotillaException.Unsupported("every server must run a build with application version " + version
                    + ", but " + String.join(", ", behind) + "; upgrade, start or remove them first");
        }
        Await.get(ServiceState.requiring((int) version).store(host, timeout));
        return new Done();
    }

    private AdminCall.BackupPlan beginBackup(Duration timeout) {
        if (!Await.get(ServiceState.read(host, timeout)).complete()) {
            throw new FlotillaException.Busy("the cluster has not created its first groups");
        }
        List<String> tokens = new ArrayList<>();
        try {
            server.extensions().beginBackup(tokens::add, timeout);
            return planBackup(tokens, timeout);
        } catch (RuntimeException e) {
            try {
                server.extensions().abortBackup(tokens, timeout); // the caller gets no tokens, so it cannot
            } catch (RuntimeException also) {
                e.addSuppressed(also);
            }
            throw e;
        }
    }

    private AdminCall.BackupPlan planBackup(List<String> tokens, Duration timeout) {
        SortedMap<Long, GroupState> groups = Await.get(host.hooks().listAll(timeout));
        groups.remove(ReservedGroups.SERVERS);
        boolean hasNames = Await.get(host.groups().membership(Placement.METADATA_GROUP, timeout))
                .membership()
                .features()
                .supports(GroupFeatures.NAMES);
        // No name leads to a group that is being created. If one does before the backup ends, the backup follows that
        // name. The id of a destroyed one is random, so no backup records it.
        groups.entrySet()
                .removeIf(each -> hasNames
                        && NamedGroups.isInRange(each.getKey())
                        && (each.getValue() == GroupState.CREATING || each.getValue() == GroupState.DESTROYED));
        if (groups.containsValue(GroupState.FAILED)) {
            LostGroups.requireNoFailedData(
                    groups,
                    server.readConfig(timeout),
                    Await.get(host.placement().observe(timeout.dividedBy(2))));
        }
        List<Long> live = new ArrayList<>();
        List<Long> destroyed = new ArrayList<>();
        groups.forEach((id, state) ->
                (state == GroupState.DESTROYED || state == GroupState.FAILED ? destroyed : live).add(id));
        Await.get(conflicts.requireNone(live));
        int replicas = Math.max(
                server.readConfig(timeout).replicas(), server.settings().replicas());
        return new AdminCall.BackupPlan(server.settings().deployment(), replicas, live, destroyed, tokens, hasNames);
    }

    private AdminCall.Done continueBackup(List<String> tokens, Duration timeout) {
        server.extensions().continueBackup(tokens, timeout);
        return new AdminCall.Done();
    }

    private AdminCall.Finished finishBackup(List<String> tokens, Duration timeout) {
        server.extensions().finishBackup(tokens, timeout);
        return new AdminCall.Finished(
                Await.get(ServiceState.read(host, timeout)).requiredVersion());
    }
}
