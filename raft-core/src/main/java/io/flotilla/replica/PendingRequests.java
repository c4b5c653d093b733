package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.config.Limits;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Update;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import io.flotilla.request.FencedProposal;
import io.flotilla.request.PreparedProposal;
import io.flotilla.request.Proposal;
import io.flotilla.request.ProposalBatch;
import io.flotilla.request.ReadRequest;
import io.flotilla.request.ReadyRequest;
import io.flotilla.request.Request;
import io.flotilla.request.Run;
import io.flotilla.request.TransferRequest;
import io.flotilla.rsm.UserExceptions;
import io.flotilla.statemachine.StateMachineKind;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The proposals, reads, readiness checks and leadership transfer that wait at one replica. Each completes once, at its
 * deadline at the latest. Owned by the step worker.
 */
final class PendingRequests {
    /** A follower repeats its ReadIndex request after this long without a response. */
    private static final long READ_RETRY_NS = 300_000_000L;

    /** The interval of the checks on reads that wait for a congested link, and on requests in user code. */
    private static final long POLL_NS = 20_000_000L;

    /** The maximum number of reads that may wait at one replica. */
    private static final int MAX_WAITING_READS = 65_536;

    private static final int MAX_AWAITING_READY = 1024;
    /** How long a former leader may take to apply a session entry, before its caller is sent to the new leader. */
    private static final long FORMER_LEADER_NS = 500_000_000L;

    private final Replica replica;
    private final ReplicaKey key;
    private final ReplicaHandle handle;
    private final RaftNode raft;
    private final ReplicaServices services;
    private final ProposalBatcher batcher;
    private final ApplyFeed feed;
    private final PendingProposals proposals;
    /** Null unless the state machine prepares its commands. */
    private final @Nullable Preparations preparations;

    private final PendingReads reads;
    private final IndexedReads indexedReads = new IndexedReads();
    /** Null until a query has had to wait. */
    private @Nullable WaitingQueries waiting;
    /** Whether some waiting proposal may belong to a session. */
    private boolean mayHaveSessionEntries;

    /** Whether some waiting proposal may have to be cut into parts. */
    private boolean mayHaveLargeCommands;

    /** Whether a long run has arrived since the last append. */
    private boolean hasLongRun;

    private boolean hasMoreToAppend;
    /** Whether the last {@link #submit} left reads queued, because of a congested link. */
    private boolean readsAwaitTurn;
    /**
     * The term that all waiting {@link FencedProposal}s expect; 0 if there are none, and -1 if their terms may differ.
     */
    private long fencedTerm;
    /** Lookups that run, or wait for a thread. */
    private final List<LookupTask> lookups = new ArrayList<>(0);
    /** Whether lookups run in the apply task, because they must not overlap with updates. */
    private final boolean serialLookups;

    private final List<ReadyRequest> awaitingReady = new ArrayList<>(1);
    /** When the session entries that outlast a leadership are given up; {@code Long.MAX_VALUE} for never. */
    private long sessionsLeaveNs = Long.MAX_VALUE;

    private final PendingChanges changes;
    private @Nullable PendingLeadershipTransfer transfer;

    /**
     * @param firstReadId as for {@link PendingReads}
     */
    PendingRequests(
            Replica replica, ReplicaServices services, ProposalBatcher batcher, ApplyFeed feed, long firstReadId) {
        this.replica = replica;
        this.key = replica.key();
        this.handle = replica.handle();
        this.raft = replica.raft();
        this.services = services;
        this.batcher = batcher;
        this.feed = feed;
        this.proposals = new PendingProposals();
        this.preparations = handle.machine().preparesCommands()
                ? new Preparations(
                        raft, proposals, handle.machine(), handle.limit(), services::clockNs, this::groupTimeMs)
                : null;
        feed.setPreparations(preparations);
        this.reads = new PendingReads(firstReadId);
        this.changes = new PendingChanges(replica, reads, services);
        this.serialLookups = handle.machine().kind() == StateMachineKind.IN_MEMORY
                && !services.host().appliesOnStepWorker();
    }

    boolean isEmpty() {
        return proposals.isEmpty() && hasOnlyProposals();
    }

    /** Whether no caller needs the replica to stay awake. */
    boolean allowsSleep() {
        return proposals.isEmpty()
                && !feed.hasCallers()
                && !hasReadsOrTransfer()
                && changes.areAllAccepted()
                && (waiting == null || !waiting.hasDueReads());
    }

