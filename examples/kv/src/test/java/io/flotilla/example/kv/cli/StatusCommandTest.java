package io.flotilla.example.kv.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.kv.api.ClusterStatus;
import io.flotilla.example.kv.api.Json;
import io.flotilla.example.kv.api.NodeReport;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StatusCommandTest {
    private static final String REPORT_OF_0_3 = """
            {"address":"127.0.0.1:7001","zone":"","configVersion":0,"thrift":"","notReady":"","draining":false,
             "warnings":[],"diskBytes":1,"reclaimableBytes":0,"counters":{}}""";

    private static final String CURRENT_REPORT = REPORT_OF_0_3.replaceFirst("[{]", "{\"version\":\"9.8.7\",");

    @Test
    void unreportedVersionStaysUnknown() {
        assertThat(versions(CURRENT_REPORT, REPORT_OF_0_3, "null")).containsExactly("9.8.7", "<0.4", "-");
        assertThat(Json.write(report(REPORT_OF_0_3))).contains("\"version\":null");
    }

    @Test
    void otherVersionsAreUnknownIfAnOldNodeServesTheStatus() {
        assertThat(versions(REPORT_OF_0_3, REPORT_OF_0_3, "null")).containsExactly("<0.4", "unknown", "-");
    }

    /** The first node serves the status. */
    private static List<String> versions(String... reports) {
        List<ClusterStatus.Node> nodes = IntStream.range(0, reports.length)
                .mapToObj(i -> new ClusterStatus.Node("n" + i, "", "", "up", 0, 0, report(reports[i])))
                .toList();
        ClusterStatus status = new ClusterStatus("kv", "n0", 1, 0, 0, 0, 0, nodes, List.of());
        return nodes.stream().map(node -> StatusCommand.versionOf(status, node)).toList();
    }

    private static NodeReport report(String json) {
        return Json.read(json.getBytes(UTF_8), NodeReport.class);
    }
}
