package io.flotilla.host.recovery;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ReplicaResolver;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord;
import io.flotilla.config.GroupConfig;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.host.calls.Deadline;
import io.flotilla.host.replicas.ReplicaCatalog;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.MembershipEdit;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.replica.ServingState;
import io.flotilla.request.Futures;
import io.flotilla.rsm.UserExceptions;
import io.flotilla.spi.WriteBatch;
import io.flotilla.statemachine.StateMachineFactory;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replacement of one local replica by a fresh copy from its group. The recovery thread runs one step at a time.
 * Each step derives its work from the group's membership and the local records, so it can be repeated after any failure
 * or crash.
 *
 * <pre>
 *   1 Check the membership with the {@link RebuildGuard}, and store the intent. Check again, and remove
 *     the replica if the membership is unchanged. Withdraw a waiting removal once the check fails.
 *     A removal that happens while none of the rebuild's own is outstanding ends the rebuild.
 *   2 Wait until the replica is deleted. Only a removal notice does that, as for any removed replica.
 *   3 Wait for an invitation, and add this host in its former role.
 *     This happens once: a later removal ends the rebuild.
 *   4 Wait until the new replica has that role and can serve, and delete the intent.
 * </pre>
 */
final class Rebuild {
    private static final Logger LOG = LoggerFactory.getLogger(Rebuild.class);

    final ReplicaKey old;
    final long groupUid;

    private final RecoveryContext host;
    private final RebuildGuard guard;
    private final FailedReplicas failed;
    private final GroupConfig settings;

    /**
     * The role of the new replica. Null until the intent is stored; from then on the rebuild continues without a
     * caller.
     */
    private volatile @Nullable MemberRole role;
    /** Null until the resolver has been asked, or after a restart until the application starts its replicas. */
    private volatile @Nullable StateMachineFactory factory;

    private volatile boolean joinRequested;
    /** Whether the group has added this host again, so that its absence means a later removal. */
    private volatile boolean added;

    private volatile boolean joined;
    /** Why the new replica has last failed to join. Placement gives up such an addition. */
    private volatile @Nullable String obstacle;
    /** Completes when every call of the old state machine has returned. */
    private volatile CompletableFuture<?> released = CompletableFuture.completedFuture(null);

    /** Whether no removal of this rebuild is outstanding, so that any removal belongs to another call. It is stored. */
    private volatile boolean withdrawn;
    /** The index of the membership on which the last removal was conditional; -1 if this process has requested none. */
    private volatile long removalIndex = -1;
    /** Whether the old replica had its role when the leader last answered, and no removal was requested since. */
    private volatile boolean keepsRole;

    private boolean cancelled;

    Rebuild(
            RecoveryContext host,
            RebuildGuard guard,
            FailedReplicas failed,
            GroupConfig settings,
            long groupUid,
            @Nullable MemberRole role,
            boolean added,
            boolean withdrawn) {
        this.host = host;
        this.guard = guard;
        this.failed = failed;
        this.settings = settings;
        this.groupUid = groupUid;
        this.role = role;
        this.added = added;
        this.withdrawn = withdrawn;
        this.keepsRole = withdrawn;
        this.old = new ReplicaKey(settings.groupId(), settings.replicaId());
    }

    /** Sets the factory of the new replica, and renews a join that the application has stopped. */
    void continueWith(@Nullable StateMachineFactory next) {
        factory = next != null ? next : factory;
        joinRequested = false;
    }

    /** Whether the group may have been changed. */
    boolean hasBegun() {
        return role != null;
    }

    /** Whether the new replica is recorded. It then needs no help to catch up. */
    boolean hasJoined() {
        return joined;
    }

    /** Whether the old replica is gone. */
    boolean hasDeleted() {
        ReplicaCatalog.Entry entry = host.lifecycle().slots.recorded(old.groupId());
        return hasBegun() && (entry == null || !entry.key().equals(old));
    }

    /** Whether the old replica is still a member in its role, so that the group does not wait for this host. */
    boolean keepsRole() {
        return keepsRole && !hasDeleted();
    }

    boolean hasFactory() {
        return factory != null;
    }

    /** Ends a rebuild that has not begun. Returns false if it is too late for that. */
    synchronized boolean tryCancel() {
        cancelled |= role == null;
        return role == null;
    }