    /** Whether all callers wait for appended proposals that are not late. Those need no deadline check. */
    boolean isOnSchedule(long nowNs, long protocolNowNs) {
        return proposals.isOnSchedule(nowNs, protocolNowNs) && hasOnlyProposals() && sessionsLeaveNs > nowNs;
    }

    /** Whether a proposal or a ReadIndex request is in flight. */
    boolean isInProgress() {
        return !proposals.isEmpty() || !reads.isEmpty() || feed.hasCallers();
    }

    /** When a check is due for other reasons than a deadline; {@code Long.MAX_VALUE} for never. */
    long nextPollNs(long nowNs, long protocolNowNs) {
        long inNs = changes.retryInNs(protocolNowNs);
        inNs = transfer == null ? inNs : Math.min(inNs, transfer.startInNs(protocolNowNs));
        long nextNs = Math.min(inNs == Long.MAX_VALUE ? inNs : nowNs + inNs, nextQueueCheckNs(nowNs, protocolNowNs));
        nextNs = waiting == null ? nextNs : Math.min(nextNs, waiting.nextPollNs(nowNs));
        return sessionsLeaveNs > nowNs ? Math.min(nextNs, sessionsLeaveNs) : nextNs;
    }

    private long nextQueueCheckNs(long nowNs, long protocolNowNs) {
        if (proposals.isLingering() && !proposals.waiting().isEmpty()) {
            return nowNs + 1; // the next tick of the timer wheel
        }
        if (readsAwaitTurn && reads.hasUnissued()) {
            return nowNs + POLL_NS;
        }
        if (proposals.hasWaiting()) {
            // Poll to keep the latency estimate for load shedding fresh. Poll less often if the group is stuck, since a
            // fresh estimate does not help then.
            return nowNs + Math.max(POLL_NS, proposals.oldestAgeNs(protocolNowNs) / 4);
        }
        return reads.isEmpty() && lookups.isEmpty() ? Long.MAX_VALUE : nowNs + READ_RETRY_NS;
    }

    /** When {@link #checkDeadlines}, which has just run, must run again; {@code Long.MAX_VALUE} for never. */
    long nextCheckNs(long nowNs, long protocolNowNs) {
        long next = nextPollNs(nowNs, protocolNowNs);
        if (feed.hasCallers() || !lookups.isEmpty()) {
            // Poll the deadlines of requests that user code is still handling.
            return Math.min(next, nowNs + POLL_NS);
        }
        next = Math.min(next, proposals.nextDeadlineNs(nowNs));
        next = Math.min(next, Math.min(reads.nextDeadlineNs(), indexedReads.nextDeadlineNs()));
        next = Math.min(next, Math.min(changes.nextDeadlineNs(), transfer == null ? next : transfer.deadlineNs()));
        return Math.min(next, PendingReads.earliestDeadlineNs(awaitingReady));
    }

    /** Whether a request needs more than the application of its entry. */
    boolean hasWork() {
        return proposals.hasWaiting() || hasOtherRequests();
    }

    private boolean hasOnlyProposals() {
        return !hasOtherRequests() && !feed.hasCallers();
    }

    private boolean hasOtherRequests() {
        return hasReadsOrTransfer() || !changes.isEmpty() || (waiting != null && !waiting.isEmpty());
    }

    private boolean hasReadsOrTransfer() {
        return !reads.isEmpty()
                || indexedReads.count() > 0
                || !lookups.isEmpty()
                || !awaitingReady.isEmpty()
                || transfer != null;
    }

    /** The number of reads that count against {@link #MAX_WAITING_READS}. */
    int waitingReads() {
        return reads.count() + indexedReads.count();
    }

    PendingProposals proposals() {
        return proposals;
    }

    /** A read id above all ids used so far, from which a successor of this object continues. */
    long lastReadId() {
        return reads.nextId();
    }

    // ---- arrival ----------------------------------------------------------------------------------------------------

    void add(Proposal proposal) {
        Run run = proposal.run();
        if (run != null && (!canAppendWhole(run) || tryAdmit(proposal) != null)) {
            run.takeParts().forEach(this::add);
        } else if (run != null) {
            hasLongRun |= RunGate.isLong(run.count());
            enqueue(proposal);
        } else if (!proposals.tryJoinEarlierAttempt(proposal, raft)) {
            addCommand(proposal);
        }
    }

