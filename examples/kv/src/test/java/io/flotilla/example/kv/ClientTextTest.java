package io.flotilla.example.kv;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How text from clients appears in the audit log, in output and in errors. */
@Tag("slow")
class ClientTextTest extends NodesTestBase {
    private static final String CSI = Character.toString(0x9b);

    @Test
    void auditLinesNameConfigurationChangesAndEscapeControlCharacters() {
        nodes.start(nodes.members(1) + " --groups=1 --replicas=1", 1);
        try (LogLines audit = new LogLines("audit")) {
            nodes.configure(1, "\"balancing\":{\"replaceAfter\":\"10m\"},\"pins\":{\"0\":[\"n1\"]}");
            nodes.send(1, "POST", "/raft/drain?host=%C2%9B2J");
            assertThat(audit.text())
                    .contains("{\"changes\":{\"balancing.replaceAfter\":{\"from\":\"off\",\"to\":\"600s\"},"
                            + "\"pins.0\":{\"from\":null,\"to\":[\"n1\"]}},\"version\":")
                    .contains("\\u009b2J")
                    .doesNotContain(CSI);
        }
        nodes.succeeds(1, "put", "a", "x" + CSI + "y");
        assertThat(List.of(
                        nodes.succeeds(1, "get", "a", "--output=json"),
                        nodes.succeeds(1, "scan", "--output=json"),
                        nodes.send(1, "GET", "/raft/key?key=a")))
                .allSatisfy(json -> assertThat(json).contains("\"x\\u009by\""));
    }

    @Test
    void getWritesTheExactValueUnlessItsOutputIsATerminal() {
        nodes.start(nodes.members(1) + " --groups=1", 1);
        String value = "a\tb\r\n" + CSI + "\n\n";
        nodes.succeeds(1, "put", "a", value);

        assertThat(nodes.succeeds(1, "get", "a")).isEqualTo(value);
    }

    @Test
    void errorsStaySmallForHugeRequests() {
        nodes.start(nodes.members(1) + " --groups=1 --replicas=1", 1);
        String huge = "n".repeat(1_000_000);
        String[] form = {"Content-Type", "application/x-www-form-urlencoded"};
        String version = "{\"version\":"
                + nodes.result(1, "/raft/config").getAsJsonObject().get("version");
        assertThat(nodes.send(1, "POST", "/raft/key", huge + "=1", form))
                .contains("[999900 characters omitted]", "valid parameters")
                .hasSizeLessThan(500);
        assertThat(List.of(
                        nodes.send(1, "POST", "/raft/key", huge + "&" + huge, form),
                        nodes.send(1, "POST", "/raft/key", "key=a&val=b&ifRevision=" + huge, form),
                        nodes.send(1, "POST", "/raft/join", "host=n2&addr=" + huge, form),
                        nodes.send(1, "POST", "/raft/drain", "host=" + huge, form),
                        nodes.send(1, "POST", "/raft/batch", "{\"" + huge + "\":1,\"" + huge + "\":1}"),
                        nodes.send(1, "PUT", "/raft/config", version + ",\"nodes\":{\"" + huge + "\":{}}}")))
                .allSatisfy(answer -> assertThat(answer).startsWith("4").hasSizeLessThan(5000));
    }
}
