package io.flotilla.example.kv.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.flotilla.cli.Table;
import io.flotilla.example.kv.api.Json;
import io.flotilla.example.kv.api.RequestLimits;
import io.flotilla.example.kv.http.HttpLimits;
import io.flotilla.example.kv.store.KvCommand;
import java.io.IOException;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that read and write keys. */
final class KeyCommands {
    private KeyCommands() {}

    @Command(
            name = "get",
            description = "Print the value of a key: its exact bytes, unless the output is a terminal.",
            footerHeading = "%nExample:%n",
            footer = "  flotilla-kv get greeting")
    static final class Get extends ClusterAction {
        /** The time for the read that ends a wait: twice a node's default timeout. */
        private static final Duration ANSWER_TIME = Duration.ofSeconds(10);

        @Parameters(paramLabel = "KEY")
        String key = "";

        @Option(names = "--stale", description = "Allow a stale value, which needs no quorum.")
        boolean stale;

        @Option(names = "--raw", description = "Print the exact bytes on a terminal too, without a newline or escapes.")
        boolean raw;

        @Option(
                names = "--after-revision",
                paramLabel = "N",
                description = "Wait until the revision differs from this; 0 means absent.")
        @Nullable
        Long afterRevision;

        @Option(
                names = "--wait",
                paramLabel = "DURATION",
                description = "With --after-revision: print the unchanged value after this time (default: 30s).")
        @Nullable
        String wait;

        private HttpResponse<byte[]> read() throws IOException {
            String target = Endpoints.target(
                    "/raft/key", "key", key, "sync", !stale, "raw", true, "afterRevision", afterRevision);
            if (wait == null && afterRevision == null) {
                return cluster.get(() -> target);
            }
            Duration limit = duration("--wait", wait == null ? "30s" : wait);
            cluster.timeout = limit.plus(ANSWER_TIME);
            cluster.limitTotalTime(cluster.timeout);
            long startNs = System.nanoTime();
            // After a failover, the next node waits only for the rest of the time.
            return cluster.get(() -> target + "&wait="
                    + Math.max(0, limit.toMillis() - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNs))
                    + "ms");
        }