    /**
     * Takes the next step. The result is true if the rebuild is done. A {@code Busy} failure says what it waits for.
     */
    CompletableFuture<Boolean> step() {
        long groupId = old.groupId();
        ReplicaCatalog.Entry entry = host.lifecycle().slots.recorded(groupId);
        if (host.destroyedGroups().contains(groupId)) {
            throw new FlotillaException.GroupDestroyed(hasBegun() ? Outcome.UNKNOWN : Outcome.NOT_APPLIED, groupId);
        }
        boolean isOld = entry != null && entry.key().equals(old);
        if ((entry != null && entry.group.groupUid() != groupUid)
                || (!isOld && !hasBegun())
                || (entry == null && joined)) {
            throw removedByOthers();
        }
        if (entry != null && !isOld) {
            return CompletableFuture.completedFuture(canServe());
        }
        CompletableFuture<?> work = factory == null
                ? findFactory()
                : host.calls()
                        .membershipOnLeader(groupId, host.requests().attemptTimeout())
                        .thenCompose(current -> advance(current, isOld));
        return work.thenApply(result -> false);
    }

    private FlotillaException removedByOthers() {
        String cause = obstacle == null ? "" : "; its new replica last failed with: " + obstacle + "; fix that cause";
        return new FlotillaException.InvalidRequest(old + " cannot be rebuilt, because this host was removed from the"
                + " group or is leaving it, or its replica was deleted" + cause + "; unless placement restores the"
                + " copy, add this host with Groups.addMember, or with Groups.setMember if it was a learner or a witness."
                + " After Groups.deleteReplica, call Groups.removeMember first");
    }

    /** Prefers the resolver's factory, because that of the last start may be bound to the old replica's storage. */
    private CompletableFuture<?> findFactory() {
        ReplicaResolver resolver = host.resolver();
        CompletableFuture<@Nullable StateMachineFactory> answer = new CompletableFuture<>();
        boolean queued = host.threads().openings.offer(() -> {
            try {
                answer.complete(resolver == null ? null : resolver.factory(old.groupId()));
            } catch (Throwable e) { // user code may throw anything
                host.groupLog().warn(LOG, old.groupId(), "the resolver failed for the rebuild of " + old + ": " + e);
                answer.completeExceptionally(Deadline.notYet("the resolver failed: " + UserExceptions.describe(e)));
            }
        });
        if (!queued) {
            throw Deadline.notYet("too many replicas are being opened");
        }
        return answer.thenAccept(found -> {
            if (found != null) {
                factory = found;
            } else if (factory == null) {
                String problem = old
                        + " has no state machine factory for its successor; start the replica first, or let a ReplicaResolver supply one";
                throw hasBegun() ? Deadline.notYet(problem) : new FlotillaException.InvalidRequest(problem);
            }
        });
    }

    private CompletableFuture<?> advance(MembershipEntry current, boolean isRecorded) {
        Member self = current.membership().members().get(old.replicaId());
        keepsRole = self != null && self.target() != MemberRole.LEAVING;
        if (self != null && keepsRole) {
            if (hasBegun() && !withdrawn && current.index() != removalIndex) {
                return storeWithdrawn(true); // the condition of the last removal can no longer hold
            }
            return remove(current, self, !isRecorded || host.hasFailed(old.groupId()));
        }
        if (!hasBegun() || withdrawn) {
            throw removedByOthers();
        }
        if (self != null) {
            if (!hasOtherChange(current.membership(), self) && isRecorded && !host.hasFailed(old.groupId())) {
                return withdrawIfUnsafe(current, self);
            }
            throw awaitsRemoval();
        }
        if (isRecorded) {
            failed.expectRemoval(old.groupId());
            throw Deadline.notYet(describeDeletion());
        }
        return join(current.membership());
    }

