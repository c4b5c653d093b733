package io.flotilla.example.kv.config;

import io.flotilla.example.kv.api.HostPort;
import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Properties;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Stores the settings of the last start in the data directory, so that later starts can omit them. TLS settings are not
 * stored, because files move and keys are rotated.
 */
public final class NodeRecord {
    /** In place of {@code members} where the host is no founder: the other hosts. */
    static final String OTHERS = "others";

    private static final String FILE = "node.properties";

    private NodeRecord() {}

    /** What was recorded, by the names of the settings; empty if nothing was. @throws IOException if it cannot be read */
    public static Map<String, String> read(Path dataDir) throws IOException {
        Properties properties = load(dataDir);
        Map<String, String> settings = new TreeMap<>();
        properties.stringPropertyNames().forEach(name -> settings.put(name, properties.getProperty(name)));
        return settings;
    }

    private static Properties load(Path dataDir) throws IOException {
        Path file = dataDir.resolve(FILE);
        Properties properties = new Properties();
        if (Files.exists(file)) {
            try (Reader reader = Files.newBufferedReader(file)) {
                properties.load(reader);
            } catch (IllegalArgumentException e) {
                throw new IOException(file + " is damaged: " + e.getMessage(), e);
            }
        }
        return properties;
    }

    /**
     * Replaces the record, durably. One that says the same stays: a node has to start on a full disk too.
     *
     * @param join whom to ask at the next start; null once the host was taken in
     */
    public static void write(KvConfig config, @Nullable HostPort join) throws IOException {
        Properties settings = new Properties();
        settings.setProperty("host.id", config.hostId());
        settings.setProperty("host.address", config.address().toString());
        if (!config.listen().equals(config.address())) {
            settings.setProperty("host.listen", config.listen().toString());
        }
        settings.setProperty("deployment", config.deployment());
        settings.setProperty("groups", Integer.toString(config.groups()));
        settings.setProperty("http.port", Integer.toString(config.httpPort()));
        settings.setProperty("http.max.body.bytes", Integer.toString(config.httpMaxBodyBytes()));
        settings.setProperty("threads", Integer.toString(config.threads()));
        settings.setProperty("insecure", Boolean.toString(config.insecure()));
        if (config.thriftPort() != KvConfig.NO_PORT) {
            settings.setProperty("thrift.port", Integer.toString(config.thriftPort()));
        }
        SortedMap<String, HostPort> hosts = new TreeMap<>(config.members());
        if (!config.isFounder()) {
            hosts.remove(config.hostId());
        }
        settings.setProperty(
                config.isFounder() ? "members" : OTHERS,
                hosts.entrySet().stream()
                        .map(host -> host.getKey() + "=" + host.getValue())
                        .collect(Collectors.joining(",")));
        if (join != null) {
            settings.setProperty("join", join.toString());
        }
        if (!settings.equals(load(config.dataDir()))) {
            replace(config.dataDir(), settings);
        }
        try (FileChannel directory = FileChannel.open(config.dataDir(), StandardOpenOption.READ)) {
            directory.force(true); // also what a killed process has renamed
        }
    }

    private static void replace(Path dataDir, Properties settings) throws IOException {
        StringWriter text = new StringWriter();
        settings.store(text, "Settings of the last start. Later starts need only --data.dir and tls.*.");
        Path fresh = dataDir.resolve(FILE + ".new");
        Files.writeString(fresh, text.toString());
        try (FileChannel channel = FileChannel.open(fresh, StandardOpenOption.WRITE)) {
            channel.force(true);
        }
        Files.move(fresh, dataDir.resolve(FILE), StandardCopyOption.ATOMIC_MOVE);
    }
}
