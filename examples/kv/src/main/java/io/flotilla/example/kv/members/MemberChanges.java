package io.flotilla.example.kv.members;

import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.HostHealth;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.example.kv.api.Deployment;
import io.flotilla.example.kv.api.Failure;
import io.flotilla.example.kv.api.MemberChange;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.spi.Transport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Adds a host to every group, removes it, or cancels pending changes. A request is checked against a linearizable read
 * of the memberships, starts the change, waits briefly and reports progress. Each group then continues on its own;
 * repeating the request polls it. Thread safe.
 */
public final class MemberChanges {
    /** How long a request waits for its change to finish. */
    private static final Duration WAIT_TIMEOUT = Duration.ofMillis(1_500);

    private final NodeHost host;
    private final String ownHostId;
    private final int groups;
    private final AddressBook book;

    private final Executor executor;

    /**
     * A membership change for all groups.
     *
     * @param description describes the change in errors
     * @param each starts the change in one group
     * @param progress derives a group's progress from its membership
     * @param ifGone the progress to assume if this node no longer has a replica of the group
     * @param pendingResult the result to report until the change is done
     */
    private record Change(
            String description,
            LongFunction<CompletableFuture<Membership>> each,
            Function<Membership, Progress> progress,
            Progress ifGone,
            String pendingResult) {}

    /** The progress of a change in one group. */
    private enum Progress {
        NOT_STARTED,
        STARTED,
        DONE
    }

    /** @param executor runs the steps that may block briefly */
    public MemberChanges(NodeHost host, String ownHostId, int groups, AddressBook book, Executor executor) {
        this.executor = executor;
        this.host = host;
        this.ownHostId = ownHostId;
        this.groups = groups;
        this.book = book;
    }

    /**
     * Makes a host a voter of every group. If it has lost its store, its replicas are replaced.
     *
     * @param address its Raft address, as {@code host:port}
     * @param hostId its id; null for the host that is known at {@code address}
     * @param store the incarnation of its log store, which its membership must record; 0 for any
     */
    public CompletableFuture<MemberChange> join(String address, @Nullable String hostId, long store) {
        return withCurrentMemberships(entries -> join(membershipsOf(entries), address, hostId, store));
    }

    private CompletableFuture<MemberChange> join(
            Map<Long, Membership> now, String address, @Nullable String hostId, long store) {
        String id = hostId != null ? hostId : book.hostAt(address);
        if (id == null || (hostId == null && !isMember(now.values(), id) && !isConnected(id))) {
            return completed(MemberChange.conflict("no known host is connected at " + address
                    + "; add host=ID to the request, or start the node with --join"));
        }
        MemberChange refusal = refusal(now.values(), id, address);
        if (refusal != null) {
            return completed(refusal);
        }
        book.put(id, address);
        return start(new Change(
                "add " + id,
                group -> host.addMember(group, id, address, WAIT_TIMEOUT),
                membership -> joinProgress(membership, id, store),
                Progress.NOT_STARTED,
                "waits for " + id));
    }

    /**
     * Removes a host from every group, or cancels its pending addition.
     *
     * @param address its Raft address; null if {@code hostId} is given
     * @param hostId its id; null if {@code address} is given
     */
    public CompletableFuture<MemberChange> remove(@Nullable String address, @Nullable String hostId) {
        if (ownHostId.equals(idOf(address, hostId)) && belongsToNoGroup()) {
            return completed(MemberChange.done());
        }
        return withCurrentMemberships(entries -> remove(membershipsOf(entries), address, hostId));
    }

    private CompletableFuture<MemberChange> remove(
            Map<Long, Membership> now, @Nullable String address, @Nullable String hostId) {
        String id = idOf(address, hostId);
        if (id == null || !(isMember(now.values(), id) || book.addresses().containsKey(id))) {
            return completed(MemberChange.unknown("no host is known "
                    + (hostId == null ? "at " + address : "as " + hostId) + "; known hosts: " + book.addresses()));
        }

        for (Map.Entry<Long, Membership> group : now.entrySet()) {
            boolean remains = group.getValue().members().values().stream()
                    .anyMatch(member -> member.target() == MemberRole.VOTER
                            && !member.hostId().equals(id));
            if (!remains) {
                return completed(MemberChange.conflict("host " + id + " is the last voter of group " + group.getKey()
                        + "; add another host first, or cancel pending removals with POST /raft/cancel"));
            }
        }
        return start(new Change(
                "remove " + id,
                group -> isMember(List.of(now.get(group)), id)
                        ? host.groups().removeMember(group, id, WAIT_TIMEOUT)
                        : CompletableFuture.completedFuture(now.get(group)),
                membership -> removalProgress(membership, id),
                id.equals(ownHostId) ? Progress.DONE : Progress.NOT_STARTED,
                id + " is leaving"));
    }

