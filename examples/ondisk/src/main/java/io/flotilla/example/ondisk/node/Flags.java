package io.flotilla.example.ondisk.node;

import io.flotilla.server.settings.UnrenderedSetting;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Flags in the style of Go: {@code -name value} or {@code -name=value}, with one or two dashes. Invalid flags cause an
 * {@link IllegalArgumentException}.
 */
public final class Flags {
    private final CommandSpec spec = CommandSpec.create();

    private Flags() {}

    /**
     * Reads a command line.
     *
     * @param defaults every flag with its default; empty if it must be given
     */
    public static Flags parse(List<String> arguments, Map<String, String> defaults) {
        Flags flags = new Flags();
        defaults.forEach((name, value) -> flags.spec.addOption(OptionSpec.builder("-" + name, "--" + name)
                .type(String.class)
                .initialValue(value)
                .build()));
        try {
            new CommandLine(flags.spec)
                    .setOverwrittenOptionsAllowed(true)
                    .setExpandAtFiles(false)
                    .parseArgs(arguments.toArray(String[]::new));
        } catch (CommandLine.ParameterException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
        for (String name : defaults.keySet()) {
            if (flags.text(name).isEmpty()) {
                throw new IllegalArgumentException("-" + name + " must be given");
            }
            String text = flags.text(name);
            Optional<String> found = name.equals("dir")
                    ? UnrenderedSetting.problemOfDirectory(text, Path.of(""))
                    : UnrenderedSetting.problem(text);
            found.ifPresent(problem -> {
                throw new IllegalArgumentException("-" + name + ": " + problem);
            });
        }
        return flags;
    }

    public String text(String name) {
        return spec.findOption(name).getValue();
    }

    /** The value of a flag that is a number within {@code [lowest, highest]}. */
    public int number(String name, int lowest, int highest) {
        return number("-" + name, text(name), lowest, highest);
    }

    /** Parses a number within {@code [lowest, highest]}. {@code what} names it in the error. */
    public static int number(String what, String text, int lowest, int highest) {
        if (text.matches("[0-9]{1,9}")) {
            int number = Integer.parseInt(text);
            if (number >= lowest && number <= highest) {
                return number;
            }
        }
        throw new IllegalArgumentException(
                what + " must be a number within " + lowest + ".." + highest + ", not \"" + text + "\"");
    }
}