    /** Commands are prepared, withheld and cut into parts one by one. */
    private boolean canAppendWhole(Run run) {
        return preparations == null
                && hasSessions()
                && run.commands().length() <= services.host().maxPartBytes();
    }

    /** Counts a proposal against the state disks and this replica's memory. Returns the refusal, or null. */
    private @Nullable FlotillaException tryAdmit(Proposal proposal) {
        if (!services.host().diskSpace().reports().isEmpty() && raft.role() == RoleKind.LEADER) {
            FlotillaException refusal = SpaceGate.admit(
                    raft, handle, proposal, services.host().diskSpace().reports(), proposals.appendedBytes());
            if (refusal != null) {
                return refusal;
            }
        }
        // Move the memory permit to this replica's limit, because the proposal's batch will release it there. The
        // permit may have come from an earlier replica.
        // A timer entry needs no permit: a group has one at a time, and a full limit would starve it.
        return proposal.kind() == EntryKind.TIMER || proposal.acquirePermit(handle.limit())
                ? null
                : handle.busyError(proposal.weight());
    }

    private void addCommand(Proposal proposal) {
        FlotillaException refusal = tryAdmit(proposal);
        if (refusal != null) {
            services.fail(proposal, refusal);
            return;
        }
        // The checks for a term and for sessions need the proposal itself in the queue.
        if (preparations == null
                || proposal instanceof FencedProposal
                || (proposal.kind() == EntryKind.SESSION && !hasSessions())) {
            enqueue(proposal);
        } else {
            proposals.addUnprepared(proposal);
        }
    }

    private void enqueue(Proposal proposal) {
        proposals.waiting().addLast(proposal);
        mayHaveSessionEntries |= proposal.kind() == EntryKind.SESSION;
        mayHaveLargeCommands |= NextBlock.isCut(proposal, services.host().maxPartBytes());
        if (proposal instanceof FencedProposal fenced && fenced.term() != fencedTerm) {
            fencedTerm = -1;
        }
    }

    void add(ReadRequest read) {
        if (waitingReads() >= MAX_WAITING_READS) {
            services.fail(read, tooMany("reads", MAX_WAITING_READS));
            return;
        }
        if (handle.isWitness()) {
            services.fail(read, new FlotillaException.WitnessReplica(key.groupId()));
        } else if (read.needsLeader() && raft.role() != RoleKind.LEADER) {
            services.fail(read, new FlotillaException.NoLeader(key.groupId()));
        } else if (read.index() >= 0) {
            indexedReads.add(read.index(), read);
        } else if (read.index() == ReadRequest.LEASE && raft.usesLeases() && raft.useLease(services.clockNs())) {
            indexedReads.add(raft.commitIndex(), read);
        } else {
            reads.add(read);
        }
    }

    /** Returns false if the read must find a leader. */
    boolean tryKeepWaiting(ReadRequest read) {
        waiting = waiting != null ? waiting : new WaitingQueries(handle, raft, services, services.nowNs());
        return waiting.tryAdd(read, services.nowNs());
    }

    private List<ReadRequest> takeWaiting() {
        return waiting == null ? List.of() : waiting.takeIf(_ -> true);
    }

    void add(ReadyRequest request) {
        if (awaitingReady.size() >= MAX_AWAITING_READY) {
            services.fail(request, tooMany("pending ready calls", MAX_AWAITING_READY));
            return;
        }
        awaitingReady.add(request);
    }

    void add(TransferRequest request, long nowNs) {
        if (raft.role() == RoleKind.LEADER) {
            transfer(request, nowNs);
        } else if (request.isForwarded() || replica.leaderHost().isEmpty()) {
            services.fail(request, new FlotillaException.NoLeader(key.groupId()));
        } else {
            services.forward(request, replica);
        }
    }

    private void transfer(TransferRequest request, long nowNs) {
        if (request.target() == key.replicaId()) {
            services.runCallback(() -> request.answer(null));
            return;
        }
        PendingLeadershipTransfer next = new PendingLeadershipTransfer(replica, services, request, nowNs);
        FlotillaException refusal = next.refusal(nowNs);
        if (refusal == null && transfer != null && transfer.yieldsTo(request)) {
            transfer.fail(new FlotillaException.Busy("another leadership transfer of " + key + " takes precedence"));
            transfer = null;
        }
        if (refusal != null) {
            next.fail(refusal);
            if (request.isOptional()) {
                replica.handOver().onRefused(nowNs);
            }
        } else if (transfer != null) {
            next.fail(new FlotillaException.Busy("a leadership transfer of " + key + " is in progress"));
        } else if (next.advance(nowNs)) {
            transfer = next;
        }
    }

