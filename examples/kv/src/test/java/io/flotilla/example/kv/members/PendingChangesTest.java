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

    @Test
    void onlyAChangeThatCanProceedAsksToWait() {
        TreeMap<Long, Member> members = new TreeMap<>();
        for (long id = 1; id <= 3; id++) {
            members.put(id, Member.of("n" + id, MemberRole.VOTER));
        }
        members.put(4L, Member.of("n4", MemberRole.LEARNER).withTarget(MemberRole.VOTER));
        List<Membership> adding = List.of(Membership.of(members, new TreeSet<>(), 4));

        assertThat(PendingChanges.describe(adding, host -> !host.equals("n3"))).contains("wait for it to finish");
        assertThat(PendingChanges.describe(adding, host -> !host.equals("n4")))
                .contains("cannot proceed until n4 is connected", "/raft/cancel")
                .doesNotContain("wait for it");
    }
}
