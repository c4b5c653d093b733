package io.flotilla.raft;

import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.KnownStores;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Computes the successive memberships of a change by joint consensus (thesis §4.3). New members first catch up as
 * learners (§4.2.1). {@link MembershipChange} decides when each entry is appended.
 *
 * <pre>
 *   {@link #begin}                 {@link #enterJoint}                   {@link #finish}
 *   a b c, d learns  ────────▶  a b d beside a b c  ────────▶  a b d
 *   (c is to leave, d to vote)  (both majorities decide)       (c is notified)
 * </pre>
 *
 * <p>Each entry records every member's current and target role, so that the next leader can continue.
 */
final class Reconfiguration {
    private Reconfiguration() {}

    /**
     * The first entry of a change: new hosts become learners, unwanted learners are removed, and voters stay. Before
     * joint consensus, a new target replaces the previous one. A member whose host has lost its store is replaced by a
     * new member on that host.
     *
     * @param now a membership that is not joint
     * @param target the desired members, by hostId
     */
    static Membership begin(Membership now, SortedMap<String, MemberSpec> target, KnownStores stores) {
        SortedMap<Long, Member> members = new TreeMap<>();
        SortedMap<String, MemberSpec> missing = new TreeMap<>(target);
        now.members().forEach((id, member) -> {
            boolean replaced =
                    stores.isLost(member) || isDemotedWithoutStore(member, target.get(member.hostId()), stores);
            MemberSpec spec = replaced ? null : missing.remove(member.hostId());
            if (spec != null) {
                members.put(
                        id, withStore(withAddress(member, spec, stores), stores).withTarget(spec.role()));
            } else if (member.role() != MemberRole.LEARNER) {
                members.put(id, member.withTarget(MemberRole.LEAVING));
            }
        });
        long highest = now.highestReplicaId();
        for (Map.Entry<String, MemberSpec> host : missing.entrySet()) {
            Member fresh = withAddress(Member.of(host.getKey(), MemberRole.LEARNER), host.getValue(), stores);
            members.put(
                    ++highest,
                    withStore(fresh, stores).withTarget(host.getValue().role()));
        }
        return Membership.of(members, new TreeSet<>(), highest).withFeatures(now.features());
    }

    /**
     * Whether the change demotes a member whose store incarnation is unknown. As a learner, the member could rejoin
     * with a new, empty store, and later vote under its old id.
     */
    private static boolean isDemotedWithoutStore(Member member, @Nullable MemberSpec spec, KnownStores stores) {
        return spec != null
                && spec.role() == MemberRole.LEARNER
                && member.role() != MemberRole.LEARNER
                && withStore(member, stores).storeIncarnation() == 0;
    }

    /**
     * Records the member's address, because a joining replica knows no addresses and may have to contact any member.
     */
    private static Member withAddress(Member member, MemberSpec spec, KnownStores hosts) {
        String known = spec.address().isEmpty() ? hosts.addresses().get(member.hostId()) : null;
        return known == null ? withAddress(member, spec) : member.withAddress(known);
    }

    private static Member withAddress(Member member, MemberSpec spec) {
        return spec.address().isEmpty() ? member : member.withAddress(spec.address());
    }

    /**
     * Records the host's store incarnation if the member has none. An initial member that lost its store is excluded,
     * because it would return with an empty log under its old id.
     */
    private static Member withStore(Member member, KnownStores stores) {
        boolean isOpen =
                member.storeIncarnation() == 0 && (member.role() == MemberRole.LEARNER || !stores.isLost(member));
        Long incarnation = isOpen ? stores.of(member.hostId()) : null;
        return incarnation == null ? member : member.withStore(incarnation);
    }

    /** Returns the same members, with the known store incarnations filled in where none is recorded. */
    static Membership withStores(Membership now, KnownStores stores) {
        SortedMap<Long, Member> members = new TreeMap<>();
        now.members().forEach((id, member) -> members.put(id, withStore(member, stores)));
        return Membership.of(members, now.outgoing(), now.highestReplicaId()).withFeatures(now.features());
    }

    /** The joint entry: every member gets its target role, and the previous voters form the outgoing configuration. */
    static Membership enterJoint(Membership now) {
        SortedMap<Long, Member> members = new TreeMap<>();
        now.members().forEach((id, member) -> members.put(id, member.withRole(member.target())));
        TreeSet<Long> outgoing = new TreeSet<>(now.voters().keySet());
        outgoing.addAll(now.witnesses().keySet());
        return Membership.of(members, outgoing, now.highestReplicaId()).withFeatures(now.features());
    }

    /** The last entry, which removes the leaving members. */
    static Membership finish(Membership joint) {
        SortedMap<Long, Member> members = new TreeMap<>();
        joint.members().forEach((id, member) -> {
            if (member.role() != MemberRole.LEAVING) {
                members.put(id, member);
            }
        });
        return Membership.of(members, new TreeSet<>(), joint.highestReplicaId()).withFeatures(joint.features());
    }

    /** The membership that results when the change in progress in {@code now} completes. */
    static Membership outcome(Membership now) {
        return now.isChanging() ? finish(now.isJoint() ? now : enterJoint(now)) : now;
    }

    /** Whether {@code now} matches {@code target}, or will once its pending change completes. */
    static boolean leadsTo(Membership now, SortedMap<String, MemberSpec> target, KnownStores stores) {
        SortedMap<String, MemberSpec> missing = new TreeMap<>(target);
        for (Member member : now.members().values()) {
            if (member.target() == MemberRole.LEAVING) {
                continue;
            }
            MemberSpec spec = missing.remove(member.hostId());
            if (spec == null
                    || spec.role() != member.target()
                    || !withAddress(member, spec).equals(member)
                    || stores.isLost(member)) {
                return false;
            }
        }
        return missing.isEmpty();
    }
}
