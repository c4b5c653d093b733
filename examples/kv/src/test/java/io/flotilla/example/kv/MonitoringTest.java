package io.flotilla.example.kv;

import static io.flotilla.example.kv.Programs.require;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.flotilla.example.kv.api.Release;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The shipped dashboard and alerts against a real Prometheus, and the console in Chromium. Each is skipped without its
 * program.
 */
@Tag("long")
class MonitoringTest extends NodesTestBase {
    private static final Path FILES = Path.of(System.getProperty("project.basedir", "."), "src/dist/monitoring")
            .toAbsolutePath();

    private String run(String input, String... command) throws Exception {
        Path out = directory.resolve("out");
        Path err = directory.resolve("err");
        Process process = new ProcessBuilder(command)
                .redirectInput(Files.writeString(directory.resolve("in"), input).toFile())
                .redirectOutput(out.toFile())
                .redirectError(err.toFile())
                .start();
        try {
            assertThat(process.waitFor(TestNodes.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();
        } finally {
            process.destroyForcibly();
        }
        assertThat(process.exitValue())
                .as(Files.readString(out) + Files.readString(err))
                .isZero();
        return Files.readString(out);
    }

    @Test
    void prometheusScrapesANodeAndEveryQueryHasData() throws Exception {
        require("prometheus");
        nodes.start(nodes.members(1), 1);
        String metrics = nodes.request(1, "GET", "/metrics", "").body();
        run(metrics, "promtool", "check", "metrics");
        run("", "promtool", "check", "rules", FILES.resolve("alerts.yml").toString());
        assertThat(Pattern.compile("flotilla_[a-z_]+")
                        .matcher(Files.readString(FILES.resolve("alerts.yml")))
                        .results()
                        .map(MatchResult::group))
                .isNotEmpty()
                .allMatch(name -> metrics.contains("\n" + name + "{"));
        Path config = Files.writeString(
                directory.resolve("prometheus.yml"),
                "{global: {scrape_interval: 1s}, scrape_configs: [{job_name: flotilla-kv, static_configs: [{targets: ['"
                        + nodes.http(1) + "']}]}]}");
        Process prometheus = new ProcessBuilder(
                        "prometheus",
                        "--config.file=" + config,
                        "--storage.tsdb.path=" + directory.resolve("tsdb"),
                        "--web.listen-address=" + nodes.http(8))
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("prometheus.log").toFile())
                .start();
        try {
            for (JsonElement panel : JsonParser.parseString(Files.readString(FILES.resolve("dashboard.json")))
                    .getAsJsonObject()
                    .getAsJsonArray("panels")) {
                String query = panel.getAsJsonObject()
                        .getAsJsonArray("targets")
                        .get(0)
                        .getAsJsonObject()
                        .get("expr")
                        .getAsString()
                        .replace("$instance", ".+")
                        .replace("$__rate_interval", "1m");
                Awaitility.await(query)
                        .atMost(TestNodes.TIMEOUT)
                        .ignoreExceptions()
                        .untilAsserted(() -> {
                            nodes.fill(1, 5);
                            assertThat(nodes.send(8, "GET", "/api/v1/query?query=" + URLEncoder.encode(query, UTF_8)))
                                    .containsPattern(",\"[0-9]");
                        });
            }
        } finally {
            prometheus.destroyForcibly().waitFor();
        }
    }

    @Test
    void consoleShowsWhyAnActionDidNotFinish() throws Exception {
        require("node");
        String script = Files.readString(Path.of("src/main/resources/io/flotilla/example/kv/ui/dom.js")) + """
            const notice = {};
            globalThis.document = { getElementById: () => notice, createElement: () => ({ append() {} }) };
            Object.defineProperty(globalThis, 'sessionStorage', { value: { getItem: () => null } });
            globalThis.confirm = () => true;
            for (const answer of [
              async () => ({ ok: true, json: async () => ({ result: 'still leads 2 groups', msg: 'no other voter' }) }),
              async () => { throw new Error('timeout'); },
              async () => new Response('<html>', { status: 502 }),
            ]) {
              globalThis.fetch = answer;
              await action('Drain', 'Drain n2', '/raft/drain', {}).onclick();
              console.log(notice.textContent);
            }
            """;

        assertThat(run(script, "node", "--input-type=module").lines())
                .containsExactly(
                        "Drain n2: still leads 2 groups; no other voter",
                        "Drain n2: no answer (timeout); it may have been applied",
                        "Drain n2: no answer (HTTP status 502 from a proxy); it may have been applied");
    }

    @Test
    void keyBrowserIsNotLiveAfterAnErrorEventOrDuringAStalledScan() throws Exception {
        require("node");
        String stubs = """
            const elements = {}, timers = new Set();
            const byId = id => elements[id] ??= {};
            const document = {}, update = () => {}, setInterval = () => {};
            const setTimeout = task => (timers.add(task), task), clearTimeout = task => timers.delete(task);
            let call = async () => ({ items: [], next: null, cursor: 'c' }), request;
            """;
        String browser = Files.readString(Path.of("src/main/resources/io/flotilla/example/kv/ui/keys.js"))
                .replaceFirst("(?m)^import .*", "");
        String steps = """
            for (const chunks of [['event:', ' error\\n'], [], ['event: put\\ndata: "event: error"\\n']]) {
              const read = async () => ({ done: !chunks.length, value: chunks.shift() });
              request = async () => ({ body: { pipeThrough: () => ({ getReader: () => ({ read }) }) } });
              await listKeys();
              console.log(byId('live').textContent);
            }
            call = () => new Promise(() => {});
            listKeys();
            timers.forEach(task => task());
            console.log(byId('live').textContent);
            """;

        assertThat(run(stubs + browser + steps, "node", "--input-type=module").lines())
                .containsExactly(
                        "not live: reconnecting", "not live: reconnecting", "live", "not live: waiting for the node");
    }

    @Test
    void consoleShowsTheClusterAndStoredMarkupAsText() throws Exception {
        require("chromium");
        nodes.start(nodes.members(1) + " --groups=25", 1);
        nodes.succeeds(1, "put", "<b>key</b>", "<img src=x onerror=alert(1)>");
        assertThat(run(
                        "",
                        Programs.chromium(
                                directory,
                                "--virtual-time-budget=4000",
                                "--dump-dom",
                                "http://" + nodes.http(1) + "/ui/")))
                .contains(
                        ">healthy<",
                        "<td>" + Release.VERSION + "</td>",
                        "1–10 of 25",
                        "&lt;b&gt;key&lt;/b&gt;",
                        "&lt;img src=x",
                        "class=\"uplot",
                        ">Drain<")
                .doesNotContain("<img");
    }
}
