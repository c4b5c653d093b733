package io.flotilla.replica;

import io.flotilla.model.Member;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.internal.SharedValues;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Maps the replica ids of one group to hosts. It is consulted for every message, so it scans small arrays. Immutable.
 */
final class MemberHosts {
    /** The maximum number of non-members to remember. Non-members are replicas that joined while this one was down. */
    private static final int MAX_NON_MEMBERS = 16;

    private static final SharedValues<List<Membership>, MemberHosts> SHARED = new SharedValues<>(MemberHosts::create);

    private final long[] ids;
    private final String[] hosts;
    /** The store incarnation of each member; 0 if none is recorded. */
    private final long[] stores;

    private final int members;

    private MemberHosts(long[] ids, String[] hosts, long[] stores, int members) {
        this.ids = ids;
        this.hosts = hosts;
        this.stores = stores;
        this.members = members;
    }

    static MemberHosts of(Membership membership) {
        return SHARED.get(List.of(membership));
    }

    /** Includes the members of all {@code memberships}, so that removed ones can still be notified. */
    static MemberHosts of(List<MembershipEntry> memberships) {
        return SHARED.get(memberships.stream().map(MembershipEntry::membership).toList());
    }

    private static MemberHosts create(List<Membership> memberships) {
        SortedMap<Long, Member> all = new TreeMap<>();
        for (Membership membership : memberships) {
            for (Map.Entry<Long, Member> member : membership.members().entrySet()) {
                if (!member.getValue().hostId().isEmpty()) {
                    all.put(member.getKey(), member.getValue());
                }
            }
        }
        long[] ids = new long[all.size()];
        String[] hosts = new String[all.size()];
        long[] stores = new long[all.size()];
        int i = 0;
        for (Map.Entry<Long, Member> member : all.entrySet()) {
            ids[i] = member.getKey();
            hosts[i] = member.getValue().hostId().intern();
            stores[i] = member.getValue().storeIncarnation();
            i++;
        }
        return new MemberHosts(ids, hosts, stores, ids.length);
    }

    /** Returns a copy with one more non-member, which overrides a member with the same id. */
    MemberHosts withNonMember(long replicaId, String hostId) {
        int count = ids.length - members == MAX_NON_MEMBERS ? members : ids.length;
        long[] moreIds = Arrays.copyOf(ids, count + 1);
        String[] moreHosts = Arrays.copyOf(hosts, count + 1);
        moreIds[count] = replicaId;
        moreHosts[count] = hostId;
        return new MemberHosts(moreIds, moreHosts, stores, members);
    }

    /** Returns a copy in which a non-member is on another host; this object if nothing changes. */
    MemberHosts withNonMemberMoved(long replicaId, String hostId) {
        for (int i = members; i < ids.length; i++) {
            if (ids[i] == replicaId && !hosts[i].equals(hostId)) {
                String[] others = hosts.clone();
                others[i] = hostId;
                return new MemberHosts(ids, others, stores, members);
            }
        }
        return this;
    }

    /** Returns a copy that carries over the non-members from {@code before}, unless they have since joined. */
    MemberHosts withNonMembersOf(MemberHosts before) {
        MemberHosts all = this;
        for (int i = before.members; i < before.ids.length; i++) {
            if (all.hostOf(before.ids[i]).isEmpty()) {
                all = all.withNonMember(before.ids[i], before.hosts[i]);
            }
        }
        return all;
    }

    /** Returns a copy in which no non-member overrides a member; this object if there are no non-members. */
    MemberHosts withoutOverrides() {
        return ids.length == members
                ? this
                : new MemberHosts(Arrays.copyOf(ids, members), Arrays.copyOf(hosts, members), stores, members)
                        .withNonMembersOf(this);
    }

    /** Whether the id is bound to a host by a message, and not by a membership. */
    boolean isNonMember(long replicaId) {
        return positionOf(replicaId) >= members;
    }

    /** The last position of an id, so that non-members take precedence; -1 for none. */
    private int positionOf(long replicaId) {
        int i = ids.length - 1;
        while (i >= 0 && ids[i] != replicaId) {
            i--;
        }
        return i;
    }

    /** The host of a replica; empty if it is unknown. */
    String hostOf(long replicaId) {
        int i = positionOf(replicaId);
        return i < 0 ? "" : hosts[i];
    }

    /** Whether {@code store} is the store incarnation of that replica; see {@link Replica#acceptSender}. */
    boolean isStore(long replicaId, long store, boolean isFirst) {
        int i = positionOf(replicaId);
        return i < 0 || i >= members || (stores[i] == 0 ? isFirst : stores[i] == store);
    }

    /** The newest member on a host; 0 for none. */
    long memberOn(String hostId) {
        for (int i = members - 1; i >= 0; i--) {
            if (hosts[i].equals(hostId)) {
                return ids[i];
            }
        }
        return 0;
    }
}
