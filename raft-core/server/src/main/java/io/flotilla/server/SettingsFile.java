package io.flotilla.server;

import io.flotilla.ClientAccess;
import io.flotilla.FlotillaException;
import io.flotilla.server.settings.InvalidSettings;
import io.flotilla.server.settings.Spelling;
import io.flotilla.server.settings.TextFile;
import io.flotilla.transport.NettyTransportConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads {@link ServerSettings} from a file and the environment, or from a map. It refuses whatever it could misread.
 * Release 0.7 has accepted some such values in a file, so those are only <i>doubts</i>: a server whose directory exists
 * keeps their literal meaning, with a warning.
 */
final class SettingsFile {
    static final List<String> NAMES = List.of(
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
            "allow.rollback",
            "tls.ca",
            "tls.certificate",
            "tls.key",
            "insecure",
            "clients.readers",
            "clients.writers",
            "clients.admins",
            "monitor.listen",
            "election.timeout",
            "replace.after",
            "check.interval",
            "log.budget.bytes");

    /** An application of an earlier release may use the variables of these settings for itself. */
    private static final List<String> SINCE_08 = List.of(
            "bootstrap", "monitor.listen", "election.timeout", "replace.after", "check.interval", "log.budget.bytes");

    private static final String VARIABLE = "the variable ";

    /** Begins a message that is not about one value: the file, or the prefix of a map. */
    private final String source;

    private final Map<String, SettingValue> values = new TreeMap<>();

    private final List<String> doubts = new ArrayList<>();

    private SettingsFile(String source) {
        this.source = source;
    }

    static ServerSettings.Builder read(Path file, String prefix, Map<String, String> environment) {
        SettingsFile settings = new SettingsFile(file.toString());
        settings.readLines(file);
        if (!prefix.isEmpty()) {
            new TreeMap<>(environment).forEach((variable, text) -> settings.readVariable(prefix, variable, text));
        }
        settings.values.values().forEach(SettingValue::requireRendered);
        return settings.toBuilder();
    }

    static ServerSettings read(Map<String, String> entries, String prefix) {
        SettingsFile settings = new SettingsFile(prefix.isEmpty() ? "the settings" : "the settings " + prefix + "*");
        new TreeMap<>(entries).forEach((key, text) -> {
            if (key.startsWith(prefix)) {
                String name = key.substring(prefix.length());
                settings.readEntry(new SettingValue(
                        name, Objects.requireNonNullElse(text, "").strip(), key, Path.of("")));
            }
        });
        settings.values.values().forEach(SettingValue::requireRendered);
        ServerSettings.Builder builder = settings.toBuilder();
        settings.refuseDoubts(); // no release has accepted them in a map
        try {
            return builder.build();
        } catch (FlotillaException.InvalidRequest e) {
            throw InvalidSettings.error(settings.source + ": " + e.getMessage(), InvalidSettings.of(e));
        }
    }

    private void readEntry(SettingValue value) {
        if (!NAMES.contains(value.name())) {
            throw unknown(value);
        }
        values.put(value.name(), value);
    }

    private static FlotillaException unknown(SettingValue value) {
        String suggestion = meant(value.name().toLowerCase(Locale.ROOT))
                .map(known -> "; did you mean " + known + "?")
                .orElse(".");
        return value.invalid("unknown setting" + suggestion + " The settings are " + NAMES);
    }

