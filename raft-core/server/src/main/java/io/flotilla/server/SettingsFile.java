package io.flotilla.server;

import io.flotilla.ClientAccess;
import io.flotilla.FlotillaException;
import io.flotilla.transport.NettyTransportConfig;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads {@link ServerSettings} from a file and the environment. It refuses whatever it could misread. */
final class SettingsFile {
    private static final List<String> NAMES = List.of(
            "deployment",
            "id",
            "directory",
            "state.directory",
            "listen",
            "advertise",
            "initial.members",
            "seeds",
            "bootstrap",
            "replicas",
            "zone",
            "tls.ca",
            "tls.certificate",
            "tls.key",
            "insecure",
            "clients.readers",
            "clients.writers",
            "clients.admins");

    /**
     * @param origin the line or the variable, for messages
     * @param base where a relative path starts
     */
    private record Value(String text, String origin, Path base) {
        FlotillaException invalid(String problem) {
            return new FlotillaException.InvalidRequest(origin + ": " + problem);
        }
    }

    private final Path file;
    private final Map<String, Value> values = new TreeMap<>();

    private SettingsFile(Path file) {
        this.file = file;
    }

    static ServerSettings.Builder read(Path file, String prefix, Map<String, String> environment) {
        SettingsFile settings = new SettingsFile(file);
        settings.readLines();
        if (!prefix.isEmpty()) {
            new TreeMap<>(environment).forEach((variable, text) -> settings.readVariable(prefix, variable, text));
        }
        settings.values.values().removeIf(value -> value.text.isEmpty());
        return settings.toBuilder();
    }

