package io.flotilla.spring;

import static io.flotilla.spring.PropertyReader.PREFIX;

import io.flotilla.FlotillaException;
import io.flotilla.config.ClientConfig;
import io.flotilla.server.ServerSettings;
import io.flotilla.server.settings.InvalidSettings;
import io.flotilla.shards.Shards;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.springframework.core.env.Environment;
import org.springframework.core.io.ResourceLoader;

/** Converts the properties of a server or a client. Its methods throw a {@link StartFailure} for an invalid one. */
final class FlotillaProperties {
    private static final String GROUPS = "groups";
    private static final String VERSION = "application.version";
    private static final String RETENTION = "retention";
    private static final String MEMORY = "state.memory.bytes";

    static final List<String> SERVER =
            withSwitches(Stream.concat(ServerSettings.names().stream(), Stream.of(GROUPS, VERSION, MEMORY, RETENTION)));
    static final List<String> CLIENT = withSwitches(
            Stream.of("deployment", "seeds", "name", "tls.ca", "tls.certificate", "tls.key", "insecure", RETENTION));

    private static final List<String> PEERS = List.of("initial.members", "seeds");
    /** The settings that name a directory, or that a directory records. */
    private static final List<String> STORED = List.of("directory", "state.directory", "deployment", "id");

    private static final long MIN_MEMORY_BYTES = 8 << 20;
    private static final long DEFAULT_MEMORY_BYTES = 256 << 20;

    /** By name, without the prefix. */
    private final Map<String, Property> values = new TreeMap<>();

    private final PropertyReader reader;
    private final ResourceLoader resources;

    private FlotillaProperties(PropertyReader reader, List<String> names, ResourceLoader resources) {
        this.reader = reader;
        this.resources = resources;
        names.forEach(name -> reader.find(name).ifPresent(property -> values.put(name, property)));
    }

    static FlotillaProperties ofServer(Environment environment, ResourceLoader resources) {
        PropertyReader reader = new PropertyReader(environment);
        reader.refuseOthers(
                SERVER,
                CLIENT,
                "only a client has it, and an Entity or PartitionMachine bean makes this application a server; remove it");
        return new FlotillaProperties(reader, SERVER, resources);
    }

    static FlotillaProperties ofClient(Environment environment, ResourceLoader resources) {
        PropertyReader reader = new PropertyReader(environment);
        reader.refuseOthers(
                CLIENT,
                SERVER,
                "only a server has it; make your entities or your PartitionMachine beans, or remove it");
        return new FlotillaProperties(reader, CLIENT, resources);
    }

    /**
     * Has only the application version and the retention, because the other properties may need the variables and files
     * of a server.
     */
    static FlotillaProperties ofTest(Environment environment, ResourceLoader resources) {
        return new FlotillaProperties(new PropertyReader(environment), List.of(VERSION, RETENTION), resources);
    }

    ServerSettings serverSettings() {
        Map<String, String> entries = new TreeMap<>();
        ServerSettings.names().forEach(name -> text(name).ifPresent(text -> entries.put(PREFIX + name, text)));
        requirePeers();
        return explaining(() -> ServerSettings.of(entries, PREFIX));
    }

    /** A named server whose peers are missing variables would bootstrap a cluster of its own. */
    private void requirePeers() {
        List<Property> lists =
                PEERS.stream().flatMap(name -> reader.findAny(name).stream()).toList();
        if (get("id").isPresent()
                && !lists.isEmpty()
                && lists.stream().allMatch(list -> list.text().matches("[\\s,]*"))) {
            throw lists.get(0)
                    .invalid("it is empty, so this server would run alone; list its peers. Remove the property only"
                            + " if the cluster has no other server");
        }
    }

    int groups() {
        return get(GROUPS).map(each -> each.number(1, Shards.MAX_GROUPS)).orElse(1);
    }

    int applicationVersion() {
        return get(VERSION).map(each -> each.number(0, Integer.MAX_VALUE)).orElse(0);
    }

    Shards withRetention(Shards shards) {
        return get(RETENTION)
                .map(property -> {
                    try {
                        return shards.withRetention(PropertyValues.duration(property));
                    } catch (FlotillaException.InvalidRequest e) {
                        throw property.refused("write a time of 1s to 30d");
                    }
                })
                .orElse(shards);
    }

    long stateMemoryBytes() {
        long bytes = get(MEMORY).map(PropertyValues::bytes).orElse(DEFAULT_MEMORY_BYTES);
        if (bytes < MIN_MEMORY_BYTES) {
            throw get(MEMORY).orElseThrow().refused("write a size of at least 8MiB, such as 512MB or 4GiB");
        }
        return bytes;
    }

    ClientConfig.Builder clientConfig() {
        return explaining(() -> {
            String seeds = text("seeds").orElse("");
            if (seeds.isEmpty() || seeds.contains("=")) {
                throw new FlotillaException.InvalidRequest(PREFIX + "seeds: an application without an Entity or"
                        + " PartitionMachine bean is a client; give it the host:port of some servers, with commas between them and"
                        + " without ids");
            }
            ClientConfig.Builder config = ClientConfig.builder(
                    text("deployment").orElse("flotilla"),
                    Stream.of(seeds.split(",", -1)).map(String::strip).toList(),
                    NettyTransport.factory(transport()));
            text("name").ifPresent(config::name);
            config.build();
            return config;
        });
    }

    /**
     * Runs a step of the start, and adds to its failure the origins of the settings that the error carries. Any
     * property can have caused an error that carries none, so that one gets all origins.
     */
    <T> T explaining(Supplier<T> step) {
        try {
            return step.get();
        } catch (FlotillaException e) {
            List<String> names = e instanceof FlotillaException.BadDirectory ? STORED : InvalidSettings.of(e);
            throw new StartFailure(
                    e,
                    values.entrySet().stream()
                            .filter(entry -> names.isEmpty() || names.contains(entry.getKey()))
                            .map(entry -> entry.getValue().describe())
                            .toList());
        }
    }

    private NettyTransportConfig transport() {
        boolean plaintext = get("insecure").map(Property::flag).orElse(false);
        List<Path> files = Stream.of("tls.ca", "tls.certificate", "tls.key")
                .flatMap(name -> text(name).stream())
                .map(Path::of)
                .toList();
        if (files.isEmpty()) {
            return plaintext ? NettyTransportConfig.plaintext() : NettyTransportConfig.loopback();
        } else if (files.size() < 3 || plaintext) {
            throw new FlotillaException.InvalidRequest(
                    PREFIX + "tls.*: TLS needs all of tls.ca, tls.certificate and tls.key, and insecure must be off");
        }
        return NettyTransportConfig.mutualTls(files.get(0), files.get(1), files.get(2));
    }

    /** The value as a settings file would have it. */
    private Optional<String> text(String name) {
        return get(name).map(property -> switch (name) {
            case "directory", "state.directory" -> PropertyValues.directory(property);
            case "tls.ca", "tls.certificate", "tls.key" -> PropertyValues.file(property, resources);
            case "election.timeout", "replace.after", "check.interval" -> PropertyValues.time(property);
            case "log.budget.bytes" -> Long.toString(PropertyValues.bytes(property));
            case "insecure", "allow.rollback" -> Boolean.toString(property.flag());
            default -> property.text();
        });
    }

    private Optional<Property> get(String name) {
        return Optional.ofNullable(values.get(name));
    }

    private static List<String> withSwitches(Stream<String> names) {
        return Stream.concat(names, Stream.of(Switches.STARTER, Switches.PROBLEM_DETAILS))
                .toList();
    }
}
