package io.flotilla.api;

import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.statemachine.StateMachineKind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/** The expected data and membership of one group, and the expected state of its replica on each host. */
final class GroupModel {
    enum ReplicaState {
        ABSENT,
        RUNNING,
        STOPPED,
        QUARANTINED
    }

    final long id;
    final StateMachineKind kind;
    /** Ids of the committed commands, in order. */
    final List<Integer> data = new ArrayList<>();

    final SortedMap<String, MemberRole> members = new TreeMap<>();
    /** A replica that is removed while unavailable keeps its state until it returns. */
    private final Map<String, ReplicaState> replicas = new TreeMap<>();
    /** Hosts whose resolver accepts an invitation to this group. */
    final Set<String> accepting = new TreeSet<>();
    /** Hosts that are known to have recorded the destruction of this group. */
    final Set<String> tombstones = new TreeSet<>();

    final List<SessionModel> sessions = new ArrayList<>();
    /** Ids of the default proposals, which use the managed session of their host. */
    final Set<Integer> managed = new TreeSet<>();

    int leaseMs;

    GroupModel(long id, StateMachineKind kind) {
        this.id = id;
        this.kind = kind;
    }

    ReplicaState state(String host) {
        return replicas.getOrDefault(host, ReplicaState.ABSENT);
    }

    void setState(String host, ReplicaState state) {
        replicas.put(host, state);
    }

    boolean isVoter(String host) {
        return members.get(host) == MemberRole.VOTER;
    }

    boolean isWitness(String host) {
        return members.get(host) == MemberRole.WITNESS;
    }

    boolean isLearner(String host) {
        return members.get(host) == MemberRole.LEARNER;
    }

    /** A group needs a voter, and at least as many voters as witnesses. */
    static boolean isValid(Map<String, MemberRole> members) {
        return Collections.frequency(members.values(), MemberRole.VOTER)
                >= Math.max(1, Collections.frequency(members.values(), MemberRole.WITNESS));
    }

    SortedMap<String, MemberRole> membersWithout(String host) {
        SortedMap<String, MemberRole> rest = new TreeMap<>(members);
        rest.remove(host);
        return rest;
    }

    /** Whether a single voter and a witness form the group, so that its health always reports a single copy. */
    boolean hasSingleCopy() {
        return members.containsValue(MemberRole.WITNESS)
                && Collections.frequency(members.values(), MemberRole.VOTER) == 1;
    }

    /** Whether a majority of the voters and witnesses is available, including a voter that can lead. */
    static boolean hasQuorum(Map<String, MemberRole> members, Predicate<String> available) {
        List<String> voters = members.keySet().stream()
                .filter(host -> members.get(host) != MemberRole.LEARNER)
                .toList();
        return voters.stream().filter(available).count() > voters.size() / 2
                && voters.stream().filter(available).anyMatch(host -> members.get(host) == MemberRole.VOTER);
    }

    static SortedMap<String, MemberRole> roles(Membership membership) {
        SortedMap<String, MemberRole> roles = new TreeMap<>();
        membership.members().values().forEach(member -> roles.put(member.hostId(), member.role()));
        return roles;
    }

    @Override
    public String toString() {
        return "group " + id + " " + kind + " members " + members + " replicas " + replicas;
    }
}