    boolean hasTransfer() {
        return transfer != null;
    }

    void addMembershipCall(Request request) {
        changes.add(request);
    }

    // ---- processing -------------------------------------------------------------------------------------------------

    /** Submits the queued reads under one read id, and the proposals in blocks. Returns false if there were none. */
    boolean submit(long nowNs) {
        boolean any = reads.hasUnissued() || proposals.hasWaiting();
        // Reads without a turn stay queued, and later ones join their batch.
        if (reads.hasUnissued() && services.tryTakeReadTurn(replica, false)) {
            int callers = reads.unissuedCount();
            raft.step(new LocalInput.Read(reads.issueBatch(nowNs), callers), nowNs);
        }
        readsAwaitTurn = reads.hasUnissued();
        if (proposals.hasWaiting()) {
            appendOrForwardProposals(nowNs);
        }
        if (indexedReads.count() > 0 || (!reads.isEmpty() && feed.readableIndex() > feed.appliedIndex())) {
            serveReads();
            any = true;
        }
        any |= sweep();
        if (!changes.isEmpty()) {
            changes.advance(nowNs);
            any = true;
        }
        if (transfer != null) {
            transfer = transfer.advance(nowNs) ? transfer : null;
            any = true;
        }
        return any;
    }

    /** Continues {@link #submit} once its entries have been sent. Returns false if there was nothing to continue. */
    boolean appendMore(long nowNs) {
        if (!hasMoreToAppend) {
            return false;
        }
        hasMoreToAppend = false;
        appendOrForwardProposals(nowNs);
        return true;
    }

    private void appendOrForwardProposals(long nowNs) {
        if (fencedTerm != 0 && !leadsIn(fencedTerm)) {
            failFencedProposals();
        }
        if (raft.role() == RoleKind.LEADER) {
            if (preparations != null) {
                preparations.observeTerm();
            }
            if (mayHaveSessionEntries && !hasSessions()) {
                mayHaveSessionEntries = false;
                withholdSessionEntries(nowNs);
            }
            GroupClock clock = replica.clock();
            Proposal timer = clock == null ? null : clock.timerToWithdraw();
            if (timer != null && proposals.waiting().remove(timer)) {
                services.fail(timer, new FlotillaException.Busy("the timer entry is postponed"));
            }
            if (mayHaveLargeCommands) {
                if (!LargeCommandGate.admit(raft, proposals.waiting(), services, nowNs)) {
                    return;
                }
                mayHaveLargeCommands = false; // the feature is recorded in this log, or no proposal needs it
            }
            if (hasLongRun && changes.isEmpty()) {
                hasLongRun = false;
                RunGate.tryOpen(raft, services.peers(), nowNs);
            }
            if ((clock == null || !clock.isStarting()) && !handle.areCommandsPaused(services.nowNs())) {
                hasMoreToAppend = batcher.append(raft, proposals, replica.groupUid(), clock, nowNs, services);
            }
            return;
        }
        proposals.takeWaiting().forEach(proposal -> services.forward(proposal, replica));
    }

    private boolean leadsIn(long term) {
        return raft.role() == RoleKind.LEADER && raft.term() == term;
    }

    /** Fails the waiting {@link FencedProposal}s, unless this replica leads the term that they expect. */
    private void failFencedProposals() {
        List<FencedProposal> refused = new ArrayList<>(0);
        proposals
                .waiting()
                .removeIf(each ->
                        each instanceof FencedProposal fenced && !leadsIn(fenced.term()) && refused.add(fenced));
        fencedTerm = raft.role() == RoleKind.LEADER ? raft.term() : 0;
        refused.forEach(each -> services.fail(each, new FlotillaException.NotLeader(handle.leader(), each.term())));
    }

    private boolean hasSessions() {
        return raft.membership().features().supports(GroupFeatures.SESSIONS);
    }