        @Override
        int run() throws IOException {
            HttpResponse<byte[]> response;
            try {
                response = read();
            } catch (CommandFailure e) {
                throw "key not found".equals(e.getMessage())
                        ? new CommandFailure(CommandFailure.NO_MATCH, "key not found: " + key)
                        : e;
            }
            if (!response.headers().firstValue("content-type").orElse("").startsWith("application/octet-stream")) {
                throw Endpoints.notANode(response);
            }
            String text = Json.text(response.body());
            Map<String, @Nullable Object> json = new LinkedHashMap<>();
            json.put("key", key);
            json.put("value", text);
            if (text == null) {
                json.put("valueBase64", Base64.getEncoder().encodeToString(response.body()));
            }
            json.put("revision", revision(response));
            response.headers().firstValueAsLong("flotilla-ttl-ms").ifPresent(ttlMs -> json.put("ttlMs", ttlMs));
            if (raw || (format != Format.JSON && !Cli.isTerminal(out()))) {
                out().writeBytes(response.body());
            } else {
                print(
                        json,
                        new String(response.body(), UTF_8)
                                .lines()
                                .map(Table::printable)
                                .collect(Collectors.joining("\n")));
            }
            return 0;
        }
    }

    /** Base class of put and del. */
    abstract static class Write extends ClusterAction {
        @Parameters(index = "0", paramLabel = "KEY")
        String key = "";

        @Option(
                names = "--if-revision",
                paramLabel = "N",
                description = "Only if the key has this revision; 0 means absent.")
        @Nullable
        Long ifRevision;

        int send(String method, @Nullable String ttl, byte[] form) throws IOException {
            long revision = revision(cluster.send(
                    method, Endpoints.target("/raft/key", "key", key, "ifRevision", ifRevision, "ttl", ttl), form));
            print(Map.of("revision", revision), revision == 0 ? "OK" : "OK, revision " + revision);
            return 0;
        }
    }

    @Command(
            name = "put",
            description = "Store a value.",
            footerHeading = "%nExample:%n",
            footer = {"  flotilla-kv put greeting hello", "  flotilla-kv put logo --if-revision=0 < logo.png"})
    static final class Put extends Write {
        @Parameters(index = "1", arity = "0..1", paramLabel = "VALUE", description = "Default: standard input.")
        @Nullable
        String value;

        @Option(names = "--ttl", paramLabel = "DURATION", description = "Delete the key after this time, such as 30s.")
        @Nullable
        String ttl;

        @Override
        int run() throws IOException {
            byte[] bytes = value != null ? value.getBytes(UTF_8) : System.in.readNBytes(KvCommand.MAX_VALUE_BYTES + 1);
            if (bytes.length > KvCommand.MAX_VALUE_BYTES) {
                throw new CommandFailure(
                        CommandFailure.USAGE,
                        "the value is too long; at most " + KvCommand.MAX_VALUE_BYTES + " bytes are allowed");
            }
            return send(
                    "POST",
                    ttl,
                    ("val=" + URLEncoder.encode(new String(bytes, ISO_8859_1), ISO_8859_1)).getBytes(ISO_8859_1));
        }
    }

    @Command(
            name = "del",
            description = "Delete a key.",
            footerHeading = "%nExample:%n",
            footer = "  flotilla-kv del greeting")
    static final class Del extends Write {
        @Override
        int run() throws IOException {
            return send("DELETE", null, new byte[0]);
        }
    }

    @Command(
            name = "scan",
            description = "List keys in byte order, one page at a time.",
            footerHeading = "%nExample:%n",
            footer = "  flotilla-kv scan --prefix=user/ --all --output=json")
    static final class Scan extends ClusterAction {
        @Option(names = "--prefix", preprocessor = LiteralValue.class, paramLabel = "TEXT")
        String prefix = "";

        @Option(
                names = "--after",
                preprocessor = LiteralValue.class,
                paramLabel = "KEY",
                description = "Start after this key.")
        String after = "";

        @Option(names = "--limit", paramLabel = "N", description = "Keys per page, up to 1000 (default: 100).")
        int limit = RequestLimits.DEFAULT_PAGE;

        @Option(names = "--all", description = "Print all pages; with JSON, one per line.")
        boolean all;

        @Override
        int run() throws IOException {
            JsonElement next = new JsonPrimitive(after);
            do {
                JsonObject page = cluster.result(
                                "GET",
                                Endpoints.target(
                                        "/raft/keys",
                                        "prefix",
                                        prefix,
                                        "after",
                                        next.getAsString(),
                                        "limit",
                                        limit,
                                        "sync",
                                        true))
                        .getAsJsonObject();
                Table table = new Table("KEY", "REVISION", "VALUE");
                for (JsonElement each : page.getAsJsonArray("items")) {
                    JsonObject item = each.getAsJsonObject();
                    table.row(
                            item.get("key").getAsString(),
                            item.get("revision"),
                            item.has("valueBase64")
                                    ? "base64:" + item.get("valueBase64").getAsString()
                                    : item.get("value").getAsString());
                }
                next = page.get("next");
                print(page, table + (all || next.isJsonNull() ? "" : "\nMore keys follow; use --after or --all."));
            } while (all && !next.isJsonNull() && !out().checkError());
            return 0;
        }
    }

    @Command(
            name = "txn",
            description = "Run a transaction on keys of one group. Exits with 3 if the else branch ran.",
            footerHeading = "%nExample:%n",
            footer = {
                "  flotilla-kv txn '{\"if\":[{\"key\":\"a\",\"revision\":0}],",
                "    \"then\":[{\"put\":\"a\",\"val\":\"1\"}],\"else\":[{\"get\":\"a\"}]}'"
            })
    static final class Txn extends ClusterAction {
        @Parameters(arity = "0..1", paramLabel = "JSON", description = "Default: standard input.")
        @Nullable
        String json;

        @Override
        int run() throws IOException {
            byte[] body =
                    json != null ? json.getBytes(UTF_8) : System.in.readNBytes(HttpLimits.DEFAULT.bodyBytes() + 1);
            JsonObject result =
                    Endpoints.envelope(cluster.send("POST", "/raft/txn", body)).getAsJsonObject("result");
            boolean succeeded = result.get("succeeded").getAsBoolean();
            StringBuilder text = new StringBuilder(succeeded ? "OK" : "A comparison did not hold.");
            result.getAsJsonArray("results").forEach(each -> text.append('\n').append(Json.write(each)));
            print(result, text);
            return succeeded ? 0 : CommandFailure.NO_MATCH;
        }
    }

    static long revision(HttpResponse<?> response) {
        return response.headers().firstValueAsLong("flotilla-revision").orElse(0);
    }
}
