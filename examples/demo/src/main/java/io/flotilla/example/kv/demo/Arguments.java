package io.flotilla.example.kv.demo;

import java.util.List;
import picocli.CommandLine;

/** Parses and checks the options of a driver. Invalid options cause an {@link IllegalArgumentException}. */
public final class Arguments {
    private Arguments() {}

    /**
     * Sets the annotated fields of {@code options}. The last value of an option wins, so users can override a script's.
     */
    public static <T> T parse(T options, List<String> arguments) {
        CommandLine parser =
                new CommandLine(options).setOverwrittenOptionsAllowed(true).setExpandAtFiles(false);
        try {
            parser.parseArgs(arguments.toArray(String[]::new));
            return options;
        } catch (CommandLine.ParameterException e) {
            throw new IllegalArgumentException(e.getMessage() + "\n" + parser.getUsageMessage(), e);
        }
    }

    /** Checks that an option is within {@code [low, high]}. */
    public static void requireWithin(String name, long value, long low, long high) {
        require(value >= low && value <= high, name + " must be within " + low + ".." + high + ", not " + value);
    }

    /** Fails with {@code message} unless {@code condition} holds. */
    public static void require(boolean condition, String message) {
        if (!condition) {
            throw new IllegalArgumentException(message);
        }
    }
}
