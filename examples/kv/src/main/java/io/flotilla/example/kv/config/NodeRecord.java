package io.flotilla.example.kv.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.flotilla.config.GroupConfig;
import io.flotilla.example.kv.api.Durations;
import io.flotilla.example.kv.api.HostPort;
import io.flotilla.server.settings.TextFile;
import io.flotilla.statemachine.directory.DurableFiles;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the settings of the last start in the data directory, so that later starts can omit them. The paths of the TLS
 * files are not stored, because files move and keys are rotated.
 */
public final class NodeRecord {
    /** The key that lists the other hosts. A host that joined records it instead of {@code members}. */
    static final String OTHERS = "others";

    /** The key that records that the node used TLS. Users cannot set it. */
    static final String USED_TLS = "tls";

    /** The entries that stay in effect until a start turns them off explicitly. */
    static final List<String> SECURITY = List.of(USED_TLS, "http.tls", "auth.file", "http.allowed.hosts");

    /**
     * A file of this name marks a data directory from the start of a restore until its groups have raised their
     * revisions. It is empty until the keys are imported. Release 0.13, which would not raise them, refuses it.
     */
    public static final String RESTORING = "restore.incomplete";

    private static final Logger LOG = LoggerFactory.getLogger(NodeRecord.class);
    private static final String FILE = "node.properties";

    private NodeRecord() {}

    /** Returns the recorded settings by name; empty if there is no record. */
    public static Map<String, String> read(Path dataDir) throws IOException {
        Properties properties = load(dataDir.resolve(FILE));
        Map<String, String> settings = new TreeMap<>();
        properties.stringPropertyNames().forEach(name -> settings.put(name, properties.getProperty(name)));
        return settings;
    }

    static Properties load(Path file) throws IOException {
        Properties properties = new Properties();
        if (Files.exists(file)) {
            try {
                properties.load(new StringReader(TextFile.read(file)));
            } catch (IllegalArgumentException e) {
                throw new IOException(file + " is damaged: " + e.getMessage(), e);
            }
        }
        return properties;
    }

    /**
     * Replaces the record durably. An unchanged record is not rewritten, so that a node can start on a full disk.
     *
     * @param join the member to send the join request to at the next start; null once the request was accepted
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
        if (config.logBudgetBytes() != 0) {
            settings.setProperty("log.budget.bytes", Long.toString(config.logBudgetBytes()));
        }
        if (config.keyTags()) {
            settings.setProperty("key.tags", "true");
        }
        SortedMap<String, HostPort> hosts = new TreeMap<>(config.members());
        if (!config.isInitialMember()) {
            hosts.remove(config.hostId());
        }
        settings.setProperty(
                config.isInitialMember() ? "members" : OTHERS,
                hosts.entrySet().stream()
                        .map(host -> host.getKey() + "=" + host.getValue())
                        .collect(Collectors.joining(",")));
        if (join != null) {
            settings.setProperty(
                    "join",
                    config.cluster().seeds().stream().map(HostPort::toString).collect(Collectors.joining(",")));
        }
        putOptional(config.cluster(), config.clients(), settings);
        if (config.tls() != null) {
            settings.setProperty(USED_TLS, "true");
        }
        Map<String, String> previous = read(config.dataDir());
        SECURITY.stream()
                .filter(name -> previous.containsKey(name) && !settings.containsKey(name))
                .forEach(name -> LOG.warn("{} was on at the last start and is now turned off", name));
        store(
                config.dataDir().resolve(FILE),
                settings,
                "Settings of the last start. Later starts need only --data.dir and tls.*.");
    }

    /** Access control is recorded too, so that a restart with fewer flags does not turn it off. */
    private static void putOptional(ClusterSettings cluster, ClientSettings clients, Properties settings) {
        if (cluster.needsConfig()) {
            settings.setProperty("replicas", Integer.toString(cluster.replicas()));
            settings.setProperty("replace.after", Durations.format(cluster.replaceAfter()));
        }
        if (cluster.electionTimeoutMs() != GroupConfig.DEFAULT_ELECTION_TIMEOUT_MS) {
            settings.setProperty("election.timeout", Durations.format(Duration.ofMillis(cluster.electionTimeoutMs())));
        }
        if (!cluster.zone().isEmpty()) {
            settings.setProperty("zone", cluster.zone());
        }
        if (!cluster.leaderZone().isEmpty()) {
            settings.setProperty("leader.zone", cluster.leaderZone());
        }
        if (clients.historyBytes() != 0) {
            settings.setProperty("watch.history.bytes", Integer.toString(clients.historyBytes()));
        }
        if (clients.https()) {
            settings.setProperty("http.tls", "true");
        }
        if (clients.authFile() != null) {
            settings.setProperty("auth.file", clients.authFile().toString());
        }
        if (clients.insecure()) {
            settings.setProperty("http.insecure", "true");
        }
        if (!clients.allowedHosts().isEmpty()) {
            settings.setProperty("http.allowed.hosts", String.join(",", clients.allowedHosts()));
        }
        if (!clients.timeout().equals(ClientSettings.DEFAULT_TIMEOUT)) {
            settings.setProperty("request.timeout", Durations.format(clients.timeout()));
        }
    }

    /** Writes the properties to a file atomically and durably. */
    static void store(Path file, Properties settings, String comment) throws IOException {
        if (settings.equals(load(file))) {
            DurableFiles.sync(requireNonNull(file.getParent())); // persists a rename by a process that was killed
            return;
        }
        StringWriter text = new StringWriter();
        settings.store(text, comment);
        DurableFiles.write(file, ".new", text.toString().getBytes(UTF_8));
    }
}