    /**
     * Records the feature for a group's first session. Until then, keeps session entries out of the log. Their
     * proposals wait for a commit barrier instead of failing, because a deposed leader may have missed the feature.
     */
    private void withholdSessionEntries(long nowNs) {
        if (proposals.waiting().stream().anyMatch(Proposal::opensSession)) {
            FeatureChange.tryRecord(GroupFeatures.SESSIONS, raft, nowNs);
        }
        if (hasSessions()) {
            return; // the entries follow the feature in the log, so that need not be committed
        }
        List<Proposal> withheld = new ArrayList<>(0);
        proposals.waiting().removeIf(proposal -> proposal.kind() == EntryKind.SESSION && withheld.add(proposal));
        withheld.forEach(changes::add);
    }

    /** Handles the overwritten entries, read indexes and transfer result of an update. */
    void onUpdate(Update update) {
        if (update.leadershipChanged && waiting != null) {
            waiting.onLeadershipChanged();
        }
        if (update.leadershipChanged || (update.write != null && raft.role() != RoleKind.LEADER)) {
            for (ProposalBatch lost = proposals.takeOverwritten(raft);
                    lost != null;
                    lost = proposals.takeOverwritten(raft)) {
                handle.release(lost.payloadBytes());
                failAppended(lost, leadershipLost());
            }
        }
        for (int i = 0; i < update.reads.size(); i++) {
            Update.ReadReady ready = update.reads.get(i);
            reads.onIndex(ready.readId(), ready.index());
            changes.onReadIndex(ready.readId(), ready.index());
        }
        for (int i = 0; i < update.readsDropped.size(); i++) {
            failReads(reads.drop(update.readsDropped.get(i)), new FlotillaException.NoLeader(key.groupId()));
        }
        if (update.transfer != null && transfer != null && transfer.end(update.transfer)) {
            transfer = null;
        }
        if (!update.reads.isEmpty()) {
            serveReads();
        }
    }

    /** Serves the reads whose index is applied. */
    void serveReads() {
        serve(reads.take(feed.readableIndex()));
        serve(indexedReads.take(feed.readableIndex()));
        sweep();
    }

    /** Runs the next waiting queries again. Returns whether there were any. */
    private boolean sweep() {
        LookupTask slice = waiting == null ? null : waiting.nextSlice(feed.appliedIndex(), services.nowNs());
        if (slice != null) {
            lookup(slice);
        }
        return slice != null;
    }

    private void serve(List<ReadRequest> ready) {
        if (!ready.isEmpty()) {
            lookup(new LookupTask(handle, services, ready, false));
        }
    }

    private void lookup(LookupTask task) {
        if (serialLookups) {
            feed.add(task);
            return;
        }
        // Drop finished lookups, which would keep their results in memory.
        while (!lookups.isEmpty() && lookups.get(0).isDone()) {
            lookups.remove(0);
        }
        services.lookup(task);
        if (!task.isDone()) {
            lookups.add(task);
        }
    }

    /** No caller repeats a read that is only late, so the reads behind a slow lookup get another thread. */
    private void passSlowLookups(long nowNs) {
        for (LookupTask running : List.copyOf(lookups)) {
            LookupTask rest = running.takeBlockedReads(nowNs);
            if (rest != null) {
                lookup(rest);
            }
        }
    }

    /** Releases the memory of the applied proposals. If the task failed, fails its requests. */
    void onApplied(ApplyTask task, long nowNs) {
        for (int i = 0; i < task.batches.size(); i++) {
            if (task.batches.get(i).lastIndex()
                    < task.high) { // a batch that spans two tasks is released with the second
                handle.release(proposals.onApplied(task.batches.get(i), nowNs));
            }
        }
        PrepareBatch batch = task.preparing;
        if (preparations != null && batch != null) {
            preparations.onDone(batch, services.nowNs(), proposal -> onPrepared(proposal, batch.failure));
        }
        Throwable cause = task.failure();
        if (cause != null) {
            String reason = task.foundCorruptBlock()
                    ? task.describeFailure()
                    : "the state machine failed with " + UserExceptions.describe(cause);
            // The exception may quote any command of its batch, so only the caller of a lone command gets it.
            long index = task.loneCommandIndex();
            for (ProposalBatch each : task.batches) {
                boolean isCulprit = each.count() == 1 && each.firstIndex() == index;
                failAppended(each, unavailable(reason, isCulprit ? cause : null));
            }
            task.lookups.forEach(lookup -> abandon(lookup, unavailable(reason, null)));
        }
    }

