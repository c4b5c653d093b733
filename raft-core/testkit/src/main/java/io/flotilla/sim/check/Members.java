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

/**
 * A membership and the index of its entry. It computes majorities independently of the engine. Immutable.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
public final class Members {
    private final long index;
    private final Membership membership;
    private final long[] staying;
    private final long[] outgoing;

    /** @param index of its entry */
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

    /** The index of its entry. */
    long index() {
        return index;
    }

    public Membership membership() {
        return membership;
    }

    /** Whether there is only one voter. */
    boolean isAlone() {
        return staying.length == 1 && outgoing.length == 0;
    }

    /** Whether those are a majority; in joint consensus, of both configurations (thesis §4.3). */
    boolean agree(LongPredicate those) {
        return isMajority(staying, those) && (outgoing.length == 0 || isMajority(outgoing, those));
    }

    /** Whether those are a majority of the incoming (or only) configuration. */
    public boolean stayingAgree(LongPredicate those) {
        return isMajority(staying, those);
    }

    /** As {@link #agree}, both now and after the change in progress. */
    boolean agreeNowAndAfterChange(LongPredicate those) {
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

    /** Describes the members and their roles. */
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
