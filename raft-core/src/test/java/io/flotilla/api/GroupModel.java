package io.flotilla.api;

import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.statemachine.StateMachineKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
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

    static boolean hasQuorum(Map<String, MemberRole> members, Predicate<String> available) {
        List<String> voters = members.keySet().stream()
                .filter(host -> members.get(host) == MemberRole.VOTER)
                .toList();
        return voters.stream().filter(available).count() > voters.size() / 2;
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