    private CompletableFuture<?> remove(MembershipEntry current, Member self, boolean hasFailed) {
        Membership membership = current.membership();
        int required = membership.features().applicationVersion();
        if (required > host.network().applicationVersion() && !self.witness()) {
            throw new FlotillaException.Unsupported(old + " cannot be rebuilt: "
                    + ReplicaHandle.describeMissingUpgrade(
                            required, host.network().applicationVersion()));
        }
        ReplicaHandle handle = host.replicas().member(old.groupId());
        if (handle != null
                && handle.membership().features().supports(GroupFeatures.RUNS)
                && host.network().incarnations().lacksRuns(host.network().hostId())) {
            throw new FlotillaException.Unsupported(
                    old + " cannot be rebuilt, because its log has the format of release"
                            + " 0.14; restart this host without its setting that allows a rollback");
        }
        if (handle != null && handle.isStuck()) {
            // The successor starts only when the old state machine is released, so the group would lack a member until
            // then.
            String problem = old
                    + " cannot be rebuilt while a call of its state machine hangs; restart the process, then rebuild";
            throw hasBegun() ? Deadline.notYet(problem) : new FlotillaException.InvalidRequest(problem);
        }
        if (handle != null) {
            released = handle.machine().released();
        }
        if (hasOtherChange(membership, self)) {
            throw Deadline.notYet("another membership change is pending; wait for it, or cancel it");
        }
        if (role != self.target()) {
            return guard.check(old, groupUid, membership, hasFailed)
                    .thenCompose(safe -> storeIntent(self.target(), current));
        }
        guard.states().setLeaving(old, true);
        return CompletableFuture.completedFuture(membership)
                .thenCompose(checked -> guard.check(old, groupUid, checked, hasFailed))
                .thenCompose(safe -> {
                    keepsRole = false;
                    removalIndex = current.index();
                    return withdrawn ? storeWithdrawn(false) : CompletableFuture.completedFuture(null);
                })
                .thenCompose(stored -> change(current, null))
                .whenComplete((result, cause) -> guard.states().setLeaving(old, false));
    }

    /** A removal waits until a majority of the others is current. By then, they may no longer be enough. */
    private CompletableFuture<?> withdrawIfUnsafe(MembershipEntry current, Member self) {
        return CompletableFuture.completedFuture(current.membership())
                .thenCompose(membership -> guard.checkMembers(old, groupUid, membership, host.isDamaged(old.groupId())))
                .handle((safe, cause) -> cause == null)
                .thenCompose(safe -> {
                    if (safe) {
                        throw awaitsRemoval();
                    }
                    return change(current, new MemberSpec(self.role(), ""))
                            .thenCompose(restored -> storeWithdrawn(true));
                });
    }

    /** Whether a change is pending that the rebuild has not made, and must leave alone. */
    private static boolean hasOtherChange(Membership membership, Member self) {
        return membership.isJoint()
                || membership.members().values().stream()
                        .anyMatch(member -> !member.equals(self) && member.role() != member.target());
    }

    private static FlotillaException awaitsRemoval() {
        return Deadline.notYet(
                "the group has not yet committed the removal; a majority of the other voters must be current");
    }

    /** Sets this host's target, or removes it for null, unless the membership has changed. */
    private CompletableFuture<Membership> change(MembershipEntry current, @Nullable MemberSpec target) {
        MembershipEdit edit = new MembershipEdit.Replace(
                new MembershipEdit.OneHost(host.hostId(), target).targetOf(current.membership()), current.index());
        return host.calls().changeOnLeader(old.groupId(), edit, host.requests().attemptTimeout());
    }

    /** The members and their addresses are stored first, because the replica's own records are about to be deleted. */
    private CompletableFuture<?> storeIntent(MemberRole target, MembershipEntry current) {
        Membership membership = current.membership();
        SortedMap<String, String> addresses = host.network().addresses().addresses();
        SortedMap<Long, Member> members = new TreeMap<>(membership.members());
        members.replaceAll(
                (id, member) -> member.withAddress(addresses.getOrDefault(member.hostId(), member.address())));
        MembershipEntry known = new MembershipEntry(
                current.index(),
                current.term(),
                Membership.of(members, membership.outgoing(), membership.highestReplicaId())
                        .withFeatures(membership.features()));
        synchronized (this) {
            if (!cancelled) {
                var unused = save(
                        RecordKeys.rebuildMembersKey(old.groupId()),
                        RecordCodec.encode(
                                new StoredRecord.MembershipsRecord(old.groupId(), groupUid, List.of(known))));
                var unusedToo = storeWithdrawn(withdrawn);
            }
            return storeIntent(target);
        }
    }

    private CompletableFuture<?> storeIntent(MemberRole target) {
        synchronized (this) {
            if (cancelled) {
                throw Deadline.notYet("the call has timed out");
            }
            if (role == null) {
                host.groupLog().info(LOG, old.groupId(), old + " is being rebuilt from its group");
            }
            role = target;
            // Saved under the lock, so that the write cannot follow the deletion by end.
            return save(
                    RecordKeys.rebuildKey(old.groupId()),
                    RecordCodec.encode(new StoredRecord.RebuildRecord(groupUid, target, added, settings)));
        }
    }

