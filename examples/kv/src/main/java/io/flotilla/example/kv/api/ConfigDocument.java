package io.flotilla.example.kv.api;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.flotilla.FlotillaException;
import io.flotilla.placement.PlacementConfig;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** The JSON form of the cluster's configuration. */
public final class ConfigDocument {
    private ConfigDocument() {}

    public static Map<String, Object> fields(PlacementConfig config) {
        Map<String, Object> nodes = new LinkedHashMap<>();
        config.hosts().forEach((id, host) -> nodes.put(id, new Node(host.address(), host.zone(), host.leaving())));
        PlacementConfig.Balancing limits = config.balancing();
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("version", config.version());
        fields.put("groups", config.groups());
        fields.put("replicas", config.replicas());
        fields.put("nodes", nodes);
        fields.put("pins", config.pins());
        fields.put(
                "balancing",
                new Limits(
                        limits.maxMoves(),
                        limits.maxMovesPerHost(),
                        limits.maxTransfers(),
                        Durations.format(limits.replaceAfter())));
        return fields;
    }

    /** One entry of "nodes". */
    public record Node(String address, String zone, boolean leaving) {}

    /** The field "balancing". */
    public record Limits(int maxMoves, int maxMovesPerHost, int maxTransfers, String replaceAfter) {}

    /**
     * Applies a document to the current configuration. The version is required; other omitted fields keep their values.
     */
    public static PlacementConfig parse(JsonElement json, PlacementConfig current) {
        JsonObject document = StrictJson.object(
                json, "the configuration", "version", "groups", "replicas", "nodes", "pins", "balancing");
        long version = StrictJson.number(document.get("version"), "version", 1L << 53);
        if (version != current.version()) {
            throw new FlotillaException.ConfigChanged(version, current.version());
        }
        if (number(document, "groups", current.groups()) != current.groups()) {
            throw StrictJson.invalid("groups cannot be changed from " + current.groups());
        }
        return new PlacementConfig(
                version,
                0,
                current.groups(),
                number(document, "replicas", current.replicas()),
                document.has("nodes") ? parseHosts(document.get("nodes"), current) : current.hosts(),
                document.has("pins") ? parsePins(document.get("pins")) : current.pins(),
                document.has("balancing")
                        ? parseBalancing(document.get("balancing"), current.balancing())
                        : current.balancing());
    }

    private static SortedMap<String, PlacementConfig.Host> parseHosts(JsonElement json, PlacementConfig current) {
        SortedMap<String, PlacementConfig.Host> hosts = new TreeMap<>();
        StrictJson.object(json, "nodes").asMap().forEach((id, value) -> {
            JsonObject node = StrictJson.object(value, "node " + id, "address", "zone", "leaving");
            PlacementConfig.Host known = current.hosts().get(id);
            if (known == null) {
                throw StrictJson.invalid("node " + id + " is not a member; start it with --join first");
            }
            JsonElement leaving = node.get("leaving");
            if (leaving != null && !(leaving instanceof JsonPrimitive flag && flag.isBoolean())) {
                throw StrictJson.invalid("leaving of node " + id + " must be true or false");
            }
            if (!string(node, "address", known.address()).equals(known.address())) {
                throw StrictJson.invalid(
                        "the address of node " + id + " cannot be changed here; restart it with another host.address");
            }
            hosts.put(
                    id,
                    new PlacementConfig.Host(
                            known.address(),
                            string(node, "zone", known.zone()),
                            leaving == null ? known.leaving() : leaving.getAsBoolean()));
        });
        current.hosts().forEach((id, omitted) -> hosts.putIfAbsent(id, omitted.withLeaving(true)));
        return hosts;
    }

    private static SortedMap<Long, List<String>> parsePins(JsonElement json) {
        SortedMap<Long, List<String>> pins = new TreeMap<>();
        StrictJson.object(json, "pins").asMap().forEach((group, nodes) -> {
            if (!group.matches("0|[1-9][0-9]{0,8}")) {
                throw StrictJson.invalid("the names in pins must be group numbers, not " + Excerpts.quoted(group));
            }
            pins.put(
                    Long.valueOf(group),
                    StrictJson.array(nodes, "the pin of group " + group).asList().stream()
                            .map(node -> StrictJson.string(node, "a node in the pin of group " + group))
                            .toList());
        });
        return pins;
    }

    private static PlacementConfig.Balancing parseBalancing(JsonElement json, PlacementConfig.Balancing current) {
        JsonObject limits =
                StrictJson.object(json, "balancing", "maxMoves", "maxMovesPerHost", "maxTransfers", "replaceAfter");
        return new PlacementConfig.Balancing(
                number(limits, "maxMoves", current.maxMoves()),
                number(limits, "maxMovesPerHost", current.maxMovesPerHost()),
                number(limits, "maxTransfers", current.maxTransfers()),
                Durations.parse(
                        "replaceAfter", string(limits, "replaceAfter", Durations.format(current.replaceAfter()))));
    }

    private static int number(JsonObject object, String name, int otherwise) {
        return object.has(name) ? (int) StrictJson.number(object.get(name), name, Integer.MAX_VALUE) : otherwise;
    }

    private static String string(JsonObject object, String name, String otherwise) {
        return object.has(name) ? StrictJson.string(object.get(name), name) : otherwise;
    }
}