    private void readLines(Path file) {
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
            SettingValue value = new SettingValue(
                    name, line.substring(equals + 1).strip(), place + ", " + Json.printable(name), base);
            if (equals < 1) {
                throw new FlotillaException.InvalidRequest(place + ": write name = value, or begin a comment with #");
            } else if (!NAMES.contains(name)) {
                throw unknown(value);
            } else if (value.text().matches("(.*\\s)?(#|;|//).*")
                    || (value.text().contains("#") && !isPath(name))) {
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
        SettingValue value = new SettingValue(name, text.strip(), VARIABLE + variable, Path.of(""));
        if (NAMES.contains(name)) {
            override(name, value);
        } else if (name.startsWith(".") && NAMES.contains(name.substring(1))) {
            doubts.add(value.describe(
                    "it is ignored, because the prefix is " + prefix + "; use the prefix " + prefix + "_"));
        } else {
            meant(name)
                    .filter(known -> isAbbreviation(name, known) || Spelling.isTypo(name, known))
                    .ifPresent(known -> {
                        String problem = "unknown setting; did you mean " + prefix
                                + known.toUpperCase(Locale.ROOT).replace('.', '_') + "?";
                        if (Spelling.isTypo(name, known) && !SINCE_08.contains(known)) {
                            throw value.invalid(problem);
                        }
                        doubts.add(value.describe(problem));
                    });
        }
    }

    private void override(String name, SettingValue value) {
        SettingValue before = values.get(name);
        if (value.text().isEmpty() && before != null && !before.text().isEmpty()) {
            String problem = "it is empty, which erases the value of " + before.origin()
                    + "; unset the variable, or remove that line";
            if (SINCE_08.contains(name)) {
                throw value.invalid(problem);
            }
            doubts.add(value.describe(problem));
            values.remove(name);
        } else if (!value.text().isEmpty()) {
            values.put(name, value);
        } else if (before == null) {
            doubts.add(value.describe("it is empty, which means the default; give it a value, or unset it"));
        }
    }

    private ServerSettings.Builder toBuilder() {
        Path directory = path("directory");
        if (directory == null) {
            refuseDoubts();
            throw new FlotillaException.InvalidRequest(
                    source + ": directory is not set; name one for the server's data");
        }
        values.values().stream()
                .filter(value -> value.text().matches("[\"'].*"))
                .findFirst()
                .ifPresent(value -> {
                    throw value.invalid("the value is in quotes; remove them");
                });
        ServerSettings.Builder settings = ServerSettings.builder(directory);
        ifSet("deployment", value -> settings.deployment(value.text()));
        ifSet("id", value -> settings.id(value.text()));
        ifSet(
                "allow.rollback",
                value -> settings.allowRollback(value.oneOf("true", "false").equals("true")));
        ifSet("state.directory", value -> settings.stateDirectory(value.path()));
        ifSet("listen", value -> settings.listenAddress(value.text()));
        ifSet("advertise", value -> settings.advertisedAddress(value.text()));
        ifSet("initial.members", value -> settings.initialMembers(addresses(value)));
        ifSet("seeds", value -> settings.seeds(addresses(value)));
        ifSet(
                "bootstrap",
                value -> settings.bootstrap(ServerSettings.BootstrapMode.valueOf(
                        value.oneOf("auto", "manual").toUpperCase(Locale.ROOT))));
        ifSet("monitor.listen", value -> settings.monitorAddress(value.text()));
        ifSet("election.timeout", value -> settings.electionTimeout(value.duration()));
        ifSet("replace.after", value -> settings.replaceAfter(value.duration()));
        ifSet("check.interval", value -> settings.checkInterval(value.duration()));
        ifSet("log.budget.bytes", value -> settings.logBudgetBytes(value.bytes()));
        ifSet("replicas", value -> settings.replicas(value.number()));
        ifSet("zone", value -> settings.zone(value.text()));
        values.values()
                .forEach(value ->
                        Optional.ofNullable(value.doubt()).map(value::describe).ifPresent(doubts::add));
        if (!Files.exists(directory.normalize().resolve(ServerRecord.NAME))) {
            refuseDoubts();
        }
        return settings.doubts(doubts)
                .transport(transport())
                .roles(ClientAccess.readers(list("clients.readers"))
                        .writers(list("clients.writers"))
                        .admins(list("clients.admins")));
    }

    private void refuseDoubts() {
        if (!doubts.isEmpty()) {
            throw new FlotillaException.InvalidRequest(String.join(". ", doubts));
        }
    }

    private NettyTransportConfig transport() {
        Path ca = file("tls.ca");
        Path certificate = file("tls.certificate");
        Path key = file("tls.key");
        SettingValue insecure = values.get("insecure");

        boolean plaintext = insecure != null && insecure.oneOf("true", "false").equals("true");
        if (ca == null && certificate == null && key == null) {
            return plaintext ? NettyTransportConfig.plaintext() : NettyTransportConfig.loopback();
        }
        if (ca == null || certificate == null || key == null || plaintext) {
            throw new FlotillaException.InvalidRequest(
                    source + ": TLS needs all of tls.ca, tls.certificate and tls.key, and insecure must be off");
        }
        return NettyTransportConfig.mutualTls(ca, certificate, key);
    }

    private void ifSet(String name, Consumer<SettingValue> action) {
        SettingValue value = values.get(name);
        if (value != null) {
            try {
                action.accept(value);
            } catch (FlotillaException e) {
                if (!SINCE_08.contains(name) || !value.origin().startsWith(VARIABLE)) {
                    throw e;
                }
                doubts.add(String.valueOf(e.getMessage()));
            }
        }
    }

    private String[] list(String name) {
        SettingValue value = values.get(name);
        return value == null ? new String[0] : value.items();
    }

    private @Nullable Path file(String name) {
        SettingValue value = values.get(name);
        return value == null ? null : value.file();
    }

    private @Nullable Path path(String name) {
        SettingValue value = values.get(name);
        return value == null ? null : value.path();
    }

    private static boolean isPath(String name) {
        return name.endsWith("directory") || name.startsWith("tls.");
    }

    private Map<String, String> addresses(SettingValue value) {
        Map<String, String> addresses = value.addresses();
        if (Set.copyOf(addresses.values()).size() < addresses.size()) {
            doubts.add(value.describe("two servers have the same address; give each its own"));
        }
        return addresses;
    }

    /** The setting that a name abbreviates, such as {@code tls.cert} or {@code state.dir}, or else misspells. */
    private static Optional<String> meant(String name) {
        return NAMES.stream()
                .filter(known -> isAbbreviation(name, known))
                .findFirst()
                .or(() -> Spelling.suggest(name, NAMES));
    }

    private static boolean isAbbreviation(String name, String known) {
        return name.contains(".") && known.startsWith(name);
    }
}