    private void readLines() {
        List<String> lines;
        try {
            lines = TextFile.read(file).lines().toList();
        } catch (IOException e) {
            String reason = e instanceof NoSuchFileException ? "it does not exist" : e.getMessage();
            throw new FlotillaException.InvalidRequest("cannot read the settings " + file + ": " + reason, e);
        }
        Path base = Objects.requireNonNull(file.toAbsolutePath().getParent());
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i).strip();
            if (line.isEmpty() || line.startsWith("#")) {
                continue;
            }
            int equals = line.indexOf('=');
            String name = line.substring(0, Math.max(0, equals)).strip();
            String place = file + ", line " + (i + 1);
            Value value = new Value(line.substring(equals + 1).strip(), place + ", " + Json.printable(name), base);
            if (equals < 1) {
                throw new FlotillaException.InvalidRequest(place + ": write name = value, or begin a comment with #");
            } else if (!NAMES.contains(name)) {
                throw value.invalid("unknown setting; did you mean " + nearest(name) + "? The settings are " + NAMES);
            } else if (value.text.matches("(.*\\s)?(#|;|//).*") || (value.text.contains("#") && !isPath(name))) {
                throw value.invalid("a comment follows the value; move it to a line of its own");
            } else if (values.put(name, value) != null) {
                throw value.invalid("it is set twice; remove one");
            }
        }
    }

    /** The application and its platform may use the same prefix, so only a near miss of a long name is refused. */
    private void readVariable(String prefix, String variable, String text) {
        if (!variable.startsWith(prefix)) {
            return;
        }
        String name =
                variable.substring(prefix.length()).toLowerCase(Locale.ROOT).replace('_', '.');
        Value value = new Value(text.strip(), "the variable " + variable, Path.of(""));
        String nearest = nearest(name);
        if (nearest.equals(name)) {
            values.put(name, value);
        } else if (distance(name, nearest) <= Math.min(2, nearest.length() / 4)) {
            throw value.invalid("unknown setting; did you mean " + prefix
                    + nearest.toUpperCase(Locale.ROOT).replace('.', '_') + "?");
        }
    }

    private ServerSettings.Builder toBuilder() {
        Path directory = path("directory");
        if (directory == null) {
            throw new FlotillaException.InvalidRequest(file + ": directory is not set; name one for the server's data");
        }
        values.values().stream()
                .filter(value -> value.text.matches("[\"'\u201c\u2018].*"))
                .findFirst()
                .ifPresent(value -> {
                    throw value.invalid("the value is in quotes; remove them");
                });
        ServerSettings.Builder settings = ServerSettings.builder(directory);
        ifSet("deployment", value -> settings.deployment(value.text));
        ifSet("id", value -> settings.id(value.text));
        ifSet("state.directory", value -> settings.stateDirectory(path(value)));
        ifSet("listen", value -> settings.listenAddress(value.text));
        ifSet("advertise", value -> settings.advertisedAddress(value.text));
        ifSet("initial.members", value -> settings.initialMembers(addresses(value)));
        ifSet("seeds", value -> settings.seeds(addresses(value)));
        ifSet("bootstrap", value -> settings.bootstrap(bootstrapMode(value)));
        ifSet("replicas", value -> settings.replicas(number(value)));
        ifSet("zone", value -> settings.zone(value.text));
        return settings.transport(transport())
                .roles(ClientAccess.readers(list("clients.readers"))
                        .writers(list("clients.writers"))
                        .admins(list("clients.admins")));
    }

    private NettyTransportConfig transport() {
        Path ca = path("tls.ca");
        Path certificate = path("tls.certificate");
        Path key = path("tls.key");
        Value insecure = values.get("insecure");
        if (insecure != null && !insecure.text.matches("(?i)true|false")) {
            throw insecure.invalid("it must be true or false, not " + insecure.text);
        }
        boolean plaintext = insecure != null && Boolean.parseBoolean(insecure.text);
        if (ca == null && certificate == null && key == null) {
            return plaintext ? NettyTransportConfig.plaintext() : NettyTransportConfig.loopback();
        }
        if (ca == null || certificate == null || key == null || plaintext) {
            throw new FlotillaException.InvalidRequest(
                    file + ": TLS needs all of tls.ca, tls.certificate and tls.key, and insecure must be off");
        }
        return NettyTransportConfig.mutualTls(ca, certificate, key);
    }

    private void ifSet(String name, Consumer<Value> action) {
        Value value = values.get(name);
        if (value != null) {
            action.accept(value);
        }
    }

    private String[] list(String name) {
        Value value = values.get(name);
        return value == null ? new String[0] : items(value);
    }

    private @Nullable Path path(String name) {
        Value value = values.get(name);
        return value == null ? null : path(value);
    }

    private static Path path(Value value) {
        if (value.text.startsWith("~") || value.text.contains("${")) {
            throw value.invalid("~ and variables are not expanded; write the path itself");
        }
        try {
            return value.base.resolve(value.text);
        } catch (InvalidPathException e) {
            throw value.invalid("it is not a path: " + e.getReason());
        }
    }

    private static boolean isPath(String name) {
        return name.endsWith("directory") || name.startsWith("tls.");
    }

    private static String[] items(Value value) {
        return Arrays.stream(value.text.split(",", -1))
                .map(String::strip)
                .filter(item -> !item.isEmpty())
                .toArray(String[]::new);
    }

    private static ServerSettings.BootstrapMode bootstrapMode(Value value) {
        if (!value.text.matches("(?i)auto|manual")) {
            throw value.invalid("it must be auto or manual, not " + value.text);
        }
        return ServerSettings.BootstrapMode.valueOf(value.text.toUpperCase(Locale.ROOT));
    }

    private static int number(Value value) {
        if (!value.text.matches("[0-9]{1,9}")) {
            throw value.invalid("it must be a number, not " + value.text);
        }
        return Integer.parseInt(value.text);
    }

    private static Map<String, String> addresses(Value value) {
        Map<String, String> addresses = new TreeMap<>();
        for (String item : items(value)) {
            String[] parts = item.split("\\s*=\\s*", -1);
            if (parts.length != 2 || !parts[1].matches("\\S+:[0-9]+")) {
                throw value.invalid("write id=host:port for each server, with commas between them, not " + item);
            }
            if (addresses.put(parts[0], parts[1]) != null) {
                throw value.invalid("server " + parts[0] + " is listed twice; give each its own id");
            }
        }
        return addresses;
    }

    private static String nearest(String name) {
        String lower = name.toLowerCase(Locale.ROOT);
        return NAMES.stream()
                .min(Comparator.comparingInt(known -> distance(lower, known)))
                .orElseThrow();
    }

    /** The Levenshtein distance. */
    private static int distance(String one, String other) {
        int[] row = new int[other.length() + 1];
        Arrays.setAll(row, column -> column);
        for (int i = 1; i <= one.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= other.length(); j++) {
                int replaced = diagonal + (one.charAt(i - 1) == other.charAt(j - 1) ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.min(replaced, 1 + Math.min(row[j], row[j - 1]));
            }
        }
        return row[other.length()];
    }
}
