package io.flotilla.host.recovery;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.codec.StoredRecord;
import io.flotilla.engine.identity.HostIdentity;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.host.replicas.ReplicaCatalog;
import io.flotilla.model.ReplicaKey;
import io.flotilla.request.CallerFuture;
import io.flotilla.request.Futures;
import io.flotilla.request.Request;
import io.flotilla.statemachine.StateMachineFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link io.flotilla.Groups#rebuild}: paces the steps of each {@link Rebuild}, and answers its callers.
 * Thread safe.
 */
public final class Rebuilds {
    private static final Logger LOG = LoggerFactory.getLogger(Rebuilds.class);
    private static final long FIRST_PAUSE_NS = 25_000_000L;
    private static final long MAX_PAUSE_NS = 1_000_000_000L;

    private record Caller(CompletableFuture<@Nullable Void> future, long deadlineNs) {}

    /** A rebuild with its callers and its schedule. */
    private static final class Run {
        final Rebuild rebuild;
        final List<Caller> callers = new ArrayList<>();

        @Nullable
        CompletableFuture<Boolean> step;

        long stepAtNs;
        long pauseNs;
        /** What the rebuild waits for. */
        String reason;

        Run(Rebuild rebuild, String reason, long nowNs) {
            this.rebuild = rebuild;
            this.reason = reason;
            this.stepAtNs = nowNs;
        }
    }

    private final RecoveryContext host;
    private final FailedReplicas failed;
    private final RebuildGuard guard;
    private final Runnable wake;
    /** By group id. Guarded by {@code this}, as are the runs. */
    private final SortedMap<Long, Run> runs = new TreeMap<>();

    Rebuilds(
            RecoveryContext host,
            RebuildGuard guard,
            FailedReplicas failed,
            Map<String, byte[]> records,
            Runnable wake) {
        this.host = host;
        this.failed = failed;
        this.wake = wake;
        this.guard = guard;
        records.forEach((key, bytes) -> {
            if (RecordKeys.isRebuildKey(key)) {
                StoredRecord.RebuildRecord intent = HostIdentity.decode(key, bytes, StoredRecord.RebuildRecord.class);
                Rebuild rebuild = new Rebuild(
                        host,
                        guard,
                        failed,
                        intent.settings(),
                        intent.groupUid(),
                        intent.role(),
                        intent.added(),
                        isWithdrawn(intent, records));
                runs.put(rebuild.old.groupId(), new Run(rebuild, "call Groups.startAll to continue", host.nowNs()));
                restoreMembers(rebuild.old.groupId(), records);
            }
        });
    }

    /** Release 0.6 does not delete the record, so it may belong to an earlier replica. */
    private static boolean isWithdrawn(StoredRecord.RebuildRecord intent, Map<String, byte[]> records) {
        long groupId = intent.settings().groupId();
        String key = RecordKeys.rebuildWithdrawnKey(groupId);
        byte[] bytes = records.get(key);
        return bytes != null
                && HostIdentity.decode(key, bytes, StoredRecord.RemovedRecord.class)
                        .equals(new StoredRecord.RemovedRecord(
                                groupId, intent.settings().replicaId(), intent.groupUid()));
    }

    private void restoreMembers(long groupId, Map<String, byte[]> records) {
        String key = RecordKeys.rebuildMembersKey(groupId);
        byte[] bytes = records.get(key);
        if (bytes != null) {
            HostIdentity.decode(key, bytes, StoredRecord.MembershipsRecord.class)
                    .entries()
                    .forEach(entry -> host.network().addresses().onMembership(entry.membership()));
        }
    }

    /** Starts a rebuild, or waits for the one in progress. Throws if it is impossible whatever the group's state. */
    public CompletableFuture<@Nullable Void> rebuild(long groupId, Duration timeout) {
        long timeoutNs = Request.timeoutNs(timeout);
        Caller caller = new Caller(new CallerFuture<>(), host.nowNs() + timeoutNs);
        synchronized (this) {
            // Checked under the lock, so that a concurrent close either refuses this call or answers it.
            FlotillaException refusal = host.requests().refusal(timeoutNs);
            if (refusal != null) {
                throw refusal;
            }
            Run run = runs.get(groupId);
            if (run == null || (run.rebuild.hasJoined() && (host.hasFailed(groupId) || host.isDamaged(groupId)))) {
                Run next = new Run(create(groupId), "the group's leader has not answered", host.nowNs());
                if (run != null) {
                    next.callers.addAll(run.callers);
                    var unused = run.rebuild.end();
                }
                runs.put(groupId, next);
                run = next;
            }
            run.rebuild.continueWith(host.lifecycle().slots.factoryOf(groupId));
            run.callers.add(caller);
        }
        wake.run();
        return caller.future;
    }

