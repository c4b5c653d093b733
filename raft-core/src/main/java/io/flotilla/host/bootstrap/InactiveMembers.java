package io.flotilla.host.bootstrap;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.engine.Engine;
import io.flotilla.host.calls.Deadline;
import io.flotilla.host.calls.GroupCalls;
import io.flotilla.host.calls.HostCallRouter;
import io.flotilla.host.calls.HostService;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.host.calls.ServiceCodec;
import io.flotilla.host.replicas.LocalReplicas;
import io.flotilla.host.replicas.ReplicaCatalog;
import io.flotilla.host.replicas.ReplicaLifecycle;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEdit;
import io.flotilla.model.ReplicaKey;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.Futures;
import io.flotilla.request.Request;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Replaces voters that may never become active. Thread safe. There are three cases:
 *
 * <ul>
 *   <li>The replica was deleted, or one of another group with its id.
 *   <li>The host was wiped, and the replica was never created there.
 *   <li>The host was wiped, and the replica waits for a member that cannot accept the new store.
 * </ul>
 *
 * <p>The group cannot tell such a member from one that is down, so its host is asked. The member is removed before its
 * host is added again: if the old replica did become active in the meantime, it would keep a second replica from
 * starting there.
 */
public final class InactiveMembers {
    /**
     * The service that tells whether a replica is inactive. Request: a group id and a replica id. Answer: one byte, 1
     * if that replica is inactive.
     */
    private static final HostService<ReplicaKey, Boolean> SERVICE =
            new HostService<>("flotilla.member.inactive", ServiceCodec.REPLICA, ServiceCodec.BOOLEAN);

    /** The request is a group id. The answer is whether the host has a replica of the group, running or not. */
    public static final HostService<Long, Boolean> RECORDED_SERVICE =
            new HostService<>("flotilla.member.recorded", ServiceCodec.LONG, ServiceCodec.BOOLEAN);

    private static final long FINISH_NS = 60_000_000_000L;
    /** How long placement waits for a member to become active. */
    private static final long GRACE_NS = 30_000_000_000L;

    /** When a replica was first and last found inactive. */
    private record Period(long replicaId, long firstNs, long lastNs) {}

    private final Engine engine;
    private final RequestIntake requests;
    private final LocalReplicas replicas;
    private final ReplicaLifecycle lifecycle;
    private final GroupCalls calls;
    private final HostCallRouter hostCalls;
    private final ReplicaCatalog catalog;
    /** The periods of inactivity, by group id. Guarded by {@code this}. */
    private final Map<Long, Period> periods = new TreeMap<>();

    public InactiveMembers(
            Engine engine,
            RequestIntake requests,
            LocalReplicas replicas,
            ReplicaCatalog catalog,
            ReplicaLifecycle lifecycle,
            GroupCalls calls,
            HostCallRouter hostCalls) {
        this.engine = engine;
        this.requests = requests;
        this.replicas = replicas;
        this.lifecycle = lifecycle;
        this.calls = calls;
        this.hostCalls = hostCalls;
        this.catalog = catalog;
        hostCalls.register(SERVICE, key -> CompletableFuture.completedFuture(isInactive(key) || hasOnlyTombstone(key)));
    }

    /** Sets the role of a host. An inactive voter on that host is replaced by a new replica. */
    public CompletableFuture<Membership> setMember(long groupId, String hostId, MemberSpec spec, Duration timeout) {
        MembershipEdit edit = new MembershipEdit.OneHost(hostId, spec);
        long deadlineNs = engine.clock().nanoTime() + Request.timeoutNs(timeout);
        long storeBefore = engine.incarnations().latestStoreOf(hostId);
        return Futures.then(calls.changeMembership(groupId, edit, timeout), result -> {
            long id = GroupCalls.voterOn(result, hostId);
            if (id == 0) {
                return CompletableFuture.completedFuture(result);
            }
            ReplicaKey key = new ReplicaKey(groupId, id);
            return askIfInactive(hostId, key, result, deadlineNs).thenCompose(inactive -> {
                if (inactive) {
                    return replace(key, hostId, edit, deadlineNs).exceptionally(cause -> {
                        throw finishLater(key, hostId, edit, Futures.toFlotillaException(cause));
                    });
                }
                // A wiped host may have made its first handshake only after the change had found nothing to do.
                return engine.refusedHosts().hasNewStore(hostId)
                                || (storeBefore != 0
                                        && storeBefore != engine.incarnations().latestStoreOf(hostId))
                        ? calls.changeMembership(groupId, edit, timeUntil(deadlineNs))
                        : CompletableFuture.completedFuture(result);
            });
        });
    }

    private CompletableFuture<Membership> replace(ReplicaKey key, String hostId, MembershipEdit edit, long deadlineNs) {
        return remove(key, hostId, deadlineNs)
                .thenCompose(removed -> calls.changeMembership(key.groupId(), edit, timeUntil(deadlineNs)));
    }

    /**
     * Continues the replacement after the caller's deadline, because the member may already be removed. Returns the
     * error for the caller.
     */
    private FlotillaException finishLater(ReplicaKey key, String hostId, MembershipEdit edit, FlotillaException cause) {
        var unused = replace(key, hostId, edit, engine.clock().nanoTime() + FINISH_NS);
        return new FlotillaException.DeadlineExceeded(
                Outcome.UNKNOWN,
                "the replacement of " + key + " on host " + hostId + " has not finished: " + cause.getMessage()
                        + "; repeat the call");
    }

