package io.flotilla.sim.check;

import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.LongPredicate;

/** Who belongs to a group from some entry of a log on, and what a majority of them is: counted here, not by the engine. Immutable. */
public final class Members {
    private final long index;
    private final Membership membership;
    private final long[] staying;
    private final long[] outgoing;

    /** @param index of the entry that made it */
    Members(long index, Membership membership) {
        this.index = index;
        this.membership = membership;
        TreeSet<Long> deciding = new TreeSet<>(membership.voters().keySet());
        deciding.addAll(membership.witnesses().keySet());
        staying = toArray(deciding);
        outgoing = toArray(membership.outgoing());
    }

    private static long[] toArray(Collection<Long> ids) {
        return ids.stream().mapToLong(Long::longValue).toArray();
    }

    /** Index of the entry that made it. */
    long index() {
        return index;
    }

    public Membership membership() {
        return membership;
    }

    /** True if there is one, which decides alone. */
    boolean isAlone() {
        return staying.length == 1 && outgoing.length == 0;
    }

    /** True if those are a majority; while two configurations must both agree, one of each (thesis §4.3). */
    boolean agree(LongPredicate those) {
        return isMajority(staying, those) && (outgoing.length == 0 || isMajority(outgoing, those));
    }

    /** True if those are a majority of the configuration that stays. */
    public boolean stayingAgree(LongPredicate those) {
        return isMajority(staying, those);
    }

    /** As {@link #agree}, also when the change under way is done. */
    boolean agreeNowAndThen(LongPredicate those) {
        TreeSet<Long> targets = new TreeSet<>();
        for (Map.Entry<Long, Member> member : membership.members().entrySet()) {
            if (member.getValue().target() == MemberRole.VOTER
                    || member.getValue().target() == MemberRole.WITNESS) {
                targets.add(member.getKey());
            }
        }
        return agree(those) && isMajority(toArray(targets), those);
    }

    private static boolean isMajority(long[] members, LongPredicate those) {
        int count = 0;
        for (long member : members) {
            if (those.test(member)) {
                count++;
            }
        }
        return 2 * count > members.length;
    }

    /** Who is what, in words. */
    public static String words(Membership membership) {
        List<String> words = new ArrayList<>();
        membership
                .members()
                .forEach((id, member) -> words.add(id + "@" + member.hostId() + " "
                        + member.role().words()
                        + (member.target() == member.role()
                                ? ""
                                : " to " + member.target().words())));
        return words + (membership.isJoint() ? " beside " + membership.outgoing() : "");
    }

    @Override
    public String toString() {
        return words(membership) + " since " + index;
    }
}
