package io.flotilla.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The names of hosts must not turn one kind of problem into many. */
class ProblemKindsTest {
    /** Seven hosts are silent, and each group of five has two of them, in either order. */
    @Test
    void silentHostsDoNotHideAQuarantine() {
        List<String> lines = new ArrayList<>();
        for (int one = 2; one <= 8; one++) {
            for (int other = 2; other <= 8; other++) {
                if (one != other) {
                    lines.add("[" + (lines.size() + 1) + ":1] replica 2 on host h" + one
                            + " has not responded for 5000 ms; replica 3 on host h" + other
                            + " has not responded for 5000 ms");
                }
            }
        }
        lines.add("[99:1] quarantined: java.lang.IllegalStateException: bug");

        assertThat(String.join("\n", ProblemLines.summarize(lines))).contains("quarantined");
    }
}
