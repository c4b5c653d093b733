package io.flotilla.spring;

import static io.flotilla.spring.PropertyReader.PREFIX;

import io.flotilla.FlotillaException;
import io.flotilla.config.ClientConfig;
import io.flotilla.server.ServerSettings;
import io.flotilla.shards.Shards;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.core.env.Environment;

/** Converts the properties of a server or a client. An {@code InvalidRequest} names the invalid property. */
final class FlotillaProperties {
    private static final String GROUPS = "groups";
    private static final String VERSION = "application.version";
    private static final String MEMORY = "state.memory.bytes";
    private static final List<String> SERVICE = List.of(GROUPS, VERSION, MEMORY);
    private static final List<String> SERVER =
            Stream.concat(ServerSettings.names().stream(), SERVICE.stream()).toList();
    private static final List<String> CLIENT =
            List.of("deployment", "seeds", "name", "tls.ca", "tls.certificate", "tls.key", "insecure");

    private static final Pattern SIZE = Pattern.compile("([0-9]{1,6}) ?([KMGT])iB?|[0-9]{1,18}");
    private static final long MIN_MEMORY_BYTES = 8 << 20;

    /** By name, without the prefix. */
    private final Map<String, String> values;

    private FlotillaProperties(Map<String, String> values) {
        this.values = values;
    }

    static FlotillaProperties ofServer(Environment environment) {
        String remedy =
                "only a client has it, and the PartitionMachine bean makes this application a server; remove it";
        return new FlotillaProperties(new PropertyReader(SERVER, CLIENT, remedy).read(environment));
    }

    static FlotillaProperties ofClient(Environment environment) {
        String remedy = "only a server has it; add a PartitionMachine bean, or remove it";
        return new FlotillaProperties(new PropertyReader(CLIENT, SERVER, remedy).read(environment));
    }

    ServerSettings serverSettings() {
        Map<String, String> entries = new TreeMap<>();
        values.forEach((name, value) -> entries.put(PREFIX + name, value));
        SERVICE.forEach(name -> entries.remove(PREFIX + name));
        return ServerSettings.of(entries, PREFIX);
    }

    int groups() {
        return number(GROUPS, 1, Shards.MAX_GROUPS);
    }

    int applicationVersion() {
        return number(VERSION, 0, Integer.MAX_VALUE);
    }

    long stateMemoryBytes() {
        String text = values.getOrDefault(MEMORY, "256MiB");
        Matcher size = SIZE.matcher(text);
        if (size.matches()) {
            long bytes = size.group(1) == null
                    ? Long.parseLong(text)
                    : Long.parseLong(size.group(1)) << (10 * (1 + "KMGT".indexOf(size.group(2))));
            if (bytes >= MIN_MEMORY_BYTES) {
                return bytes;
            }
        }
        throw invalid(MEMORY, "write a size of at least 8MiB, such as 512MiB or 4GiB, not " + text);
    }

    ClientConfig.Builder clientConfig() {
        String seeds = values.get("seeds");
        if (seeds == null || seeds.contains("=")) {
            throw invalid(
                    "seeds",
                    "an application without a PartitionMachine bean is a client; give it the host:port of"
                            + " some servers, with commas between them and without ids");
        }
        var transport = NettyTransport.factory(transport());
        try {
            ClientConfig.Builder config = ClientConfig.builder(
                    values.getOrDefault("deployment", "flotilla"), List.of(seeds.split(",", -1)), transport);
            if (values.containsKey("name")) {
                config.name(values.get("name"));
            }
            config.build();
            return config;
        } catch (FlotillaException.InvalidRequest e) {
            throw new FlotillaException.InvalidRequest("the settings " + PREFIX + "*: " + e.getMessage(), e);
        }
    }

    private NettyTransportConfig transport() {
        String insecure = values.getOrDefault("insecure", "false");
        if (!insecure.matches("(?i)true|false")) {
            throw invalid("insecure", "it must be true or false, not " + insecure);
        }
        boolean plaintext = Boolean.parseBoolean(insecure);
        String ca = values.get("tls.ca");
        String certificate = values.get("tls.certificate");
        String key = values.get("tls.key");
        if (ca == null && certificate == null && key == null) {
            return plaintext ? NettyTransportConfig.plaintext() : NettyTransportConfig.loopback();
        } else if (ca == null || certificate == null || key == null || plaintext) {
            throw invalid("tls.*", "TLS needs all of tls.ca, tls.certificate and tls.key, and insecure must be off");
        }
        return NettyTransportConfig.mutualTls(Path.of(ca), Path.of(certificate), Path.of(key));
    }

    /** The default is {@code least}. */
    private int number(String name, int least, int most) {
        String text = values.getOrDefault(name, String.valueOf(least));
        if (!text.matches("[0-9]{1,10}") || Long.parseLong(text) < least || Long.parseLong(text) > most) {
            throw invalid(name, "it must be a number within " + least + ".." + most + ", not " + text);
        }
        return Integer.parseInt(text);
    }

    private static FlotillaException invalid(String name, String problem) {
        return new FlotillaException.InvalidRequest(PREFIX + name + ": " + problem);
    }
}
