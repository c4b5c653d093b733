package io.flotilla.example.kv.cli;

import static java.util.Objects.requireNonNullElse;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.flotilla.cli.Table;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "watch",
        description = "Print each change of the keys with a prefix once. It resumes on another endpoint by itself.",
        footerHeading = "%nExample:%n",
        footer = "  flotilla-kv watch --prefix=config/ --output=json")
final class WatchCommand extends ClusterAction {
    /** A node sends a heartbeat every 2 s. */
    private static final Duration SILENCE = Duration.ofSeconds(7);

    /** A node may have to search the other nodes' histories before it responds. */
    private static final Duration START_TIMEOUT = Duration.ofSeconds(30);

    private static final long PAUSE_MS = 200;

    @Option(names = "--prefix", preprocessor = LiteralValue.class, paramLabel = "TEXT")
    String prefix = "";

    @Option(
            names = "--cursor",
            paramLabel = "CURSOR",
            description = "From the JSON output of a scan or watch (default: start now).")
    String cursor = "";

    private boolean started;
    private boolean connected;

    @Override
    int run() throws IOException, InterruptedException {
        cluster.result("GET", "/raft/whoami"); // reports wrong endpoints and credentials
        for (int attempt = 1; ; attempt++) {
            try (ResponseLines lines = new ResponseLines(
                    cluster.copy(), Endpoints.target("/raft/watch", "prefix", prefix, "cursor", cursor))) {
                printEvents(lines);
                return 0;
            } catch (IOException | CommandFailure e) {
                if (e instanceof CommandFailure failure && !failure.isTemporary()) {
                    throw failure;
                }
                String reason = requireNonNullElse(e.getMessage(), "the connection failed");
                if (!started && attempt >= cluster.addresses.size()) {
                    throw new CommandFailure(CommandFailure.UNAVAILABLE, reason);
                }
                if (connected) {
                    warn("the watch is interrupted, and will resume: " + reason);
                }
            }
            connected = false;
            cluster.skipEndpoint();
            Thread.sleep(PAUSE_MS);
        }
    }

    /**
     * Returns when standard output is closed. A burst is printed only after the empty line that follows its cursor, so
     * a broken connection causes no duplicate.
     */
    private void printEvents(ResponseLines lines) throws IOException, InterruptedException {
        List<JsonObject> burst = new ArrayList<>();
        while (!out().checkError()) {
            Map<String, String> fields = readFields(lines);
            String data = fields.get("data");
            if (data != null) {
                JsonObject event = JsonParser.parseString(data).getAsJsonObject();
                if ("error".equals(fields.get("event"))) {
                    throw Endpoints.failure(event.get("code").getAsInt(), event);
                }
                event.addProperty("event", fields.get("event"));
                burst.add(event);
            }
            String id = fields.get("id");
            if (id != null) {
                if (!burst.isEmpty()) {
                    burst.get(burst.size() - 1).addProperty("cursor", id);
                }
                burst.forEach(event -> print(event, describe(event)));
                burst.clear();
                if (started && !connected) {
                    warn("the watch has resumed");
                }
                cursor = id;
                started = true;
                connected = true;
            }
        }
    }

    /** Reads one server-sent event. */
    private Map<String, String> readFields(ResponseLines lines) throws IOException, InterruptedException {
        Map<String, String> fields = new HashMap<>();
        for (String line = lines.next(connected ? SILENCE : START_TIMEOUT);
                !line.isEmpty();
                line = lines.next(SILENCE)) {
            String[] parts = line.split(": ", 2);
            fields.put(parts[0], parts.length == 2 ? parts[1] : "");
        }
        return fields;
    }

    private static String describe(JsonObject event) {
        String value = event.has("valueBase64")
                ? "  base64:" + event.get("valueBase64").getAsString()
                : event.get("value").isJsonNull()
                        ? ""
                        : "  " + event.get("value").getAsString();
        return Table.printable(event.get("event").getAsString() + "  "
                + event.get("key").getAsString() + "  " + event.get("revision") + value);
    }
}
