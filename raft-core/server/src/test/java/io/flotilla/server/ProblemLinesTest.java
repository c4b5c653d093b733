package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.server.ServerHealth.LogKey;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** How a server turns problems into the lines of its health and its log. */
class ProblemLinesTest {
    private static final Map<Long, String> NAMES = Map.of(1L, "index", Long.MAX_VALUE, "metadata");

    private static LogKey keyOf(String text) {
        return LogKey.of(Problem.ofHost(ProblemKind.PEER_DISCONNECTED, "b", text));
    }

    @Test
    void changedCauseIsLoggedAgainButAChangedNumberIsNot() {
        assertThat(keyOf("timeout after 5 s"))
                .isEqualTo(keyOf("timeout after 10 s"))
                .isNotEqualTo(keyOf("bad certificate"));
    }

    @Test
    void systemGroupsAreNamed() {
        assertThat(ServerParts.withNames("[1:1] waits", 1L, NAMES)).isEqualTo("[index:1] waits");
        assertThat(ServerParts.withNames("1 move of group " + Long.MAX_VALUE + " waits", null, NAMES))
                .isEqualTo("1 move of group metadata waits");
    }

    @Test
    void textOfAUserStays() {
        String quoted = " threw: order 4711 at 10.0.0.1, limit " + Long.MAX_VALUE + ", group 1, [1:2]";

        assertThat(ServerParts.withNames("[1:1]" + quoted, 1L, NAMES)).isEqualTo("[index:1]" + quoted);
        assertThat(ServerParts.withNames("[7:1]" + quoted, 7L, NAMES)).isEqualTo("[7:1]" + quoted);
        assertThat(ServerParts.withNames("1 of group 12 at [1]", null, NAMES)).isEqualTo("1 of group 12 at [1]");
    }

    @Test
    void silentMembersShareOneLine() {
        assertThat(ServerHealth.linesOf(List.of(
                        new Problem(ProblemKind.MEMBER_SILENT, 1L, 2L, "b", "any"),
                        new Problem(ProblemKind.MEMBER_SILENT, 1L, 3L, "c", "any"),
                        new Problem(ProblemKind.MEMBER_SILENT, 2L, 3L, "c", "any"))))
                .extracting(Problem::text)
                .containsExactly("a replica does not respond in 2 of the groups that this server leads");
    }

    @Test
    void onlyTheAdviceForAServerThatGroupsRunWithoutMovesItsDirectories() {
        assertThat(DirectoryAdvice.KEEP.text)
                .contains("Keep its directories", "include it in flotilla recover")
                .doesNotContain("aside");
        assertThat(DirectoryAdvice.FOLLOW_REFUSAL.text)
                .contains("keep its directories")
                .doesNotContain("aside");
        assertThat(DirectoryAdvice.INSPECT.text)
                .contains(
                        "lists a plain group that flotilla groups lacks",
                        "include it in flotilla recover",
                        "aside",
                        "newer writes");
        assertThat(DirectoryAdvice.MOVE_ASIDE.text).contains("move its directories aside", "newer writes");
    }
}