    private @Nullable String idOf(@Nullable String address, @Nullable String hostId) {
        return hostId != null || address == null ? hostId : book.hostAt(address);
    }

    /** Cancels the pending change of every group. Groups that have completed theirs are not reverted. */
    public CompletableFuture<MemberChange> cancel() {
        return withCurrentMemberships(this::cancel);
    }

    private CompletableFuture<MemberChange> cancel(List<MembershipEntry> entries) {
        Map<Long, Membership> now = membershipsOf(entries);
        if (now.values().stream().anyMatch(Membership::isJoint)) {
            return completed(MemberChange.conflict(describePending(now.values())));
        }
        boolean uniform = now.values().stream()
                        .map(each -> voters(each).keySet())
                        .distinct()
                        .count()
                == 1;
        MemberChange done = uniform
                ? MemberChange.done()
                : new MemberChange(
                        MemberChange.State.DONE,
                        "OK",
                        "some groups had already completed the change; see /raft/info, and add or remove the host again");
        Change change = new Change(
                "cancel the change",
                group -> restoreVoters(group, entries.get((int) group)),
                membership -> membership.isChanging() ? Progress.NOT_STARTED : Progress.DONE,
                Progress.NOT_STARTED,
                "");
        return start(change).thenApply(cancelled -> done);
    }

    /** The expected index keeps this from undoing a change that completed after {@code entry} was read. */
    private CompletableFuture<Membership> restoreVoters(long group, MembershipEntry entry) {
        return entry.membership().isChanging()
                ? host.reconfigure(group, voters(entry.membership()), entry.index(), WAIT_TIMEOUT)
                : CompletableFuture.completedFuture(entry.membership());
    }

    private static Map<String, MemberSpec> voters(Membership membership) {
        Map<String, MemberSpec> voters = new TreeMap<>();
        membership.voters().values().forEach(id -> voters.put(id, MemberSpec.voter("")));
        return voters;
    }

    /** Reads the membership of every group linearizably, and passes the entries to {@code action} in group order. */
    private CompletableFuture<MemberChange> withCurrentMemberships(
            Function<List<MembershipEntry>, CompletableFuture<MemberChange>> action) {
        Map<Long, Membership> local = memberships();
        List<CompletableFuture<MembershipEntry>> reads = local.keySet().stream()
                .map(group -> host.membership(group, WAIT_TIMEOUT))
                .toList();
        return CompletableFuture.allOf(reads.toArray(CompletableFuture[]::new))
                .handleAsync(
                        (all, failure) -> {
                            if (failure != null) {
                                throw new FlotillaException.Unavailable(
                                        Outcome.NOT_APPLIED,
                                        "cannot confirm the membership with a quorum ("
                                                + Failure.ofRead(failure).message() + "); "
                                                + describePending(local.values()),
                                        failure);
                            }
                            return reads.stream().map(CompletableFuture::join).toList();
                        },
                        executor)
                .thenCompose(action);
    }

    private static Map<Long, Membership> membershipsOf(List<MembershipEntry> entries) {
        Map<Long, Membership> byGroup = new TreeMap<>();
        entries.forEach(entry -> byGroup.put((long) byGroup.size(), entry.membership()));
        return byGroup;
    }

    private String describePending(Collection<Membership> memberships) {
        return PendingChanges.describe(memberships, this::isConnected);
    }

    /** Returns the cluster description that a joining host needs. */
    public Deployment deployment() {
        Map<String, Deployment.Host> hosts = new TreeMap<>();
        Map<String, String> addresses = book.addresses();
        Map<String, Transport.ConnectionInfo> connections = host.info().connections();
        for (Membership membership : memberships().values()) {
            for (String id : membership.all().values()) {
                Transport.ConnectionInfo connection = connections.get(id);
                boolean connected = id.equals(ownHostId) || (connection != null && connection.connected());
                hosts.put(id, new Deployment.Host(id, addresses.getOrDefault(id, ""), connected));
            }
        }
        return new Deployment(host.info().deployment(), groups, new ArrayList<>(hosts.values()));
    }

    private @Nullable MemberChange refusal(Collection<Membership> now, String id, String address) {
        boolean othersChange = now.stream()
                .flatMap(membership -> membership.members().values().stream())
                .anyMatch(member ->
                        member.role() != member.target() && !member.hostId().equals(id));
        if (othersChange && !isMember(now, id)) {
            return MemberChange.conflict("cannot add " + id + " now: " + describePending(now));
        }
        String other = book.hostAt(address);
        if (other != null && !other.equals(id) && isMember(now, other)) {
            return MemberChange.conflict(address + " is the address of " + other + ", which is a member");
        }
        String known = book.addresses().get(id);
        if (known != null && !known.equals(address) && isMember(now, id) && isConnected(id)) {
            return MemberChange.conflict("host " + id + " is already a member and is running at " + known
                    + "; a host at another address needs another host.id");
        }
        return null;
    }

