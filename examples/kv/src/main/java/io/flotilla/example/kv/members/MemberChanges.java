package io.flotilla.example.kv.members;

import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.example.kv.api.Deployment;
import io.flotilla.example.kv.api.Failure;
import io.flotilla.example.kv.api.MemberChange;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.spi.Transport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Makes a host a member of every group, or of none. Each request begins the change, waits for a moment, and says how far it is: to ask again
 * is to wait on. The groups change one by one, and go on by themselves once they have begun. Thread safe.
 */
public final class MemberChanges {
    /** How long a request waits for the change that it asks for. */
    private static final Duration PATIENCE = Duration.ofMillis(1_500);

    private final NodeHost host;
    private final String ownHostId;
    private final int groups;
    private final AddressBook book;

    /** What this node asks its groups for now, and for whom; one at a time. */
    private @Nullable Asked asked;

    private record Asked(String words, CompletableFuture<MemberChange> answer) {}

    /**
     * What is asked of every group.
     *
     * @param words what it is
     * @param each asks one group
     * @param progress how far a group with that membership is
     * @param ifGone what it means when this node has no replica of a group any more
     * @param underWay what to say while it is not done
     */
    private record Change(
            String words,
            LongFunction<CompletableFuture<Membership>> each,
            Function<Membership, Progress> progress,
            Progress ifGone,
            String underWay) {}

    /** How one group stands towards what was asked for. */
    private enum Progress {
        NOT_BEGUN,
        BEGUN,
        DONE
    }

    public MemberChanges(NodeHost host, String ownHostId, int groups, AddressBook book) {
        this.host = host;
        this.ownHostId = ownHostId;
        this.groups = groups;
        this.book = book;
    }

    /**
     * Makes a host a voter of every group. If it has lost its store, its replicas are replaced.
     *
     * @param address where the others reach it, as {@code host:port}
     * @param hostId its name; null for the host that answers at {@code address}
     * @param store incarnation of the log store that it comes with: with another one it is no member yet; 0 for any
     */
    public CompletableFuture<MemberChange> join(String address, @Nullable String hostId, long store) {
        Map<Long, Membership> now = memberships();
        String id = hostId != null ? hostId : book.hostAt(address);
        if (id == null || (hostId == null && !isMember(now.values(), id) && !isConnected(id))) {
            return answered(MemberChange.conflict("no host answers at " + address
                    + " that is known here: add host=ID, its host.id, or start it with --join"));
        }
        MemberChange refusal = refusal(now.values(), id, address);
        if (refusal != null) {
            return answered(refusal);
        }
        book.put(id, address);
        return ask(new Change(
                "join " + id,
                group -> host.addMember(group, id, address, PATIENCE),
                membership -> joined(membership, id, store),
                Progress.NOT_BEGUN,
                "waits for " + id));
    }

    /**
     * Removes a host from every group, or withdraws that it was to join.
     *
     * @param address where it is; null if {@code hostId} says who
     * @param hostId its name; null if {@code address} says who
     */
    public CompletableFuture<MemberChange> remove(@Nullable String address, @Nullable String hostId) {
        String id = hostId != null || address == null ? hostId : book.hostAt(address);
        if (ownHostId.equals(id) && isMemberOfNone()) {
            return answered(MemberChange.done());
        }
        Map<Long, Membership> now = memberships();
        if (id == null || !(isMember(now.values(), id) || book.addresses().containsKey(id))) {
            return answered(MemberChange.unknown("no host is known "
                    + (hostId == null ? "at " + address : "as " + hostId) + "; known are " + book.addresses()));
        }
        String changing = changing(now.values(), id);
        if (changing != null) {
            return answered(MemberChange.conflict(changing));
        }
        for (Map.Entry<Long, Membership> group : now.entrySet()) {
            boolean remains = group.getValue().members().values().stream()
                    .anyMatch(member -> member.target() == MemberRole.VOTER
                            && !member.hostId().equals(id));
            if (!remains) {
                return answered(MemberChange.conflict("host " + id + " is the last voter of group " + group.getKey()
                        + ": without it nothing could be read or written; let another host join first"));
            }
        }
        return ask(new Change(
                "remove " + id,
                group -> isMember(List.of(now.get(group)), id)
                        ? host.removeMember(group, id, PATIENCE)
                        : CompletableFuture.completedFuture(now.get(group)),
                membership -> left(membership, id),
                id.equals(ownHostId) ? Progress.DONE : Progress.NOT_BEGUN,
                id + " is leaving"));
    }

