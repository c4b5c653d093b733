package io.flotilla.example.kv.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;

/**
 * A seed's persisted bootstrap decision.
 *
 * @param token a random id of this data directory; empty if it was not created with {@code bootstrap.expect}
 * @param initial the tokens of the initial members by host id; empty unless this seed is one of them
 * @param addresses their Raft addresses
 */
public record SeedRecord(String token, Map<String, String> initial, Map<String, String> addresses) {
    private static final String FILE = "seed.properties";

    public static SeedRecord read(Path dataDir) throws IOException {
        Properties stored = NodeRecord.load(dataDir.resolve(FILE));
        return new SeedRecord(
                stored.getProperty("token", ""), withPrefix(stored, "initial."), withPrefix(stored, "address."));
    }

    /** Replaces the record durably, and returns it. */
    public SeedRecord write(Path dataDir) throws IOException {
        Properties stored = new Properties();
        stored.setProperty("token", token);
        initial.forEach((host, value) -> stored.setProperty("initial." + host, value));
        addresses.forEach((host, value) -> stored.setProperty("address." + host, value));
        NodeRecord.store(
                Files.createDirectories(dataDir).resolve(FILE), stored, "The bootstrap decision. Do not copy or edit.");
        return this;
    }

    private static Map<String, String> withPrefix(Properties stored, String prefix) {
        Map<String, String> values = new TreeMap<>();
        stored.stringPropertyNames().stream()
                .filter(name -> name.startsWith(prefix))
                .forEach(name -> values.put(name.substring(prefix.length()), stored.getProperty(name)));
        return values;
    }
}
