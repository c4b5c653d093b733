package io.flotilla.example.kv.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** The advice given for an unfinished membership change. */
class PendingChangesTest {
    @Test
    void jointConsensusNamesTheHostsItNeeds() {
        TreeMap<Long, Member> members = new TreeMap<>();
        members.put(1L, Member.of("n1", MemberRole.VOTER));
        members.put(2L, Member.of("n2", MemberRole.LEAVING));
        members.put(3L, Member.of("n3", MemberRole.VOTER));
        Membership joint = Membership.of(members, new TreeSet<>(members.keySet()), 3);

        assertThat(PendingChanges.describe(List.of(joint), host -> !host.equals("n3")))
                .contains("cannot be cancelled", "both [n1, n2, n3] and [n1, n3]", "unreachable hosts: [n3]")
                .doesNotContain("/raft/cancel");
    }
}