    /** The members' hosts as a new one has to know them. */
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
        String changing = changing(now, id);
        if (changing != null) {
            return MemberChange.conflict(changing);
        }
        String other = book.hostAt(address);
        if (other != null && !other.equals(id) && isMember(now, other)) {
            return MemberChange.conflict(address + " is the address of " + other + ", which is a member");
        }
        String known = book.addresses().get(id);
        if (known != null && !known.equals(address) && isMember(now, id) && isConnected(id)) {
            return MemberChange.conflict("host " + id + " is a member and answers at " + known
                    + "; a host at another address needs another host.id");
        }
        return null;
    }

    /** That other hosts are on their way in or out, in words; null if none is. */
    private static @Nullable String changing(Collection<Membership> now, String id) {
        TreeSet<String> others = new TreeSet<>();
        for (Membership membership : now) {
            for (Member member : membership.members().values()) {
                if (member.role() != member.target() && !member.hostId().equals(id)) {
                    others.add(member.hostId());
                }
            }
        }
        return others.isEmpty()
                ? null
                : "another change of the members is under way, of " + String.join(", ", others)
                        + "; wait for its end, or withdraw it (DELETE /raft/del?host=" + others.first() + ")";
    }

    private CompletableFuture<MemberChange> ask(Change change) {
        CompletableFuture<MemberChange> answer = new CompletableFuture<>();
        synchronized (this) {
            Asked present = asked;
            if (present != null) {
                return present.words.equals(change.words)
                        ? present.answer.copy()
                        : answered(MemberChange.conflict(
                                "this node asks for another change at this moment (" + present.words + "); try again"));
            }
            asked = new Asked(change.words, answer);
        }
        List<CompletableFuture<Membership>> results = new ArrayList<>();
        for (long group = 0; group < groups; group++) {
            results.add(askOne(group, change));
        }
        var unused = CompletableFuture.allOf(results.toArray(CompletableFuture[]::new))
                .whenComplete((all, failure) -> {
                    synchronized (this) {
                        asked = null;
                    }
                    judge(results, change, failure, answer);
                });
        return answer.copy();
    }

    private static CompletableFuture<Membership> askOne(long group, Change change) {
        try {
            return change.each.apply(group);
        } catch (FlotillaException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** What counts is what the groups' memberships say, whether or not somebody could wait for it. */
    private void judge(
            List<CompletableFuture<Membership>> results,
            Change change,
            @Nullable Throwable failure,
            CompletableFuture<MemberChange> answer) {
        boolean done = true;
        for (int group = 0; group < groups; group++) {
            Progress progress = progressOf(group, results.get(group), change);
            if (progress == Progress.NOT_BEGUN) {
                String why = failure == null
                        ? "its leader has not met that host yet"
                        : Failure.ofWrite(failure).message();
                answer.completeExceptionally(new FlotillaException.Unavailable(
                        Outcome.UNKNOWN,
                        "group " + group + " has not begun to " + change.words + ", ask again: " + why,
                        null));
                return;
            }
            done &= progress == Progress.DONE;
        }
        answer.complete(done ? MemberChange.done() : MemberChange.underWay(change.underWay));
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

    private static Progress joined(Membership membership, String id, long store) {
        Member newest = null;
        for (Member member : membership.members().values()) {
            newest = member.hostId().equals(id) && member.target() == MemberRole.VOTER ? member : newest;
        }
        boolean waits = newest != null && newest.role() == MemberRole.LEARNER;
        if (newest == null
                || (store != 0 && newest.storeIncarnation() != store && !(waits && newest.storeIncarnation() == 0))) {
            return Progress.NOT_BEGUN;
        }
        return waits || membership.isChanging() ? Progress.BEGUN : Progress.DONE;
    }

    private static Progress left(Membership membership, String id) {
        if (membership.members().values().stream()
                .noneMatch(member -> member.hostId().equals(id))) {
            return Progress.DONE;
        }
        boolean stays = membership.members().values().stream()
                .anyMatch(member -> member.hostId().equals(id) && member.target() != MemberRole.LEAVING);
        return stays ? Progress.NOT_BEGUN : Progress.BEGUN;
    }

    /** @throws FlotillaException.Unavailable if this node is not a member of every group itself: then it cannot speak for them */
    private Map<Long, Membership> memberships() {
        Map<Long, Membership> all = new TreeMap<>();
        for (GroupInfo group : host.info().groups()) {
            if (group.membership().contains(group.replicaId())) {
                all.put(group.groupId(), group.membership());
            }
        }
        if (all.size() < groups) {
            throw new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED,
                    "host " + ownHostId + " is a member of " + all.size() + " of " + groups
                            + " groups, and cannot speak for the others; ask another node",
                    null);
        }
        return all;
    }

    private boolean isMemberOfNone() {
        return host.info().groups().stream()
                .noneMatch(group -> group.membership().contains(group.replicaId()));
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

    private static CompletableFuture<MemberChange> answered(MemberChange change) {
        return CompletableFuture.completedFuture(change);
    }
}
