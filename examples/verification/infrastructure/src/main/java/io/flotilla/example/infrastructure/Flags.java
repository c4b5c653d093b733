package io.flotilla.example.infrastructure;

import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import picocli.CommandLine;

/** Parses and checks the options of a benchmark or demo. Invalid options cause an {@link IllegalArgumentException}. */
public final class Flags {
    /** The description of a benchmark's {@code --dir}. */
    public static final String DIRECTORY = "Data directory on the disk to measure; deleted before and after the run.";

    private Flags() {}

    /** Sets the annotated fields of {@code options}. The last value of an option wins. Paths become absolute. */
    public static <T> T parse(T options, List<String> arguments) {
        try {
            parserOf(options)
                    .registerConverter(Path.class, Flags::toDirectory)
                    .registerConverter(boolean.class, Flags::toBoolean)
                    .parseArgs(arguments.toArray(String[]::new));
            return options;
        } catch (CommandLine.ParameterException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** As {@link #parse}, but paths and booleans follow picocli's rules, and an error ends with the usage. */
    public static <T> T parseWithUsage(T options, List<String> arguments) {
        CommandLine parser = parserOf(options);
        try {
            parser.parseArgs(arguments.toArray(String[]::new));
            return options;
        } catch (CommandLine.ParameterException e) {
            throw new IllegalArgumentException(e.getMessage() + "\n" + parser.getUsageMessage(), e);
        }
    }

    private static CommandLine parserOf(Object options) {
        return new CommandLine(options).setOverwrittenOptionsAllowed(true).setExpandAtFiles(false);
    }

    /**
     * Returns the result of {@code parser}. If the arguments are invalid, prints the error and the usage, and exits
     * with status 2.
     */
    public static <T> T parseOrExit(Class<T> type, Function<List<String>, T> parser, String[] arguments) {
        try {
            return parser.apply(List.of(arguments));
        } catch (IllegalArgumentException e) {
            System.err.println(e.getMessage());
            new CommandLine(type).usage(System.err);
            System.exit(2);
            throw e;
        }
    }

    /**
     * Parses a directory option. Rejects an empty path: it would select the working directory, which the run would then
     * delete.
     */
    private static Path toDirectory(String text) {
        if (text.isEmpty()) {
            throw new CommandLine.TypeConversionException("it must not be empty");
        }
        return Path.of(text).toAbsolutePath();
    }

    private static boolean toBoolean(String text) {
        if (!text.equals("true") && !text.equals("false")) {
            throw new CommandLine.TypeConversionException("it must be true or false");
        }
        return text.equals("true");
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
