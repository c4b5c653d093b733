package io.flotilla.shards.format;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ProblemKind;
import io.flotilla.shards.ShardStatus;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A group's report can come from a server of another release, or go to one. */
class ReportTest {
    private static final byte[] STATE = {};
    private static final ShardStatus.Hidden HIDDEN = new ShardStatus.Hidden(1, 2, 3, 4, 5);
    private static final Report TYPED =
            new Report(STATE, 1, "o", HIDDEN, false, List.of("w"), ProblemKind.EVENTS_WAIT, "b");

    @Test
    void kindsFollowTheWarnings() {
        assertThat(TYPED.encode()).startsWith(new Report(STATE, 1, "o", HIDDEN, false, List.of("w", "b")).encode());
        assertThat(Report.decode(TYPED.encode())).usingRecursiveComparison().isEqualTo(TYPED);
    }

    @Test
    void kindOfALaterReleaseIsUnknown() {
        byte[] later = new String(TYPED.encode(), ISO_8859_1)
                .replace("EVENTS_WAIT", "LATER_KINDS")
                .getBytes(ISO_8859_1);

        assertThat(Report.decode(later).obstacleKind()).isEqualTo(ProblemKind.UNKNOWN);
    }
}
