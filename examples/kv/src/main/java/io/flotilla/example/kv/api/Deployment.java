package io.flotilla.example.kv.api;

import com.google.gson.Gson;
import com.google.gson.JsonParseException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The cluster description that a joining host fetches from a member.
 *
 * @param deployment its name
 * @param groups how many groups the keys are spread over
 * @param hosts every host that is a member of a group
 * @param keyTags whether keys with the same tag share a group
 */
public record Deployment(String deployment, int groups, List<Host> hosts, boolean keyTags) {
    public Deployment(String deployment, int groups, List<Host> hosts) {
        this(deployment, groups, hosts, false);
    }

    public Deployment withSettings(String name, boolean tags) {
        return new Deployment(name, groups, hosts, tags);
    }

    /**
     * A member's host.
     *
     * @param id its name
     * @param address its Raft address
     * @param connected whether the responding member has a connection to it
     */
    public record Host(String id, String address, boolean connected) {}

    private record Envelope(@Nullable Deployment result) {}

    /** Returns the member with that id, or null. */
    public @Nullable Host host(String id) {
        return hosts.stream().filter(host -> host.id().equals(id)).findFirst().orElse(null);
    }

    /** Returns the fields by name, for JSON. */
    public Map<String, Object> fields() {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("deployment", deployment);
        fields.put("groups", groups);
        fields.put("hosts", hosts);
        if (keyTags) {
            fields.put("keyTags", true);
        }
        return fields;
    }

    /**
     * Parses the response of {@code GET /raft/members}.
     *
     * @throws IllegalArgumentException if it is not a valid member list
     */
    public static Deployment read(String json) {
        try {
            Envelope envelope = new Gson().fromJson(json, Envelope.class);
            Deployment read = envelope == null ? null : envelope.result;
            if (read != null && hasAllFields(read)) {
                return read;
            }
        } catch (JsonParseException e) {
            throw new IllegalArgumentException("invalid JSON for a member list", e);
        }
        throw new IllegalArgumentException("fields are missing");
    }

    /** Gson sets missing fields to null. */
    @SuppressWarnings("ConstantConditions")
    private static boolean hasAllFields(Deployment read) {
        return read.deployment != null
                && read.groups > 0
                && read.hosts != null
                && !read.hosts.isEmpty()
                && read.hosts.stream().allMatch(host -> host != null && host.id != null && host.address != null);
    }
}
