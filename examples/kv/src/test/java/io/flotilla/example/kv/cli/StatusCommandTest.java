package io.flotilla.example.kv.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.kv.api.Json;
import io.flotilla.example.kv.api.NodeReport;
import org.junit.jupiter.api.Test;

class StatusCommandTest {
    private static final String REPORT_OF_0_3 = """
            {"address":"127.0.0.1:7001","zone":"","configVersion":0,"thrift":"","notReady":"","draining":false,
             "warnings":[],"diskBytes":1,"reclaimableBytes":0,"counters":{}}""";

    @Test
    void nodeIsShownWithTheVersionThatItReports() {
        assertThat(StatusCommand.version(report(REPORT_OF_0_3.replaceFirst("[{]", "{\"version\":\"9.8.7\","))))
                .isEqualTo("9.8.7");
    }

    @Test
    void noVersionIsMadeUpForANodeThatReportsNone() {
        assertThat(Json.write(report(REPORT_OF_0_3))).contains("\"version\":null");
        assertThat(StatusCommand.version(report(REPORT_OF_0_3))).isEqualTo("<0.4");
        assertThat(StatusCommand.version(null)).isEqualTo("-");
    }

    private static NodeReport report(String json) {
        return Json.read(json.getBytes(UTF_8), NodeReport.class);
    }
}
