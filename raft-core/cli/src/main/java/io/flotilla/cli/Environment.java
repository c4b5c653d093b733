package io.flotilla.cli;

import io.flotilla.server.settings.UnrenderedSetting;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** The variables of the tool's process. They supply the options that the command line leaves out. */
record Environment(Map<String, String> variables) implements CommandLine.IDefaultValueProvider {
    private static final Map<String, String> BY_OPTION = Map.of(
            "--seeds", "FLOTILLA_SEEDS",
            "--deployment", "FLOTILLA_DEPLOYMENT",
            "--settings", "FLOTILLA_SETTINGS",
            "--tls.ca", "FLOTILLA_CLIENT_CA",
            "--tls.cert", "FLOTILLA_CLIENT_CERT",
            "--tls.key", "FLOTILLA_CLIENT_KEY");
    /** The settings on which an offline command depends, after any prefix. */
    private static final Pattern OVERRIDE = Pattern.compile("\\w+_(DEPLOYMENT|ID|DIRECTORY|INITIAL_MEMBERS|BOOTSTRAP)");
    /** Variables of shells, systemd and cloud tools with the same endings. */
    private static final Pattern UNRELATED = Pattern.compile(
            "\\w*(SESSION|INVOCATION|KEY|CLIENT|ACCOUNT|PROJECT|RUN|JOB|BUILD)_ID|(RUNTIME|STATE|CACHE|LOGS|CONFIGURATION|CREDENTIALS)_DIRECTORY");

    static Environment of(CommandSpec command) {
        return (Environment) command.defaultValueProvider();
    }

    @Override
    public @Nullable String defaultValue(CommandLine.Model.ArgSpec argument) {
        String variable = argument instanceof OptionSpec option ? BY_OPTION.get(option.longestName()) : null;
        String value = variable == null ? null : variables.get(variable);
        if (value == null || value.isBlank()) {
            return null;
        }
        UnrenderedSetting.problem(value).ifPresent(problem -> {
            throw new CommandLine.ParameterException(
                    argument.command().commandLine(), "the variable " + variable + ": " + problem);
        });
        return value.strip();
    }

    /** The names of the variables that a server may read in place of its settings file. */
    List<String> likelyOverrides() {
        return variables.keySet().stream()
                .filter(name -> OVERRIDE.matcher(name).matches()
                        && !UNRELATED.matcher(name).matches()
                        && !BY_OPTION.containsValue(name))
                .sorted()
                .toList();
    }
}