    private Rebuild create(long groupId) {
        ReplicaCatalog.Entry entry = host.lifecycle().slots.recorded(groupId);
        if (entry == null) {
            throw host.destroyedGroups().contains(groupId)
                    ? new FlotillaException.GroupDestroyed(Outcome.NOT_APPLIED, groupId)
                    : new FlotillaException.UnknownGroup(groupId);
        }
        if (!host.canDeleteState(entry)) {
            throw new FlotillaException.InvalidRequest(
                    entry.key()
                            + " cannot be rebuilt, because nothing would delete its state on disk; implement ReplicaResolver.deleteState");
        }
        return new Rebuild(host, guard, failed, entry.settings, entry.group.groupUid(), null, false, true);
    }

    /** Whether another call for the group would only wait for a rebuild. */
    public synchronized boolean isRunning(long groupId) {
        return runs.containsKey(groupId);
    }

    /** The groups whose rebuild has begun. */
    public synchronized List<Long> begunGroups() {
        return runs.values().stream()
                .filter(run -> run.rebuild.hasBegun())
                .map(run -> run.rebuild.old.groupId())
                .toList();
    }

    private static boolean isUnfinished(Run run) {
        return run.rebuild.hasBegun() && !run.rebuild.hasJoined();
    }

    /** Whether a rebuild has deleted the group's replica, and will start its successor. */
    public synchronized boolean awaitsSuccessor(long groupId) {
        Run run = runs.get(groupId);
        return run != null && isUnfinished(run) && host.lifecycle().slots.recorded(groupId) == null;
    }

    /**
     * Ends a rebuild that {@link #awaitsSuccessor}. The result completes when that is durable; null if there is no such
     * rebuild.
     */
    public @Nullable CompletableFuture<@Nullable Void> cancel(long groupId) {
        List<Runnable> answers = new ArrayList<>();
        CompletableFuture<?> ended;
        synchronized (this) {
            Run run = awaitsSuccessor(groupId) ? runs.remove(groupId) : null;
            if (run == null) {
                return null;
            }
            ended = run.rebuild.end();
            String message = "the rebuild of " + run.rebuild.old
                    + " was cancelled by Groups.deleteReplica; add this host with Groups.addMember";
            answer(run, new FlotillaException.Stopped(Outcome.UNKNOWN, message), answers);
        }
        answers.forEach(host.threads()::runCallback);
        return Futures.relay(ended.thenRun(() -> {}), new CallerFuture<>());
    }

    /** Lets an unfinished rebuild continue, because the application has started the group with {@code factory}. */
    public void onStarted(long groupId, StateMachineFactory factory) {
        synchronized (this) {
            Run run = runs.get(groupId);
            if (run == null) {
                return;
            }
            run.rebuild.continueWith(factory);
        }
        wake.run();
    }

    /** Describes the rebuilds that have begun, but whose old replica still has its role. */
    public List<Problem> postponed() {
        return describe(Rebuild::keepsRole);
    }

    /** Describes the rebuilds that have given up their role, unless the new replica was stopped. */
    List<Problem> withoutRole() {
        return describe(rebuild -> !rebuild.keepsRole() && !hasStoppedSuccessor(rebuild));
    }

    private synchronized List<Problem> describe(Predicate<Rebuild> wanted) {
        return runs.values().stream()
                .filter(run -> run.rebuild.hasBegun() && wanted.test(run.rebuild))
                .map(run -> Problem.ofGroup(
                        ProblemKind.REBUILDING,
                        run.rebuild.old.groupId(),
                        "group " + run.rebuild.old.groupId() + " is being rebuilt: " + run.reason))
                .toList();
    }

    private boolean hasStoppedSuccessor(Rebuild rebuild) {
        long groupId = rebuild.old.groupId();
        ReplicaCatalog.Entry entry = host.lifecycle().slots.recorded(groupId);
        return host.replicas().get(groupId) == null
                && (rebuild.hasJoined() || (entry != null && !entry.key().equals(rebuild.old)));
    }

    synchronized boolean isEmpty() {
        return runs.isEmpty();
    }

    /**
     * Advances the rebuilds, and answers their callers. Once the host is closed or disabled, it only fails the callers.
     */
    void poll() {
        List<Runnable> answers = new ArrayList<>(0);
        synchronized (this) {
            FlotillaException refusal = host.requests().refusal(1);
            runs.values().removeIf(run -> refusal != null ? abandon(run, refusal, answers) : advance(run, answers));
        }
        answers.forEach(host.threads()::runCallback);
    }

    /** The stored intent stays, so the next process continues. */
    private static boolean abandon(Run run, FlotillaException refusal, List<Runnable> answers) {
        Outcome outcome = run.rebuild.tryCancel() ? Outcome.NOT_APPLIED : Outcome.UNKNOWN;
        String message = "the rebuild of " + run.rebuild.old + " was interrupted: " + refusal.getMessage();
        answer(
                run,
                refusal instanceof FlotillaException.Stopped
                        ? new FlotillaException.Stopped(outcome, message)
                        : new FlotillaException.Unavailable(outcome, message, refusal),
                answers);
        return true;
    }

