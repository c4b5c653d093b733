package io.flotilla.model;

import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Who belongs to a group. The four first components say it by kind, replicaId to hostId; {@code members} says all that is known of each. While
 * {@code outgoing} is not empty the group is in joint consensus (thesis §4.3): every decision needs a majority of {@code voters} and witnesses, and
 * a majority of {@code outgoing}. Immutable; iteration is by replicaId.
 *
 * @param voters full members that vote
 * @param learners members that receive the log and do not count
 * @param witnesses members that vote and hold no data
 * @param outgoing ids of the voters and witnesses of the configuration that a joint change leaves; empty otherwise
 * @param members every replica of either configuration
 * @param highestReplicaId the highest id that the group has ever given out: ids never come back
 */
public record Membership(
        SortedMap<Long, String> voters,
        SortedMap<Long, String> learners,
        SortedMap<Long, String> witnesses,
        SortedSet<Long> outgoing,
        SortedMap<Long, Member> members,
        long highestReplicaId) {
    /** @throws IllegalArgumentException if there is no voter, or the components contradict each other */
    public Membership {
        members = Collections.unmodifiableSortedMap(new TreeMap<>(members));
        outgoing = Collections.unmodifiableSortedSet(new TreeSet<>(outgoing));
        voters = agreed(members, MemberRole.VOTER, voters);
        learners = agreed(members, MemberRole.LEARNER, learners);
        witnesses = agreed(members, MemberRole.WITNESS, witnesses);
        if (voters.isEmpty()) {
            throw new IllegalArgumentException("a group has at least one voter");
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
            throw new IllegalArgumentException("replica " + members.lastKey()
                    + " is above the highest id that was given out, " + highestReplicaId);
        }
    }

    /** A membership of which only hosts are known. @throws IllegalArgumentException if a replica is of two kinds, or there is no voter */
    public Membership(
            SortedMap<Long, String> voters,
            SortedMap<Long, String> learners,
            SortedMap<Long, String> witnesses,
            SortedSet<Long> outgoing) {
        this(voters, learners, witnesses, outgoing, plain(voters, learners, witnesses, outgoing));
    }

    private Membership(
            SortedMap<Long, String> voters,
            SortedMap<Long, String> learners,
            SortedMap<Long, String> witnesses,
            SortedSet<Long> outgoing,
            SortedMap<Long, Member> members) {
        this(voters, learners, witnesses, outgoing, members, members.isEmpty() ? 0 : members.lastKey());
    }

    /** The membership that {@code members} make up; {@code outgoing} as in the record. */
    public static Membership of(SortedMap<Long, Member> members, SortedSet<Long> outgoing, long highestReplicaId) {
        return new Membership(
                hosts(members, MemberRole.VOTER),
                hosts(members, MemberRole.LEARNER),
                hosts(members, MemberRole.WITNESS),
                outgoing,
                members,
                highestReplicaId);
    }

    /** A membership of voters alone. */
    public static Membership ofVoters(SortedMap<Long, String> voters) {
        return new Membership(voters, new TreeMap<>(), new TreeMap<>(), new TreeSet<>());
    }

    /** True while two configurations must both agree. */
    public boolean isJoint() {
        return !outgoing.isEmpty();
    }

    /** True if the id is a member of any kind, in the configuration that stays. */
    public boolean contains(long replicaId) {
        return voters.containsKey(replicaId) || learners.containsKey(replicaId) || witnesses.containsKey(replicaId);
    }

    /** True if the id is a voter in either configuration: it may lead. */
    public boolean isVoter(long replicaId) {
        return voters.containsKey(replicaId) || (outgoing.contains(replicaId) && !witnesses.containsKey(replicaId));
    }

    /** Returns whether the host has a replica in either configuration, in any role. */
    public boolean hasHost(String hostId) {
        return members.values().stream().anyMatch(member -> member.hostId().equals(hostId));
    }

    /** True while some member is not yet what a change wants it to be. */
    public boolean isChanging() {
        return isJoint() || members.values().stream().anyMatch(member -> member.role() != member.target());
    }

    /** Every member of every kind, replicaId to hostId, in the configuration that stays. */
    public SortedMap<Long, String> all() {
        SortedMap<Long, String> all = new TreeMap<>(voters);
        all.putAll(learners);
        all.putAll(witnesses);
        return all;
    }

    /** True if nothing is known but hosts and kinds, as in memberships of the first release. */
    public boolean isPlain() {
        return highestReplicaId == members.lastKey()
                && members.values().stream().allMatch(Member::isPlain);
    }

    private static SortedMap<Long, String> agreed(
            SortedMap<Long, Member> members, MemberRole role, SortedMap<Long, String> given) {
        SortedMap<Long, String> hosts = hosts(members, role);
        if (!hosts.equals(given)) {
            throw new IllegalArgumentException(role.words() + " members are " + hosts + ", and not " + given);
        }
        return Collections.unmodifiableSortedMap(hosts);
    }

    private static SortedMap<Long, String> hosts(SortedMap<Long, Member> members, MemberRole role) {
        SortedMap<Long, String> hosts = new TreeMap<>();
        members.forEach((id, member) -> {
            if (member.role() == role) {
                hosts.put(id, member.hostId());
            }
        });
        return hosts;
    }

    private static SortedMap<Long, Member> plain(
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
