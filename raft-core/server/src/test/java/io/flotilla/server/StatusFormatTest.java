package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import org.junit.jupiter.api.Test;

/** A status can come from a server of another release. */
class StatusFormatTest {
    @Test
    void kindOfALaterReleaseIsUnknownAndKeepsItsFields() {
        String json = """
            {"ready":true,"release":"any","problems":["one","two"],"warnings":["two"],"pendingWork":[],
            "problemValues":[{"kind":"NEW_KIND","group":7,"host":"b","text":"one"},{"kind":"STUCK","text":"two"}]}""";
        ClusterStatus.Report report = Json.decode(json, ClusterStatus.Report.class);

        assertThat(report.problemValues())
                .containsExactly(
                        new Problem(ProblemKind.UNKNOWN, 7L, null, "b", "one"), Problem.of(ProblemKind.STUCK, "two"));
        assertThat(Json.decode(Json.encode(report), ClusterStatus.Report.class)).isEqualTo(report);
    }
}
