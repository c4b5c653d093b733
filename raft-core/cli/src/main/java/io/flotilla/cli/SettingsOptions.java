package io.flotilla.cli;

import io.flotilla.FlotillaException;
import io.flotilla.server.ServerSettings;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that name a server by its settings. */
final class SettingsOptions {
    @Option(names = "--settings", paramLabel = "FILE", description = "A server's settings file (FLOTILLA_SETTINGS).")
    @Nullable
    Path file;

    @Option(
            names = "--env-prefix",
            paramLabel = "PREFIX",
            description = "Let variables with this prefix override that file, as they do for the server.")
    String prefix = "";

    ServerSettings load() {
        if (file == null) {
            throw new FlotillaException.InvalidRequest("name the stopped server's settings file with --settings");
        }
        return ServerSettings.load(file, prefix);
    }

    /** Loads the settings for a command on a server's directory, and says which directory that is. */
    ServerSettings loadStopped(Action command) {
        ServerSettings settings = load();
        command.progress("Server " + settings.id() + " of " + settings.deployment() + ": directory "
                + settings.directory() + ", state directory " + settings.stateDirectory());
        List<String> overrides = Environment.of(command.spec).likelyOverrides();
        if (!command.isGiven("--env-prefix") && !overrides.isEmpty()) {
            command.progress("warning: the variables " + overrides + " look like overrides of " + file
                    + ", and are ignored; if the server reads them, repeat this with --env-prefix");
        }
        return settings;
    }
}