    private CompletableFuture<MemberChange> start(Change change) {
        List<CompletableFuture<Membership>> results = new ArrayList<>();
        for (long group = 0; group < groups; group++) {
            results.add(startInGroup(group, change));
        }
        return CompletableFuture.allOf(results.toArray(CompletableFuture[]::new))
                .handleAsync((all, failure) -> summarize(results, change), executor);
    }

    private static CompletableFuture<Membership> startInGroup(long group, Change change) {
        try {
            return change.each.apply(group);
        } catch (FlotillaException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /**
     * Derives the result from the groups' memberships, because a call that timed out may still have started the
     * change.
     */
    private MemberChange summarize(List<CompletableFuture<Membership>> results, Change change) {
        boolean done = true;
        for (int group = 0; group < groups; group++) {
            Progress progress = progressOf(group, results.get(group), change);
            if (progress == Progress.NOT_STARTED) {
                String why = results.get(group)
                        .handle((membership, failure) -> failure == null
                                ? "its leader has not connected to that host yet; check that the host runs at its address"
                                : Failure.ofWrite(failure).message())
                        .join();
                throw new FlotillaException.Unavailable(
                        Outcome.UNKNOWN,
                        "group " + group + " has not started to " + change.description + ": " + why
                                + "; retry the request",
                        null);
            }
            done &= progress == Progress.DONE;
        }
        return done
                ? MemberChange.done()
                : MemberChange.inProgress(
                        change.pendingResult, describePending(localMemberships().values()));
    }

    private Progress progressOf(long group, CompletableFuture<Membership> result, Change change) {
        if (!result.isCompletedExceptionally()) {
            return change.progress.apply(result.join());
        }
        try {
            return change.progress.apply(host.info(group).membership());
        } catch (FlotillaException.UnknownGroup e) {
            return change.ifGone;
        }
    }

    private static Progress joinProgress(Membership membership, String id, long store) {
        Member newest = null;
        for (Member member : membership.members().values()) {
            newest = member.hostId().equals(id) && member.target() == MemberRole.VOTER ? member : newest;
        }
        boolean waits = newest != null && newest.role() == MemberRole.LEARNER;
        if (newest == null
                || (store != 0 && newest.storeIncarnation() != store && !(waits && newest.storeIncarnation() == 0))) {
            return Progress.NOT_STARTED;
        }
        return waits || membership.isChanging() ? Progress.STARTED : Progress.DONE;
    }

    private static Progress removalProgress(Membership membership, String id) {
        if (membership.members().values().stream()
                .noneMatch(member -> member.hostId().equals(id))) {
            return Progress.DONE;
        }
        boolean stays = membership.members().values().stream()
                .anyMatch(member -> member.hostId().equals(id) && member.target() != MemberRole.LEAVING);
        return stays ? Progress.NOT_STARTED : Progress.STARTED;
    }

    /** @throws FlotillaException.Unavailable if this node is not a member of every group */
    private Map<Long, Membership> memberships() {
        Map<Long, Membership> all = localMemberships();
        if (all.size() < groups) {
            throw new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED,
                    "host " + ownHostId + " is a member of " + all.size() + " of " + groups
                            + " groups; send the request to another node",
                    null);
        }
        return all;
    }

    /** This node's possibly stale view of the groups that it belongs to. */
    private Map<Long, Membership> localMemberships() {
        HostHealth health = host.health();
        if (!health.live()) {
            throw new FlotillaException.Unavailable(Outcome.UNKNOWN, String.join("; ", health.problems()), null);
        }
        Map<Long, Membership> all = new TreeMap<>();
        for (GroupInfo group : host.info().groups()) {
            if (group.groupId() < groups
                    && !group.role().equals("removed")
                    && group.membership().contains(group.replicaId())) {
                all.put(group.groupId(), group.membership());
            }
        }
        return all;
    }

    private boolean belongsToNoGroup() {
        return localMemberships().isEmpty();
    }

    private boolean isConnected(String id) {
        Transport.ConnectionInfo connection = host.info().connections().get(id);
        return id.equals(ownHostId) || (connection != null && connection.connected());
    }

    private static boolean isMember(Collection<Membership> memberships, String id) {
        return memberships.stream()
                .flatMap(membership -> membership.members().values().stream())
                .anyMatch(member -> member.hostId().equals(id));
    }

    private static CompletableFuture<MemberChange> completed(MemberChange change) {
        return CompletableFuture.completedFuture(change);
    }
}
