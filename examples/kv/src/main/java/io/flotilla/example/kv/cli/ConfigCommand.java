package io.flotilla.example.kv.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.flotilla.cli.Table;
import io.flotilla.example.kv.api.Json;
import io.flotilla.server.settings.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "config",
        description = "Show or change the replication factor, zones, pins and limits.",
        footerHeading = "%nExamples:%n",
        footer = {
            "  flotilla-kv config --replicas=3 --dry-run",
            "  flotilla-kv config --output=json > config.json    # then edit it",
            "  flotilla-kv config --file=config.json"
        })
final class ConfigCommand extends ClusterAction {
    @Option(
            names = "--file",
            paramLabel = "FILE",
            description = "Store this document; its version must be the current one.")
    @Nullable
    Path file;

    @Option(names = "--replicas", paramLabel = "N", description = "Nodes per group; 0 for every node.")
    @Nullable
    Integer replicas;

    @Option(
            names = "--replace.after",
            paramLabel = "DURATION",
            description = "When to rebuild the replicas of a node that is down, or off.")
    @Nullable
    String replaceAfter;

    @Option(names = "--dry-run", description = "Only print the planned moves.")
    boolean dryRun;

    @Override
    int run() throws IOException {
        boolean edited = replicas != null || replaceAfter != null;
        if (file != null && edited) {
            throw new CommandFailure(CommandFailure.USAGE, "give either --file, or --replicas and --replace.after");
        }
        if (file != null) {
            return store(TextFile.read(file).getBytes(UTF_8));
        }
        JsonObject config = cluster.result("GET", "/raft/config").getAsJsonObject();
        if (replicas != null) {
            config.addProperty("replicas", replicas);
        }
        if (replaceAfter != null) {
            config.getAsJsonObject("balancing").addProperty("replaceAfter", replaceAfter);
        }
        if (edited || dryRun) {
            return store(Json.bytes(config));
        }
        Table table = new Table("SETTING", "VALUE");
        config.asMap().forEach((name, value) -> {
            if (value instanceof JsonObject fields) {
                fields.asMap().forEach((field, each) -> table.row(name + "." + field, each));
            } else {
                table.row(name, value);
            }
        });
        print(config, table);
        return 0;
    }

    private int store(byte[] document) throws IOException {
        JsonObject answer =
                Endpoints.envelope(cluster.send("PUT", Endpoints.target("/raft/config", "dryRun", dryRun), document));
        JsonObject plan = answer.getAsJsonObject("result");
        Table moves = new Table("GROUP", "REASON", "FROM", "TO");
        plan.getAsJsonArray("moves").asList().stream()
                .map(JsonElement::getAsJsonObject)
                .forEach(move -> moves.row(
                        move.get("group"), move.get("reason").getAsString(), move.get("from"), move.get("to")));
        print(
                plan,
                (plan.getAsJsonArray("moves").isEmpty() ? "" : moves + "\n")
                        + (dryRun
                                ? ""
                                : "Stored version "
                                        + plan.getAsJsonObject("config").get("version") + "; ")
                        + answer.get("msg").getAsString() + ".");
        return 0;
    }
}
