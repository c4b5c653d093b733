package io.flotilla.model;

import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The members of a group. {@code voters}, {@code learners} and {@code witnesses} map replica id to host id;
 * {@code members} has the details. While {@code outgoing} is not empty, the group is in joint consensus (Raft thesis
 * §4.3): every decision needs a majority of voters and witnesses, and a majority of {@code outgoing}. Immutable;
 * iteration is in replica id order.
 *
 * @param voters full members that vote
 * @param learners members that receive the log but do not vote
 * @param witnesses members that vote but hold no data
 * @param outgoing during joint consensus, the ids of the old configuration's voters and witnesses; otherwise empty
 * @param members every replica in either configuration
 * @param highestReplicaId the highest id that the group has assigned; ids are never reused
 * @param features the optional features that all members support, and their settings
 */
public record Membership(
        SortedMap<Long, String> voters,
        SortedMap<Long, String> learners,
        SortedMap<Long, String> witnesses,
        SortedSet<Long> outgoing,
        SortedMap<Long, Member> members,
        long highestReplicaId,
        GroupFeatures features) {

    /** @throws IllegalArgumentException if there is no voter, or the components contradict each other */
    public Membership {
        members = Collections.unmodifiableSortedMap(new TreeMap<>(members));
        outgoing = Collections.unmodifiableSortedSet(new TreeSet<>(outgoing));
        voters = requireConsistent(members, MemberRole.VOTER, voters);
        learners = requireConsistent(members, MemberRole.LEARNER, learners);
        witnesses = requireConsistent(members, MemberRole.WITNESS, witnesses);
        if (voters.isEmpty()) {
            throw new IllegalArgumentException("a group must have at least one voter");
        }
        if (!members.keySet().containsAll(outgoing)) {
            throw new IllegalArgumentException("outgoing " + outgoing + " are not all among " + members.keySet());
        }
        for (Map.Entry<Long, Member> member : members.entrySet()) {
            if (member.getValue().role() == MemberRole.LEAVING && !outgoing.contains(member.getKey())) {
                throw new IllegalArgumentException("replica " + member.getKey() + " is in neither configuration");
            }
        }
        if (members.lastKey() > highestReplicaId) {
            throw new IllegalArgumentException(
                    "replica " + members.lastKey() + " is above the highest assigned replica id, " + highestReplicaId);
        }
    }

    /**
     * Creates a membership without addresses or store incarnations.
     *
     * @throws IllegalArgumentException if a replica has two roles, or there is no voter
     */
    public Membership(
            SortedMap<Long, String> voters,
            SortedMap<Long, String> learners,
            SortedMap<Long, String> witnesses,
            SortedSet<Long> outgoing) {
        this(voters, learners, witnesses, outgoing, plainMembers(voters, learners, witnesses, outgoing));
    }

    /** Creates the membership of a group that uses no optional feature. */
    public Membership(
            SortedMap<Long, String> voters,
            SortedMap<Long, String> learners,
            SortedMap<Long, String> witnesses,
            SortedSet<Long> outgoing,
            SortedMap<Long, Member> members,
            long highestReplicaId) {
        this(voters, learners, witnesses, outgoing, members, highestReplicaId, GroupFeatures.NONE);
    }

    private Membership(
            SortedMap<Long, String> voters,
            SortedMap<Long, String> learners,
            SortedMap<Long, String> witnesses,
            SortedSet<Long> outgoing,
            SortedMap<Long, Member> members) {
        this(voters, learners, witnesses, outgoing, members, members.isEmpty() ? 0 : members.lastKey());
    }

    /** Creates a membership, deriving its voters, learners and witnesses from {@code members}. */
    public static Membership of(SortedMap<Long, Member> members, SortedSet<Long> outgoing, long highestReplicaId) {
        return new Membership(
                hostsWithRole(members, MemberRole.VOTER),
                hostsWithRole(members, MemberRole.LEARNER),
                hostsWithRole(members, MemberRole.WITNESS),
                outgoing,
                members,
                highestReplicaId);
    }

    /** Creates a membership that has only voters. */
    public static Membership ofVoters(SortedMap<Long, String> voters) {
        return new Membership(voters, new TreeMap<>(), new TreeMap<>(), new TreeSet<>());
    }

    /** Returns whether the group is in joint consensus. */
    public boolean isJoint() {
        return !outgoing.isEmpty();
    }

    /** Returns whether the replica has any role in the incoming (or only) configuration. */
    public boolean contains(long replicaId) {
        return voters.containsKey(replicaId) || learners.containsKey(replicaId) || witnesses.containsKey(replicaId);
    }

    /** Returns whether the replica is a voter in either configuration, and so can be the leader. */
    public boolean isVoter(long replicaId) {
        return voters.containsKey(replicaId) || (outgoing.contains(replicaId) && !isWitness(replicaId));
    }

    /** Returns whether the host has a replica in either configuration, in any role. */
    public boolean hasHost(String hostId) {
        return members.values().stream().anyMatch(member -> member.hostId().equals(hostId));
    }

    /** Returns a copy with other features. */
    public Membership withFeatures(GroupFeatures newFeatures) {
        return new Membership(voters, learners, witnesses, outgoing, members, highestReplicaId, newFeatures);
    }

    /** Returns whether the replica is a witness, including one that is joining or leaving. */
    public boolean isWitness(long replicaId) {
        Member member = members.get(replicaId);
        return member != null && member.witness();
    }

    /** Returns whether a membership change is in progress: some member has not reached its target role. */
    public boolean isChanging() {
        for (Member member : members.values()) {
            if (member.role() != member.target()) {
                return true;
            }
        }
        return isJoint();
    }

    /** Returns all members of the incoming (or only) configuration, replica id to host id. */
    public SortedMap<Long, String> all() {
        SortedMap<Long, String> all = new TreeMap<>(voters);
        all.putAll(learners);
        all.putAll(witnesses);
        return all;
    }

    /** Returns whether only hosts and roles are set, as in version 1 of the membership format. */
    public boolean isPlain() {
        return features.equals(GroupFeatures.NONE)
                && highestReplicaId == members.lastKey()
                && members.values().stream().allMatch(Member::isPlain);
    }

    private static SortedMap<Long, String> requireConsistent(
            SortedMap<Long, Member> members, MemberRole role, SortedMap<Long, String> given) {
        SortedMap<Long, String> hosts = hostsWithRole(members, role);
        if (!hosts.equals(given)) {
            throw new IllegalArgumentException(role.words() + " members are " + hosts + ", not " + given);
        }
        return Collections.unmodifiableSortedMap(hosts);
    }

    private static SortedMap<Long, String> hostsWithRole(SortedMap<Long, Member> members, MemberRole role) {
        SortedMap<Long, String> hosts = new TreeMap<>();
        members.forEach((id, member) -> {
            if (member.role() == role) {
                hosts.put(id, member.hostId());
            }
        });
        return hosts;
    }

    private static SortedMap<Long, Member> plainMembers(
            SortedMap<Long, String> voters,
            SortedMap<Long, String> learners,
            SortedMap<Long, String> witnesses,
            SortedSet<Long> outgoing) {
        SortedMap<Long, Member> members = new TreeMap<>();
        add(members, voters, MemberRole.VOTER);
        add(members, learners, MemberRole.LEARNER);
        add(members, witnesses, MemberRole.WITNESS);
        outgoing.forEach(id -> members.putIfAbsent(id, Member.of("", MemberRole.LEAVING)));
        return members;
    }

    private static void add(SortedMap<Long, Member> members, SortedMap<Long, String> hosts, MemberRole role) {
        hosts.forEach((id, host) -> {
            Member other = members.putIfAbsent(id, Member.of(host, role));
            if (other != null) {
                throw new IllegalArgumentException(
                        "replica " + id + " is both " + other.role().words() + " and " + role.words());
            }
        });
    }
}
