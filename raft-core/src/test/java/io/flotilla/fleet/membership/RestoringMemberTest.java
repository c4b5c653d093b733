package io.flotilla.fleet.membership;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ProblemKind;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberSpec;
import io.flotilla.statemachine.StateMachineKind;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A group moves from h1 and h2 to h3 and h4, where restoring its snapshot fails for a while. */
@Tag("slow")
class RestoringMemberTest {
    private static final Map<String, MemberSpec> TARGET =
            Map.of("h3", MemberSpec.voter(""), "h4", MemberSpec.voter(""));

    @ParameterizedTest
    @EnumSource(StateMachineKind.class)
    void oldReplicasStayUntilEveryNewVoterIsRestored(StateMachineKind kind) {
        Fleet fleet = new Fleet(kind).create(1, 2);
        fleet.write(1);
        fleet.compact(1, 2);
        fleet.disk("h3", 1).failRestores(true);
        fleet.disk("h4", 1).failRestores(true);

        fleet.assertFails(
                fleet.host(1).reconfigure(1, TARGET, TIMEOUT),
                FlotillaException.DeadlineExceeded.class,
                Outcome.UNKNOWN);
        assertThat(fleet.host(1).health()).matches(found -> found.has(ProblemKind.MEMBER_BEHIND, "h3"));

        fleet.disk("h3", 1).failRestores(false);
        fleet.await(fleet.host(1).transferLeadership(1, 2, TIMEOUT)); // the next leader must find out again
        fleet.until(() -> fleet.host(3).health().ready());
        assertThat(fleet.write(1).value()).isEqualTo(2);
        fleet.stage.runFor(3_000);
        assertThat(fleet.host(2).info(1).membership().voters().values()).containsExactly("h1", "h2");

        fleet.disk("h4", 1).failRestores(false);
        fleet.until(() -> fleet.host(1).groups().recorded().isEmpty());
        assertThat(fleet.count(4)).isEqualTo(2L);
    }
}