    private void onPrepared(Proposal proposal, @Nullable Throwable failure) {
        if (failure != null) {
            String reason = key + " could not prepare the command: " + failure;
            services.fail(proposal, new FlotillaException.Unavailable(Outcome.NOT_APPLIED, reason, failure));
            return;
        }
        if (proposal instanceof PreparedProposal prepared
                && !services.host().diskSpace().reports().isEmpty()) {
            int growth = prepared.commandLength() - prepared.original().commandLength();
            SpaceGate.countPrepared(raft, services.host().diskSpace().reports(), Math.max(0, growth));
        }
        enqueue(proposal);
    }

    /** Negative while this leader's clock has yet to start. */
    private long groupTimeMs() {
        GroupClock clock = replica.clock();
        return clock != null && clock.isRunning() ? clock.nowMs() : clock != null && clock.isStarting() ? -1 : 0;
    }

    /** Answers the readiness checks, because the replica can now serve requests. */
    void onReady() {
        if (!awaitingReady.isEmpty()) {
            awaitingReady.forEach(request -> services.runCallback(() -> request.answer(null)));
            awaitingReady.clear();
        }
    }

    /** Called when the group has removed the replica. */
    void onRemoved() {
        changes.onRemoved();
        // These proposals were never appended, so they can be routed to the remaining members.
        for (Proposal proposal : proposals.takeWaiting()) {
            services.fail(proposal, new FlotillaException.NoLeader(key.groupId()));
        }
    }

    // ---- failure ----------------------------------------------------------------------------------------------------

    /** Fails the requests whose deadline has passed at {@code nowNs}, and repeats lost ReadIndex requests. */
    void checkDeadlines(long nowNs, long protocolNowNs) {
        List<Proposal> queued = new ArrayList<>(0);
        List<Proposal> appended = new ArrayList<>(0);
        proposals.expire(nowNs, protocolNowNs, queued, appended);
        for (Proposal proposal : queued) {
            services.fail(proposal, timeoutError(Outcome.NOT_APPLIED));
        }
        List<ReadRequest> lateReads = new ArrayList<>(0);
        feed.collectLate(nowNs, appended, lateReads);
        for (Proposal proposal : appended) {
            services.fail(proposal, timeoutError(Outcome.UNKNOWN));
        }
        if (sessionsLeaveNs <= nowNs) {
            sessionsLeaveNs = Long.MAX_VALUE;
            failSessionEntriesOfFormerLeader(nowNs);
        }
        lookups.removeIf(LookupTask::isDone);
        lookups.forEach(lookup -> lookup.collectLate(nowNs, lateReads));
        passSlowLookups(nowNs);
        for (ReadRequest read : lateReads) {
            services.fail(
                    read,
                    read.hasWaited() ? WaitingQueries.timeoutError(read, nowNs) : timeoutError(Outcome.NOT_APPLIED));
        }
        lateReads.clear();
        reads.expire(nowNs, lateReads);
        indexedReads.expire(nowNs, lateReads);
        if (!lateReads.isEmpty()) {
            failReads(lateReads, timeoutError(Outcome.NOT_APPLIED));
        }
        if (waiting != null) {
            waiting.expire(nowNs);
        }
        changes.checkDeadlines(nowNs);
        long askedBeforeNs = protocolNowNs - READ_RETRY_NS;
        if (reads.isOverdue(askedBeforeNs) && services.tryTakeReadTurn(replica, true)) {
            raft.step(new LocalInput.Read(reads.retry(askedBeforeNs, protocolNowNs)), protocolNowNs);
        }
        awaitingReady.removeIf(request -> {
            boolean over = request.deadlineNs() - nowNs <= 0;
            if (over) {
                services.fail(
                        request,
                        new FlotillaException.DeadlineExceeded(
                                Outcome.NOT_APPLIED,
                                key + " is not ready: " + Symptom.textOf(replica.symptoms(protocolNowNs))));
            }
            return over;
        });
        PendingLeadershipTransfer asked = transfer;
        if (asked != null && asked.deadlineNs() - nowNs <= 0) {
            transfer = null;
            asked.fail(timeoutError(Outcome.UNKNOWN));
        }
    }

