package io.flotilla.host.bootstrap;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ReplicaRole;
import io.flotilla.engine.HostNetwork;
import io.flotilla.host.calls.Deadline;
import io.flotilla.host.calls.GroupCalls;
import io.flotilla.host.calls.HostCallRouter;
import io.flotilla.host.calls.HostService;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.host.calls.ServiceCodec;
import io.flotilla.host.replicas.LocalReplicas;
import io.flotilla.host.replicas.ReplicaCatalog;
import io.flotilla.host.replicas.ReplicaLifecycle;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.KnownStores;
import io.flotilla.model.internal.MembershipEdit;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.Futures;
import io.flotilla.request.Request;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Replaces members that may never become active. Thread safe. There are three cases:
 *
 * <ul>
 *   <li>The replica was deleted, or the host has deleted a replica of another group with this id.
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

    /** The request is a group id and a replica id. The answer is whether the host has deleted that replica. */
    private static final HostService<ReplicaKey, Boolean> DELETED_SERVICE =
            new HostService<>("flotilla.member.deleted", ServiceCodec.REPLICA, ServiceCodec.BOOLEAN);

    private static final long FINISH_NS = 60_000_000_000L;
    /** How long placement waits for a member to become active. */
    private static final long GRACE_NS = 30_000_000_000L;

    /** When a replica was first and last found inactive. */
    private record Period(long replicaId, long firstNs, long lastNs) {}

    private final HostNetwork network;
    private final RequestIntake requests;
    private final LocalReplicas replicas;
    private final ReplicaLifecycle lifecycle;
    private final GroupCalls calls;
    private final HostCallRouter hostCalls;
    private final ReplicaCatalog catalog;
    /** The periods of inactivity, by group id. Guarded by {@code this}. */
    private final Map<Long, Period> periods = new TreeMap<>();

    public InactiveMembers(
            HostNetwork network,
            RequestIntake requests,
            LocalReplicas replicas,
            ReplicaCatalog catalog,
            ReplicaLifecycle lifecycle,
            GroupCalls calls,
            HostCallRouter hostCalls) {
        this.network = network;
        this.requests = requests;
        this.replicas = replicas;
        this.lifecycle = lifecycle;
        this.calls = calls;
        this.hostCalls = hostCalls;
        this.catalog = catalog;
        hostCalls.register(SERVICE, key -> CompletableFuture.completedFuture(isInactive(key) || hasOnlyTombstone(key)));
        hostCalls.register(DELETED_SERVICE, key -> CompletableFuture.completedFuture(isDeleted(key)));
    }

    /**
     * Makes a change for the application, and then checks each member that it names. An inactive one is replaced by a
     * new replica, and a refused one fails the call. A change that removes a member is not checked, because it may be
     * one step in the repair of a group with several lost members.
     */
    public CompletableFuture<Membership> change(long groupId, MembershipEdit edit, Duration timeout) {
        long deadlineNs = network.clock().nanoTime() + Request.timeoutNs(timeout);
        KnownStores storesBefore = network.incarnations().stores();
        // The change does not wait for this read. If the read is late or fails, more members are checked, never fewer.
        CompletableFuture<@Nullable Membership> read = calls.membership(groupId, timeout)
                .handle((entry, failure) -> entry == null ? null : entry.membership());
        return Futures.then(calls.changeMembership(groupId, edit, timeout), result -> {
            Membership before = read.getNow(null);
            if (before != null
                    && edit instanceof MembershipEdit.Replace replace
                    && !replace.target().keySet().containsAll(before.all().values())) {
                return CompletableFuture.completedFuture(result);
            }
            boolean changed = !result.equals(before);
            return replaceInactive(groupId, edit, before, result, deadlineNs)
                    .thenCompose(checked -> (changed && edit instanceof MembershipEdit.Replace)
                                    || hasNewStore(edit, checked, storesBefore)
                            ? checkStores(groupId, edit, checked, deadlineNs)
                            : CompletableFuture.completedFuture(checked))
                    .exceptionally(cause -> {
                        FlotillaException failure = Futures.toFlotillaException(cause);
                        throw before != null && !changed ? failure : afterChange(failure, edit);
                    });
        });
    }

    /** A failed check must not report that nothing was applied, if the call has changed other members. */
    private static FlotillaException afterChange(FlotillaException failure, MembershipEdit edit) {
        return edit instanceof MembershipEdit.Replace && failure.outcome() == Outcome.NOT_APPLIED
                ? new FlotillaException.Unavailable(
                        Outcome.UNKNOWN, "the group has the requested hosts, but " + failure.getMessage(), failure)
                : failure;
    }

    /** Asks the hosts of all named members at once, and replaces the inactive members one at a time. */
    private CompletableFuture<Membership> replaceInactive(
            long groupId, MembershipEdit edit, @Nullable Membership before, Membership result, long deadlineNs) {
        CompletableFuture<Membership> last = CompletableFuture.completedFuture(result);
        for (Map.Entry<Long, Member> each : result.members().entrySet()) {
            Member member = each.getValue();
            String hostId = member.hostId();
            boolean isNewLearner =
                    member.role() == MemberRole.LEARNER && before != null && !before.contains(each.getKey());
            if (!edit.concerns(member) || member.target() == MemberRole.LEAVING || isNewLearner) {
                continue;
            }
            ReplicaKey key = new ReplicaKey(groupId, each.getKey());
            MembershipEdit add =
                    new MembershipEdit.OneHost(hostId, edit.targetOf(result).get(hostId));
            CompletableFuture<Boolean> answer = askIfInactive(member, key, deadlineNs);
            last = last.thenCompose(current -> answer.thenCompose(inactive -> inactive
                    ? replace(key, hostId, add, deadlineNs).exceptionally(cause -> {
                        throw finishLater(key, hostId, add, Futures.toFlotillaException(cause));
                    })
                    : CompletableFuture.completedFuture(current)));
        }
        return last;
    }

    /** Whether a named host is wiped. It may have made its first handshake only after the change had ended. */
    private boolean hasNewStore(MembershipEdit edit, Membership result, KnownStores storesBefore) {
        return result.members().values().stream()
                .filter(edit::concerns)
                .map(Member::hostId)
                .anyMatch(hostId -> {
                    Long store = storesBefore.of(hostId);
                    return network.incarnations().refused().hasNewStore(hostId)
                            || (store != null
                                    && !store.equals(
                                            network.incarnations().stores().of(hostId)));
                });
    }

    /**
     * Repeats a completed change, which then replaces the members whose hosts have a new store, or fails if such a host
     * is refused. A whole membership is repeated only while it is current, so that no later change is undone.
     */
    private CompletableFuture<Membership> checkStores(
            long groupId, MembershipEdit edit, Membership result, long deadlineNs) {
        if (edit instanceof MembershipEdit.OneHost) {
            return calls.changeMembership(groupId, edit, timeUntil(deadlineNs));
        }
        return calls.membership(groupId, timeUntil(deadlineNs)).thenCompose(current -> {
            SortedMap<String, MemberSpec> roles = targetRoles(current.membership());
            if (!roles.equals(targetRoles(result))) {
                return CompletableFuture.completedFuture(result);
            }
            return calls.changeMembership(
                            groupId, new MembershipEdit.Replace(roles, current.index()), timeUntil(deadlineNs))
                    .exceptionallyCompose(
                            cause -> Futures.toFlotillaException(cause) instanceof FlotillaException.MembershipChanged
                                    ? checkStores(groupId, edit, result, deadlineNs)
                                    : CompletableFuture.failedFuture(cause));
        });
    }

    private static SortedMap<String, MemberSpec> targetRoles(Membership membership) {
        SortedMap<String, MemberSpec> roles = new TreeMap<>();
        membership.members().values().stream()
                .filter(member -> member.target() != MemberRole.LEAVING)
                .forEach(member -> roles.put(member.hostId(), new MemberSpec(member.target(), "")));
        return roles;
    }

    private CompletableFuture<Membership> replace(ReplicaKey key, String hostId, MembershipEdit edit, long deadlineNs) {
        return remove(key, hostId, deadlineNs)
                .thenCompose(removed -> calls.changeMembership(key.groupId(), edit, timeUntil(deadlineNs)));
    }

    /**
     * Continues the replacement after the caller's deadline, because the member may already be removed. A
     * conflicting change ends it instead, since that may be the member's removal. Returns the error for the caller.
     */
    private FlotillaException finishLater(ReplicaKey key, String hostId, MembershipEdit edit, FlotillaException cause) {
        if (cause instanceof FlotillaException.Busy) {
            return new FlotillaException.Unavailable(
                    Outcome.UNKNOWN,
                    "the replacement of " + key + " on host " + hostId + " was given up: " + cause.getMessage()
                            + "; repeat the call if that host should be a member",
                    cause);
        }
        var unused = replace(key, hostId, edit, network.clock().nanoTime() + FINISH_NS);
        return new FlotillaException.DeadlineExceeded(
                Outcome.UNKNOWN,
                "the replacement of " + key + " on host " + hostId + " has not finished: " + cause.getMessage()
                        + "; repeat the call");
    }

    /**
     * Asks a host whether its member is inactive. Yields false if the host does not answer. Fails if another group with
     * the id keeps the member from starting.
     */
    private CompletableFuture<Boolean> askIfInactive(Member member, ReplicaKey key, long deadlineNs) {
        String hostId = member.hostId();
        // The leader invites a member whose store is recorded, so such a member is replaced only if it has no replica.
        boolean isInvited = member.storeIncarnation() != 0;
        // A learner can be a member before its host has started it, so a missing replica is no sign of a loss.
        HostService<ReplicaKey, Boolean> service = member.role() == MemberRole.LEARNER ? DELETED_SERVICE : SERVICE;
        Deadline deadline = new Deadline(
                requests,
                Duration.ofNanos(Math.min(
                        network.links().timings().responseTimeoutNs(),
                        timeUntil(deadlineNs).toNanos() / 2 + 1)));
        return deadline.retry(
                        "asking host " + hostId,
                        Outcome.NOT_APPLIED,
                        () -> hostCalls.call(hostId, service, key, deadline.remaining()))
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
            if (!current.membership().contains(key.replicaId())) {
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
        return Duration.ofNanos(Math.max(1, deadlineNs - network.clock().nanoTime()));
    }

    /**
     * Whether this host was wiped, and placement's polls have found the replica inactive throughout the grace period.
     */
    public synchronized boolean isOverdue(ReplicaKey key) {
        Period before = periods.remove(key.groupId());
        if (!wasWiped() || !isInactive(key)) {
            return false;
        }
        long nowNs = network.clock().nanoTime();
        boolean continues = before != null && before.replicaId == key.replicaId() && nowNs - before.lastNs < GRACE_NS;
        long firstNs = before != null && continues ? before.firstNs : nowNs;
        periods.put(key.groupId(), new Period(key.replicaId(), firstNs, nowNs));
        return nowNs - firstNs >= GRACE_NS;
    }

    private boolean isInactive(ReplicaKey key) {
        long groupId = key.groupId();
        if (isDeleted(key)) {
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
                && handle.status().role() == ReplicaRole.WAITING
                && !handle.awaitsUpgrade()
                && wasWiped();
    }

    private boolean isDeleted(ReplicaKey key) {
        return catalog.highestRemovedReplicaId(key.groupId()) >= key.replicaId();
    }

    /** Any tombstone keeps an initial member from starting, also that of a replica with the wrong initial members. */
    private boolean hasOnlyTombstone(ReplicaKey key) {
        return catalog.get(key.groupId()) == null && catalog.uidOf(key.groupId()) != 0;
    }

    private boolean wasWiped() {
        return !network.incarnations().hostsPinningFormerStore().isEmpty();
    }
}
