package io.flotilla.raft;

import io.flotilla.model.KnownStores;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * What a change makes of a membership, entry by entry (thesis §4.3, with learners that catch up first, §4.2.1). Pure: who decides when a step may be
 * taken is {@link MembershipChange}.
 *
 * <pre>
 *   {@link #begin}                 {@link #join}                   {@link #finish}
 *   a b c, d learns  ────────▶  a b d beside a b c  ────────▶  a b d
 *   (c is to leave, d to vote)  (both majorities decide)       (c is told)
 * </pre>
 *
 * <p>Each entry says for every member what it is and what it will be, so that whoever leads next goes on.
 */
final class Reconfiguration {
    private Reconfiguration() {}

    /**
     * The entry that begins a change: new hosts learn, learners that nobody wants any more are gone, voters stay as they are. A target that comes before
     * the joint step replaces the one before. A member whose host has lost its store is replaced by a new one on that host.
     *
     * @param now not joint
     * @param target every host that shall be a member, by hostId
     */
    static Membership begin(Membership now, SortedMap<String, MemberSpec> target, KnownStores stores) {
        SortedMap<Long, Member> members = new TreeMap<>();
        SortedMap<String, MemberSpec> missing = new TreeMap<>(target);
        now.members().forEach((id, member) -> {
            boolean replaced =
                    stores.isLost(member) || isDemotedWithoutStore(member, target.get(member.hostId()), stores);
            MemberSpec spec = replaced ? null : missing.remove(member.hostId());
            if (spec != null) {
                members.put(id, withStore(at(member, spec, stores), stores).withTarget(spec.role()));
            } else if (member.role() != MemberRole.LEARNER) {
                members.put(id, member.withTarget(MemberRole.LEAVING));
            }
        });
        long highest = now.highestReplicaId();
        for (Map.Entry<String, MemberSpec> host : missing.entrySet()) {
            Member fresh = at(Member.of(host.getKey(), MemberRole.LEARNER), host.getValue(), stores);
            members.put(
                    ++highest,
                    withStore(fresh, stores).withTarget(host.getValue().role()));
        }
        return Membership.of(members, new TreeSet<>(), highest).withFeatures(now.features());
    }

    /** As a learner it would be invited with whatever store its host has by then, and could later vote under its old id. */
    private static boolean isDemotedWithoutStore(Member member, @Nullable MemberSpec spec, KnownStores stores) {
        return spec != null
                && spec.role() == MemberRole.LEARNER
                && member.role() != MemberRole.LEARNER
                && withStore(member, stores).storeIncarnation() == 0;
    }

    /** A change says where all members are: who joins knows nobody yet, and may have to call any of them. */
    private static Member at(Member member, MemberSpec spec, KnownStores hosts) {
        String known = spec.address().isEmpty() ? hosts.addresses().get(member.hostId()) : null;
        return known == null ? at(member, spec) : member.withAddress(known);
    }

    private static Member at(Member member, MemberSpec spec) {
        return spec.address().isEmpty() ? member : member.withAddress(spec.address());
    }

    /** A founder that has lost its store does not get the next one: it would come back with an empty log and its old votes. */
    private static Member withStore(Member member, KnownStores stores) {
        boolean isOpen =
                member.storeIncarnation() == 0 && (member.role() == MemberRole.LEARNER || !stores.isLost(member));
        Long met = isOpen ? stores.of(member.hostId()) : null;
        return met == null ? member : member.withStore(met);
    }

    /** The same members, with the stores of hosts that were met: of those that have none on record. */
    static Membership withStores(Membership now, KnownStores stores) {
        SortedMap<Long, Member> members = new TreeMap<>();
        now.members().forEach((id, member) -> members.put(id, withStore(member, stores)));
        return Membership.of(members, now.outgoing(), now.highestReplicaId()).withFeatures(now.features());
    }

    /** The joint entry: everybody is what it will be, and the voters until now decide as well. */
    static Membership join(Membership now) {
        SortedMap<Long, Member> members = new TreeMap<>();
        now.members().forEach((id, member) -> members.put(id, member.withRole(member.target())));
        TreeSet<Long> outgoing = new TreeSet<>(now.voters().keySet());
        outgoing.addAll(now.witnesses().keySet());
        return Membership.of(members, outgoing, now.highestReplicaId()).withFeatures(now.features());
    }

    /** The last entry: those who leave are gone. */
    static Membership finish(Membership joint) {
        SortedMap<Long, Member> members = new TreeMap<>();
        joint.members().forEach((id, member) -> {
            if (member.role() != MemberRole.LEAVING) {
                members.put(id, member);
            }
        });
        return Membership.of(members, new TreeSet<>(), joint.highestReplicaId()).withFeatures(joint.features());
    }

    /** What {@code now} will be when its change is over. */
    static Membership outcome(Membership now) {
        return now.isChanging() ? finish(now.isJoint() ? now : join(now)) : now;
    }

    /** True if {@code now} is, or will be without another word, what {@code target} asks for. */
    static boolean leadsTo(Membership now, SortedMap<String, MemberSpec> target, KnownStores stores) {
        SortedMap<String, MemberSpec> missing = new TreeMap<>(target);
        for (Member member : now.members().values()) {
            if (member.target() == MemberRole.LEAVING) {
                continue;
            }
            MemberSpec spec = missing.remove(member.hostId());
            if (spec == null
                    || spec.role() != member.target()
                    || !at(member, spec).equals(member)
                    || stores.isLost(member)) {
                return false;
            }
        }
        return missing.isEmpty();
    }
}