    /**
     * Called when the replica has stepped down. After a transfer the new leader has all appended entries, so their
     * callers keep waiting and are answered when this replica applies them. Proposals whose entries are overwritten
     * anyway fail in {@link #onUpdate}. A query that has begun has its read index, so its answer stays linearizable.
     * The others go to the next leader, because this state machine may be stuck.
     */
    void onLeadershipLost(boolean transferred) {
        if (!transferred) {
            failAllAppended(leadershipLost());
        }
        List<ReadRequest> queries = new ArrayList<>(0);
        reads.takeIf(ReadRequest::needsLeader, queries);
        indexedReads.takeIf(ReadRequest::needsLeader, queries);
        Stream.concat(feed.lookups(), lookups.stream())
                .flatMap(LookupTask::waitingReads)
                .filter(ReadRequest::needsLeader)
                .forEach(queries::add);
        if (!queries.isEmpty()) {
            failReads(queries, new FlotillaException.NoLeader(key.groupId()));
        }
        sessionsLeaveNs = isInProgress() ? services.nowNs() + FORMER_LEADER_NS : Long.MAX_VALUE;
    }

    /** This replica may be cut off, or its state machine may hang. The new leader can answer a repetition. */
    private void failSessionEntriesOfFormerLeader(long nowNs) {
        if (raft.role() == RoleKind.LEADER) {
            return;
        }
        long latestNs = nowNs + 2 * Limits.MAX_TIMEOUT.toNanos();
        List<Proposal> unanswered = new ArrayList<>(0);
        feed.collectLate(latestNs, unanswered, new ArrayList<>(0));
        proposals.collectAppended(latestNs, unanswered);
        unanswered.removeIf(proposal -> proposal.kind() != EntryKind.SESSION);
        unanswered.forEach(proposal -> services.fail(proposal, leadershipLost()));
    }

    private FlotillaException leadershipLost() {
        return new FlotillaException.LeadershipLost(
                Outcome.UNKNOWN, key + " lost leadership before the result was known (term " + raft.term() + ")");
    }

    /** Fails all requests, because the replica is disabled. */
    void failAll(String reason, @Nullable Throwable cause) {
        failAll(unavailable(reason, cause));
    }

    /** Removes and returns the requests that the successor of this replica can serve after a snapshot install. */
    List<Request> takeRepeatable() {
        List<Request> all = new ArrayList<>(awaitingReady);
        awaitingReady.clear();
        all.addAll(reads.takeAll());
        all.addAll(indexedReads.take(Long.MAX_VALUE));
        all.addAll(takeWaiting());
        all.addAll(changes.takeUnstarted());
        changes.retryProposals();
        return all;
    }

    void failAll(FlotillaException cause) {
        for (Proposal proposal : proposals.takeWaiting()) {
            services.fail(proposal, cause);
        }
        failAllAppended(cause);
        failReads(reads.takeAll(), cause);
        failReads(indexedReads.take(Long.MAX_VALUE), cause);
        failReads(takeWaiting(), cause);
        feed.takeLookups(cause).forEach(lookup -> abandon(lookup, cause));
        feed.handOverDeadlines(lookups);
        awaitingReady.forEach(request -> services.fail(request, cause));
        awaitingReady.clear();
        changes.fail(cause);
        PendingLeadershipTransfer asked = transfer;
        if (asked != null) {
            transfer = null;
            asked.fail(cause);
        }
    }

    private void failAllAppended(FlotillaException cause) {
        proposals.takeAppended().forEach(batch -> {
            handle.release(batch.payloadBytes());
            failAppended(batch, cause);
        });
    }

    private void failAppended(ProposalBatch batch, FlotillaException cause) {
        for (int i = 0; i < batch.count(); i++) {
            if (!batch.proposal(i).isDone()) {
                services.fail(batch.proposal(i), cause);
            }
        }
    }

    private void failReads(List<ReadRequest> all, FlotillaException cause) {
        for (ReadRequest read : all) {
            services.fail(read, cause);
        }
    }

    private void abandon(LookupTask lookup, FlotillaException cause) {
        services.runCallback(() -> lookup.abandon(cause));
    }

    private FlotillaException tooMany(String what, int limit) {
        return new FlotillaException.Busy(key + " already has " + limit + " " + what + ", which is the limit");
    }

    private FlotillaException timeoutError(Outcome outcome) {
        return new FlotillaException.DeadlineExceeded(outcome, key + " request had no result before the deadline");
    }

    private FlotillaException unavailable(String reason, @Nullable Throwable cause) {
        return new FlotillaException.Unavailable(Outcome.UNKNOWN, key + " is disabled: " + reason, cause);
    }
}
