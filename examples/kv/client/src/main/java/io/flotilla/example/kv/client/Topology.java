package io.flotilla.example.kv.client;

import static java.util.Objects.requireNonNullElse;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * The client's view of the nodes and leaders. An isolated node reports only itself, so one response never removes the
 * other nodes, and a response with fewer leaders does not replace a recent one. Thread safe.
 */
final class Topology {
    /** Once the current view is this old, any node's response replaces it. */
    private static final long TRUST_NS = 10_000_000_000L;

    /** A node is dropped once complete responses have not listed it for this long. */
    private static final long EXPIRY_NS = 60_000_000_000L;

    private final List<String> seeds;

    /** When each node was last reported. Guarded by {@code this}. */
    private final Map<String, Long> reportedNs = new LinkedHashMap<>();

    private volatile boolean keyTags;
    private volatile List<String> known;
    private volatile List<String> live;
    private volatile List<String> leaders = List.of();

    /** When {@link #live} and {@link #leaders} were set. Guarded by {@code this}. */
    private long adoptedNs;

    Topology(List<String> seeds) {
        this.seeds = seeds;
        this.known = seeds;
        this.live = seeds;
    }

    void setKeyTags(boolean tags) {
        keyTags = tags;
    }

    /** The seeds and all nodes that were reported recently; never empty. */
    List<String> knownNodes() {
        return known;
    }

    /** The nodes that are up according to the best recent answer. */
    List<String> liveNodes() {
        return live;
    }

    /** The address of the key's leader; empty if it is unknown. */
    String leaderOf(byte @Nullable [] key) {
        List<String> byGroup = leaders;
        if (key == null || byGroup.isEmpty()) {
            return "";
        }
        CRC32 crc = new CRC32();
        crc.update(keyTags ? requireNonNullElse(KeyTags.tagOf(key), key) : key);
        return byGroup.get((int) (crc.getValue() % byGroup.size()));
    }

    /** Merges one node's response. Returns false if that node may be isolated, so another should be queried soon. */
    synchronized boolean update(List<String> nodes, List<String> byGroup, long nowNs) {
        boolean complete = countLeaders(byGroup) == byGroup.size() && nodes.size() >= live.size();
        if (countLeaders(byGroup) >= countLeaders(leaders) || nowNs - adoptedNs > TRUST_NS) {
            live = List.copyOf(nodes);
            leaders = List.copyOf(byGroup);
            adoptedNs = nowNs;
        }
        nodes.forEach(node -> reportedNs.put(node, nowNs));
        if (complete) {
            reportedNs.values().removeIf(atNs -> nowNs - atNs > EXPIRY_NS);
        }
        known = Stream.concat(seeds.stream(), reportedNs.keySet().stream())
                .distinct()
                .toList();
        return complete;
    }

    private static long countLeaders(List<String> byGroup) {
        return byGroup.stream().filter(leader -> !leader.isEmpty()).count();
    }
}