    /** Returns whether the run has ended. */
    private boolean advance(Run run, List<Runnable> answers) {
        long nowNs = host.nowNs();
        CompletableFuture<Boolean> step = run.step;
        if (step != null && step.isDone()) {
            run.step = null;
            if (onStepEnded(run, step, answers)) {
                return true;
            }
        }
        if (expireCallers(run, nowNs, answers)) {
            return true;
        }
        if (run.step == null && nowNs - run.stepAtNs >= 0 && (run.rebuild.hasFactory() || !run.callers.isEmpty())) {
            run.step = CompletableFuture.completedFuture(run.rebuild).thenCompose(Rebuild::step);
        }
        return false;
    }

    private boolean onStepEnded(Run run, CompletableFuture<Boolean> step, List<Runnable> answers) {
        FlotillaException failure = step.<@Nullable FlotillaException>handle(
                        (done, cause) -> cause == null ? null : Futures.toFlotillaException(cause))
                .join();
        ReplicaKey old = run.rebuild.old;
        if (failure == null && step.join()) {
            host.groupLog().info(LOG, old.groupId(), old + " was replaced by a fresh copy");
            var unused = run.rebuild.end();
            answer(run, null, answers);
            return true;
        }
        // Once it has begun, a rebuild outlasts Unsupported, because an upgrade of some host ends that.
        if (failure instanceof FlotillaException.InvalidRequest
                || failure instanceof FlotillaException.GroupDestroyed
                || (failure instanceof FlotillaException.Unsupported && !run.rebuild.hasBegun())) {
            host.groupLog().warn(LOG, old.groupId(), "the rebuild of " + old + " has ended: " + failure.getMessage());
            var unused = run.rebuild.end();
            answer(
                    run,
                    run.rebuild.hasDeleted() && failure.outcome() == Outcome.NOT_APPLIED
                            ? new FlotillaException.Unavailable(
                                    Outcome.UNKNOWN, String.valueOf(failure.getMessage()), null)
                            : failure,
                    answers);
            return true;
        }
        run.reason = failure == null
                ? "it is in progress"
                : failure instanceof FlotillaException.UnknownGroup
                        ? "no connected host runs a replica of the group"
                        : String.valueOf(failure.getMessage());
        // The more rebuilds wait, the longer each pauses, so that their retries together have a fixed cost.
        long maxPauseNs =
                MAX_PAUSE_NS * Math.max(1, runs.size() / host.requests().maxPacedCalls());
        run.pauseNs = failure == null ? 0 : Math.min(Math.max(FIRST_PAUSE_NS, 2 * run.pauseNs), maxPauseNs);
        // Two rebuilds of one group see each other leave, and must not keep trying at the same moments.
        run.stepAtNs = host.nowNs() + run.pauseNs - run.pauseNs * (run.rebuild.old.replicaId() % 7) / 14;
        return false;
    }

    /** Fails the callers whose deadline has passed. Returns whether that has ended the run. */
    private boolean expireCallers(Run run, long nowNs, List<Runnable> answers) {
        List<Caller> late = new ArrayList<>(0);
        run.callers.removeIf(caller -> nowNs - caller.deadlineNs >= 0 && late.add(caller));
        boolean cancelled = run.callers.isEmpty() && run.rebuild.tryCancel();
        for (Caller caller : late) {
            ReplicaKey key = run.rebuild.old;
            FlotillaException timeout = cancelled
                    ? new FlotillaException.DeadlineExceeded(
                            Outcome.NOT_APPLIED,
                            key + " was not rebuilt, and nothing was deleted: " + run.reason
                                    + (host.hasFailed(key.groupId()) ? RebuildGuard.FAILED_REMEDY : ""))
                    : new FlotillaException.DeadlineExceeded(
                            Outcome.UNKNOWN,
                            "the rebuild of " + key + " has not finished, and continues: " + run.reason);
            answers.add(() -> caller.future.completeExceptionally(timeout));
        }
        return cancelled;
    }

    private static void answer(Run run, @Nullable FlotillaException failure, List<Runnable> answers) {
        for (Caller caller : run.callers) {
            answers.add(
                    failure == null
                            ? () -> caller.future.complete(null)
                            : () -> caller.future.completeExceptionally(failure));
        }
    }

    /** Implements {@link io.flotilla.host.HostGroups#verifyState}. */
    public CompletableFuture<Boolean> verifyState(long groupId, String hostId, Duration timeout) {
        return CopyVerifier.askHost(host.hostCalls(), groupId, hostId, timeout);
    }
}