    /**
     * Asks a host whether its voter is inactive. Yields false if the host does not answer, because it is down or runs
     * an older release. Fails if another group with the id keeps the voter from starting.
     */
    private CompletableFuture<Boolean> askIfInactive(
            String hostId, ReplicaKey key, Membership membership, long deadlineNs) {
        // The leader invites a member whose store is recorded, so such a member is replaced only if it has no replica.
        boolean isInvited = membership.members().values().stream()
                .anyMatch(member -> member.hostId().equals(hostId) && member.storeIncarnation() != 0);
        Deadline deadline = new Deadline(
                requests,
                Duration.ofNanos(Math.min(
                        engine.links().timings().responseTimeoutNs(),
                        timeUntil(deadlineNs).toNanos() / 2 + 1)));
        return deadline.retry(
                        "asking host " + hostId,
                        Outcome.NOT_APPLIED,
                        () -> hostCalls.call(hostId, SERVICE, key, deadline.remaining()))
                .exceptionally(failure -> false)
                .thenCompose(inactive -> {
                    if (inactive && isInvited) {
                        return hostCalls
                                .call(hostId, RECORDED_SERVICE, key.groupId(), timeUntil(deadlineNs))
                                .handle((recorded, failure) -> Objects.equals(recorded, false));
                    }
                    return inactive || isInvited
                            ? CompletableFuture.completedFuture(inactive)
                            : requireSameGroup(hostId, key.groupId(), deadline);
                });
    }

    /** Yields false, unless the host answers that it has another group with the id than the local replica. */
    private CompletableFuture<Boolean> requireSameGroup(String hostId, long groupId, Deadline deadline) {
        ReplicaCatalog.Entry local = catalog.get(groupId);
        if (local == null) {
            return CompletableFuture.completedFuture(false);
        }
        var call = new BootstrapService.Call(groupId, local.group.groupUid(), null);
        return hostCalls
                .call(hostId, BootstrapService.SERVICE, call, deadline.remaining())
                .handle((status, failure) -> {
                    if (status == BootstrapService.Status.CONFLICT) {
                        throw new FlotillaException.InvalidRequest("host " + hostId + " has another group " + groupId
                                + ", which was bootstrapped with other members; stop and delete its replica there, start it with"
                                + " GroupConfig.joining, and repeat the call");
                    }
                    return false;
                });
    }

    /**
     * Removes the member. The change is conditional on the membership index, so it cannot remove a successor that a
     * concurrent call has added.
     */
    private CompletableFuture<Membership> remove(ReplicaKey key, String hostId, long deadlineNs) {
        return calls.membership(key.groupId(), timeUntil(deadlineNs)).thenCompose(current -> {
            if (GroupCalls.voterOn(current.membership(), hostId) != key.replicaId()) {
                return CompletableFuture.completedFuture(current.membership());
            }
            MembershipEdit without = new MembershipEdit.Replace(
                    new MembershipEdit.OneHost(hostId, null).targetOf(current.membership()), current.index());
            return calls.changeMembership(key.groupId(), without, timeUntil(deadlineNs))
                    .exceptionallyCompose(
                            cause -> Futures.toFlotillaException(cause) instanceof FlotillaException.MembershipChanged
                                    ? remove(key, hostId, deadlineNs)
                                    : CompletableFuture.failedFuture(cause));
        });
    }

    private Duration timeUntil(long deadlineNs) {
        return Duration.ofNanos(Math.max(1, deadlineNs - engine.clock().nanoTime()));
    }

    /**
     * Whether this host was wiped, and placement's polls have found the replica inactive throughout the grace period.
     */
    public synchronized boolean isOverdue(ReplicaKey key) {
        Period before = periods.remove(key.groupId());
        if (!wasWiped() || !isInactive(key)) {
            return false;
        }
        long nowNs = engine.clock().nanoTime();
        boolean continues = before != null && before.replicaId == key.replicaId() && nowNs - before.lastNs < GRACE_NS;
        long firstNs = before != null && continues ? before.firstNs : nowNs;
        periods.put(key.groupId(), new Period(key.replicaId(), firstNs, nowNs));
        return nowNs - firstNs >= GRACE_NS;
    }

    private boolean isInactive(ReplicaKey key) {
        long groupId = key.groupId();
        if (catalog.highestRemovedReplicaId(groupId) >= key.replicaId()) {
            return true;
        }
        if (catalog.get(groupId) == null) {
            // Only a wiped host reports a missing replica as inactive. On other hosts the group's creator may just be
            // late.
            return wasWiped() && (lifecycle.slots.isLocal(groupId) || !lifecycle.wasEverHere(groupId));
        }
        ReplicaHandle handle = replicas.member(groupId);
        return handle != null
                && handle.key().equals(key)
                && handle.status().role().equals("waiting")
                && !handle.awaitsUpgrade()
                && wasWiped();
    }

    /** Any tombstone keeps an initial member from starting, also that of a replica with the wrong initial members. */
    private boolean hasOnlyTombstone(ReplicaKey key) {
        return catalog.get(key.groupId()) == null && catalog.uidOf(key.groupId()) != 0;
    }

    private boolean wasWiped() {
        return !engine.incarnations().hostsPinningFormerStore().isEmpty();
    }
}
