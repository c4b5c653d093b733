package io.flotilla.host.recovery;

import io.flotilla.FlotillaException;
import io.flotilla.host.calls.Deadline;
import io.flotilla.host.recovery.MemberStates.Answer;
import io.flotilla.host.recovery.MemberStates.Group;
import io.flotilla.host.replicas.CurrentMembers;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.Futures;
import io.flotilla.request.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One run of {@link io.flotilla.NodeHost#checkStop}.
 *
 * <p>Safety argument. A host drains before it asks, and a rebuild marks its replica as leaving before it asks. Neither
 * counts on a member that has announced itself in that way, so of two that overlap, at least one sees the other.
 */
final class StopCheck {
    private final RecoveryContext host;
    /** By host, and then by group id. */
    private final Map<String, Map<Long, Answer>> answers = new ConcurrentSkipListMap<>();
    /** By host: the members' hosts that do not answer it, or whose link to it is announced as down. */
    private final Map<String, Set<String>> silent = new ConcurrentSkipListMap<>();

    private StopCheck(RecoveryContext host) {
        this.host = host;
    }

    static CompletableFuture<SortedMap<Long, String>> run(
            RecoveryContext host, MemberStates states, SilentPeers links, Duration timeout) {
        long timeoutNs = Request.timeoutNs(timeout);
        FlotillaException refusal = host.requests().refusal(timeoutNs);
        if (refusal != null) {
            return CompletableFuture.failedFuture(refusal);
        }
        StopCheck check = new StopCheck(host);
        Deadline deadline = new Deadline(host.requests(), timeout);
        List<CompletableFuture<?>> calls = new ArrayList<>();
        SortedMap<String, List<Group>> questions = check.questions();
        questions.forEach((peer, groups) -> {
            calls.add(states.ask(peer, groups, deadline).thenAccept(found -> check.onAnswers(peer, groups, found)));
            calls.add(links.ask(peer, questions.keySet(), deadline).thenAccept(found -> check.onSilent(peer, found)));
        });
        return Futures.map(Futures.allSettled(calls), done -> check.verdict());
    }

    /** The running replicas that vote, or are about to. A group loses nothing by the stop of any other. */
    private List<ReplicaHandle> voters() {
        return host.replicas().all().stream()
                .filter(handle -> !handle.isRemoved()
                        && !handle.status().hasFailed()
                        && !handle.isStoreRefusing()
                        && memberships(handle).stream().anyMatch(membership -> {
                            Member self =
                                    membership.members().get(handle.config().replicaId());
                            return self != null
                                    && (self.role() != MemberRole.LEARNER || self.target() != MemberRole.LEARNER);
                        }))
                .toList();
    }

    private static List<Membership> memberships(ReplicaHandle handle) {
        List<Membership> known = CurrentMembers.ofRunning(handle);
        return known.isEmpty() ? List.of(handle.membership()) : known;
    }

    private SortedMap<String, List<Group>> questions() {
        SortedMap<String, List<Group>> byHost = new TreeMap<>();
        for (ReplicaHandle handle : voters()) {
            Group group = new Group(handle.config().groupId(), handle.groupUid());
            memberships(handle).stream()
                    .flatMap(membership -> membership.members().values().stream())
                    .map(Member::hostId)
                    .distinct()
                    .filter(peer -> !peer.equals(host.hostId()))
                    .forEach(peer -> byHost.computeIfAbsent(peer, unused -> new ArrayList<>())
                            .add(group));
        }
        return byHost;
    }

    private void onAnswers(String peer, List<Group> groups, List<Answer> found) {
        Map<Long, Answer> byGroup = new TreeMap<>();
        for (int i = 0; i < groups.size(); i++) {
            byGroup.put(groups.get(i).id(), found.get(i));
        }
        answers.put(peer, byGroup);
    }

    /** Adds the links that the peer has announced as down. */
    private void onSilent(String peer, List<String> found) {
        Set<String> all = new TreeSet<>(found);
        all.addAll(host.network().incarnations().loads().downLinks().peersOf(peer, host.nowNs()));
        silent.put(peer, all);
    }

    /** Reads the memberships again, because they may have changed while the answers were on their way. */
    private SortedMap<Long, String> verdict() {
        host.lifecycle().requireOpen();
        SortedMap<Long, String> unsafe = new TreeMap<>();
        for (ReplicaHandle handle : voters()) {
            for (Membership membership : memberships(handle)) {
                for (List<Long> voters : configurations(membership)) {
                    String problem = problem(handle, membership, voters);
                    if (problem != null) {
                        unsafe.putIfAbsent(handle.config().groupId(), problem);
                    }
                }
            }
        }
        return unsafe;
    }

    /** The sets of which the group needs a majority, now or later in the change in progress. */
    private static List<List<Long>> configurations(Membership membership) {
        return Stream.of(
                        votersBy(Member::role, membership),
                        List.copyOf(membership.outgoing()),
                        votersBy(Member::target, membership))
                .filter(ids -> !ids.isEmpty())
                .distinct()
                .toList();
    }

    private static List<Long> votersBy(Function<Member, MemberRole> role, Membership membership) {
        return membership.members().entrySet().stream()
                .filter(member -> role.apply(member.getValue()) == MemberRole.VOTER
                        || role.apply(member.getValue()) == MemberRole.WITNESS)
                .map(Map.Entry::getKey)
                .toList();
    }

    private @Nullable String problem(ReplicaHandle handle, Membership membership, List<Long> voters) {
        List<Member> serving = new ArrayList<>();
        List<String> missing = new ArrayList<>();
        for (long id : voters) {
            Member member = Objects.requireNonNull(membership.members().get(id));
            if (!member.hostId().equals(host.hostId())) {
                String problem = problem(handle, id, member);
                if (problem == null) {
                    serving.add(member);
                } else {
                    missing.add(member.hostId() + " (" + problem + ")");
                }
            }
        }
        int quorum = voters.size() / 2 + 1;
        if (!voters.contains(handle.config().replicaId())
                || serving.stream()
                        .anyMatch(leader -> !leader.witness()
                                && serving.size() - silentTo(leader, serving).size() >= quorum)) {
            return null;
        }
        String cuts = serving.stream()
                .filter(member -> !silentTo(member, serving).isEmpty())
                .map(member -> "; " + member.hostId() + " gets no answer from " + silentTo(member, serving))
                .collect(Collectors.joining());
        return "the group needs a quorum of " + quorum + (serving.size() < quorum ? "" : " that a full voter can reach")
                + ", but without this host only "
                + serving.stream().map(Member::hostId).toList() + " can serve" + cuts
                + (missing.isEmpty() ? "" : "; wait for " + String.join(", ", missing));
    }

    private @Nullable String problem(ReplicaHandle handle, long id, Member member) {
        Answer answer = answers.getOrDefault(member.hostId(), Map.of())
                .get(handle.config().groupId());
        if (answer == null || answer.membershipIndex() > handle.status().membershipIndex()) {
            return "the members have just changed";
        }
        // A learner begins to vote only once it can serve.
        return member.role() == MemberRole.LEARNER
                        && answer.state() == MemberStates.State.UNAVAILABLE
                        && answer.replicaId() == id
                        && !answer.draining()
                ? null
                : answer.problem(id, false);
    }

    /** The hosts of the serving members that the leader could not count on. */
    private List<String> silentTo(Member leader, List<Member> serving) {
        Set<String> hosts = silent.getOrDefault(leader.hostId(), Set.of());
        return serving.stream()
                .filter(member -> !member.equals(leader) && hosts.contains(member.hostId()))
                .map(Member::hostId)
                .toList();
    }
}
