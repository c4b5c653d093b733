package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.flotilla.NodeHost;
import io.flotilla.example.infrastructure.Ports;
import io.flotilla.example.kv.api.Json;
import io.flotilla.example.kv.api.NodeReport;
import io.flotilla.example.kv.store.Change;
import io.flotilla.example.kv.store.Changes;
import io.flotilla.example.kv.store.KeyFilter;
import io.flotilla.example.kv.watch.ChangeQuery;
import io.flotilla.placement.Placement;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Pins the names and bytes that release 0.4 uses for calls between key-value nodes, by sending its requests to a
 * running node. A rolling upgrade depends on them, so never change an expected value. A JSON object may gain fields.
 */
@Tag("slow")
class NodeCallFormatsTest {
    private static final HexFormat HEX = HexFormat.of();
    private static final String KEY_B = "0001" + "62";
    private static final String VALUE_2 = "00000001" + "32";

    private final ReleasedNodes nodes;
    private final NodeHost host;

    NodeCallFormatsTest(@TempDir Path directory) throws Exception {
        String members = "--members=n1=127.0.0.1:" + Ports.nonEphemeral(1).get(0);
        nodes = new ReleasedNodes(
                List.of(List.of("--host.id=n1", members, "--data.dir=" + directory, "--http.port=0", "--groups=1")));
        host = hostOf(nodes.node(0));
    }

    @AfterEach
    void closeNode() {
        nodes.close();
    }

    @Test
    void reachability() {
        assertThat(call("kv.ping", "")).isEmpty();
        assertThat(call("kv.leads", "")).isEqualTo("01");
        assertThat(call("kv.leads.relay", "6e31")).isEqualTo("01");
    }

    @Test
    void configuration() {
        assertThat(call("kv.bootstrap", "")).isEmpty();
        assertThat(host.reads().hasActiveVoter(Placement.METADATA_GROUP)).isTrue();
        assertThat(call("kv.refresh", "")).isEmpty();
    }

    @Test
    void drain() {
        assertThat(json(call("kv.drain", "00"))).hasToString("[0]");
        assertThat(liveReport().get("draining")).hasToString("true");
        assertThat(json(call("kv.drain", "01"))).hasToString("[]");
        assertThat(liveReport().get("draining")).hasToString("false");
    }

    @Test
    void report() {
        String released = """
                {"version":"0.4.0","address":"a:1","zone":"z","configVersion":2,"thrift":"a:3","notReady":"why",
                "draining":true,"warnings":[{"severity":"warning","message":"m","remedy":"r"}],"diskBytes":5,
                "reclaimableBytes":4,"counters":{"writes":6.0}}
                """;
        JsonObject expected = JsonParser.parseString(released).getAsJsonObject();
        byte[] rewritten = Json.bytes(Json.read(released.getBytes(UTF_8), NodeReport.class));

        assertThat(json(HEX.formatHex(rewritten)).getAsJsonObject().asMap()).containsAllEntriesOf(expected.asMap());
        assertThat(liveReport().keySet()).containsAll(expected.keySet());
        assertThat(liveReport().getAsJsonObject("counters").keySet()).contains("writes", "reads");
    }

    @Test
    void backup() throws Exception {
        put("a", "1");
        long revision = put("b", "2&ttl=1d");

        JsonObject view = json(call("kv.backup.open", i64(0))).getAsJsonObject();
        assertThat(view.get("host").getAsString()).isEqualTo("n1");
        assertThat(view.get("index").getAsLong()).isGreaterThanOrEqualTo(revision);
        String aboutOneDayMs = "00000000052.{5}";
        String trailer = "0000" + i64(0) + "00000014" + i64(-1) + "00000000" + aboutOneDayMs;
        assertThat(call("kv.backup.read", i64(view.get("id").getAsLong()) + "61"))
                .matches("02" + KEY_B + i64(revision) + VALUE_2 + trailer);
    }

    @Test
    void cutIsVerifiedOnlyWhileNoKeyHasBeenWritten() throws Exception {
        long backup = 1 << 20;
        long revision = put("a", "1");
        assertThat(json(call("kv.cut.survey", ""))).hasToString("{\"byGroup\":{\"0\":\"n1\"}}");
        assertThat(call("kv.cut.pause", i64(backup))).isEmpty();
        assertThat(json(call("kv.cut.open", hex("{\"backup\":" + backup + ",\"groups\":[0]}"))))
                .hasToString("[{\"host\":\"n1\",\"id\":" + backup + ",\"index\":" + revision + "}]");
        assertThat(call("kv.cut.verify", i64(backup))).isEmpty();
        assertThat(call("kv.backup.keep", i64(backup))).isEmpty();

        put("b", "2"); // waits until the pause ends by itself

        assertThatThrownBy(() -> call("kv.cut.verify", i64(backup))).hasMessageContaining("group 0 was written");
        assertThat(call("kv.cut.end", hex("{\"backup\":" + backup + ",\"isValid\":false}")))
                .isEmpty();
        assertThatThrownBy(() -> call("kv.backup.read", i64(backup))).hasMessageContaining("has expired");
    }

    private static String hex(String text) {
        return HEX.formatHex(text.getBytes(UTF_8));
    }

    @Test
    void changes() throws Exception {
        long after = put("a", "1");
        long revision = put("b", "2");
        long upTo = put("bb", "3");
        String request = "00000000" + i64(after) + i64(upTo) + "03e8" + "01" + "62";

        assertThat(call("kv.changes", request)).isEqualTo(i64(upTo) + KEY_B + i64(revision) + VALUE_2);
        assertThat(HEX.formatHex(new ChangeQuery(0, after, upTo, 1000, new KeyFilter(new byte[] {'b'}, true)).encode()))
                .isEqualTo(request);
        Changes deletion = new Changes(List.of(new Change(new byte[] {'b'}, null, 8)), 9);
        assertThat(HEX.formatHex(deletion.encode())).isEqualTo(i64(9) + KEY_B + i64(8) + "ffffffff");
    }

    /** Returns the key's new revision. */
    private long put(String key, String value) throws Exception {
        nodes.result(0, "POST", "/raft/key?key=" + key + "&val=" + value);
        return nodes.send(0, "GET", "/raft/key?sync=true&key=" + key)
                .headers()
                .firstValueAsLong("flotilla-revision")
                .orElseThrow();
    }

    private JsonObject liveReport() {
        return json(call("kv.report", "")).getAsJsonObject();
    }

    /** The request and the answer are hexadecimal. */
    private String call(String service, String request) {
        return HEX.formatHex(host.calls()
                .call("n1", service, HEX.parseHex(request), Duration.ofSeconds(60))
                .join());
    }

    private static JsonElement json(String hex) {
        return JsonParser.parseString(new String(HEX.parseHex(hex), UTF_8));
    }

    /** Big endian. */
    private static String i64(long value) {
        return HEX.toHexDigits(value);
    }

    /** A node does not expose its host, so this finds it among the resources that the node will close. */
    private static NodeHost hostOf(KvNode node) throws ReflectiveOperationException {
        Field opened = KvNode.class.getDeclaredField("opened");
        opened.setAccessible(true);
        return ((Collection<?>) opened.get(node))
                .stream()
                        .filter(NodeHost.class::isInstance)
                        .map(NodeHost.class::cast)
                        .findFirst()
                        .orElseThrow();
    }
}