    /** The flag has a key of its own, because release 0.6 must still decode the intent. */
    private synchronized CompletableFuture<?> storeWithdrawn(boolean value) {
        if (cancelled) {
            throw Deadline.notYet("the rebuild has ended");
        }
        withdrawn = value;
        return save(
                RecordKeys.rebuildWithdrawnKey(old.groupId()),
                value
                        ? RecordCodec.encode(new StoredRecord.RemovedRecord(old.groupId(), old.replicaId(), groupUid))
                        : null);
    }

    private synchronized boolean isCancelled() {
        return cancelled;
    }

    /** Ends the rebuild, and stops a join that still waits. Completes when the intent is deleted. */
    CompletableFuture<?> end() {
        synchronized (this) {
            cancelled = true;
        }
        if (!hasBegun()) {
            return CompletableFuture.completedFuture(null);
        }
        if (!joined) {
            host.lifecycle().slots.cancelJoin(old.groupId());
        }
        var unused = save(RecordKeys.rebuildKey(old.groupId()), null);
        var unusedToo = save(RecordKeys.rebuildWithdrawnKey(old.groupId()), null);
        return save(RecordKeys.rebuildMembersKey(old.groupId()), null);
    }

    private CompletableFuture<?> save(String key, byte @Nullable [] record) {
        return host.workers().saveRecord(old.groupId(), new WriteBatch.RecordWrite(key, record));
    }

    private CompletableFuture<?> join(Membership membership) {
        long groupId = old.groupId();
        boolean isMember = membership.hasHost(host.hostId());
        String failure = host.lifecycle().failures().joinFailures().get(groupId);
        noteObstacle(failure);
        if (added && !isMember) {
            throw removedByOthers();
        }
        if (!added && (isMember || failure != null)) {
            added = true;
            return storeIntent(Objects.requireNonNull(role));
        }
        host.lifecycle().cleanup.requireDeleted(groupId);
        if (!joinRequested && host.lifecycle().slots.isVacant(groupId)) {
            return findFactory()
                    .thenRun(() -> {
                        // This only registers the join, unless an invitation has come first.
                        if (!isCancelled() && host.lifecycle().slots.isVacant(groupId)) {
                            host.lifecycle()
                                    .start(
                                            settings.withReplicaId(GroupConfig.JOINING),
                                            Objects.requireNonNull(factory));
                        }
                        joinRequested = true;
                    })
                    .exceptionally(cause -> {
                        throw Deadline.notYet(String.valueOf(
                                Futures.toFlotillaException(cause).getMessage()));
                    });
        }
        if (!host.lifecycle().slots.isLocal(groupId)) {
            throw Deadline.notYet(Objects.requireNonNullElse(
                    failure, joinRequested ? "the join was stopped; call Groups.startAll" : describeDeletion()));
        }
        if (isMember || isCancelled()) {
            throw Deadline.notYet("this host waits for the leader's invitation");
        }
        MemberSpec spec = new MemberSpec(Objects.requireNonNull(role), "");

        return host.calls()
                .changeOnLeader(
                        groupId,
                        new MembershipEdit.OneHost(host.hostId(), spec),
                        host.requests().attemptTimeout());
    }

    private void noteObstacle(@Nullable String failure) {
        if (failure != null) {
            obstacle = failure;
        }
    }

    private String describeDeletion() {
        return released.isDone()
                ? "the old state is being deleted"
                : "the old state machine has not closed yet; if one of its calls hangs, restart the process";
    }

    private boolean canServe() {
        if (!added) {
            added = true;
            var unused = storeIntent(Objects.requireNonNull(role));
        }
        joined = true;
        noteObstacle(host.lifecycle().failures().openFailureOf(old.groupId()));
        ReplicaHandle handle = host.replicas().member(old.groupId());
        if (handle == null) {
            throw Deadline.notYet("the new replica is not running");
        }
        handle.markReplacement();
        noteObstacle(handle.snapshotFailure());
        if (handle.status().hasFailed()) {
            throw new FlotillaException.InvalidRequest("the successor of " + old + " has failed too ("
                    + handle.statusText() + "); fix the cause before another rebuild");
        }
        MembershipEntry committed = handle.committedMembership();
        Member self = committed == null || committed.membership().isJoint()
                ? null
                : committed.membership().members().get(handle.config().replicaId());
        if (self == null
                || self.role() != self.target()
                || !handle.status().isReady()
                || handle.serving() != ServingState.SERVING) {
            throw Deadline.notYet("the new replica is catching up: " + handle.statusText());
        }
        return true;
    }
}
