package io.flotilla.model.internal;

import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A requested membership change, independent of the membership to which it will be applied. */
public sealed interface MembershipEdit {
    /** A special value for the expected membership index that makes the change unconditional. */
    long ANY_INDEX = -1;

    /** Returns every host that should be a member once this edit is applied to {@code current}. */
    SortedMap<String, MemberSpec> targetOf(Membership current);

    /** Whether the change has to wait for this member to reach its target role. */
    boolean concerns(Member member);

    /**
     * Replaces the whole membership, provided that {@code expectedIndex} is the current membership index or
     * {@link #ANY_INDEX}.
     */
    record Replace(SortedMap<String, MemberSpec> target, long expectedIndex) implements MembershipEdit {
        @Override
        public SortedMap<String, MemberSpec> targetOf(Membership current) {
            return target;
        }

        @Override
        public boolean concerns(Member member) {
            return true;
        }
    }

    /** Sets one host's role, or removes the host if {@code spec} is null. Pending changes of other hosts are kept. */
    record OneHost(String hostId, @Nullable MemberSpec spec) implements MembershipEdit {
        @Override
        public SortedMap<String, MemberSpec> targetOf(Membership current) {
            SortedMap<String, MemberSpec> target = new TreeMap<>();
            for (Member member : current.members().values()) {
                if (member.target() != MemberRole.LEAVING && !concerns(member)) {
                    target.put(member.hostId(), new MemberSpec(member.target(), ""));
                }
            }
            if (spec != null) {
                target.put(hostId, spec);
            }
            return target;
        }

        @Override
        public boolean concerns(Member member) {
            return member.hostId().equals(hostId);
        }
    }
}
