package io.flotilla.example.kv.cli;

import io.flotilla.cli.Table;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** Finds and describes an invalid command line, without quoting a token. */
final class UsageErrors {
    private static final String DASH_REMEDY = "put -- before a key or value that begins with a dash";

    private UsageErrors() {}

    /** Help exits with 0, so a script would not notice if its key or value were taken for the help option. */
    static void refuseAmbiguousHelp(ParseResult parsed) {
        ParseResult command = parsed.subcommand();
        if (command != null
                && command.isUsageHelpRequested()
                && !(command.matchedPositionals().isEmpty()
                        && command.unmatched().isEmpty())) {
            throw new ParameterException(
                    command.commandSpec().commandLine(), "-h and --help take no other arguments; " + DASH_REMEDY);
        }
    }

    /**
     * Describes the first argument in which the JVM has replaced bytes that it could not decode; null if there is none.
     */
    static @Nullable String findUndecodable(List<String> arguments) {
        for (int i = 0; i < arguments.size(); i++) {
            if (arguments.get(i).indexOf('\ufffd') >= 0 && !wasTyped(arguments.get(i))) {
                return "argument " + (i + 1)
                        + " is not valid UTF-8; convert it, or give a binary value on standard input";
            }
        }
        return null;
    }

    /** Whether this process was started with exactly this argument; false if the system does not tell. */
    private static boolean wasTyped(String argument) {
        try {
            return Files.readString(Path.of("/proc/self/cmdline")).contains('\0' + argument + '\0');
        } catch (IOException e) {
            return false; // also if any argument is not UTF-8
        }
    }

    static String describe(ParameterException error, List<String> arguments) {
        List<String> unmatched = error instanceof UnmatchedArgumentException unknown
                ? unknown.getUnmatched()
                : error.getCommandLine().getUnmatchedArguments();
        // An unknown option may be a misspelled --token or a secret value, so only its name is shown.
        List<String> options = unmatched.stream()
                .filter(argument -> argument.startsWith("-"))
                .map(argument -> argument.startsWith("--")
                        ? argument.split("[=\\s]", 2)[0]
                        : argument.replaceFirst("(?s)(?<=^..).+", "..."))
                .toList();
        if (!options.isEmpty()) {
            return Table.printable("Unknown option: '" + options.get(0) + "'; " + DASH_REMEDY);
        }
        String message = String.valueOf(error.getMessage());
        if (message.startsWith("Expected parameter for option '--token'")) {
            return "--token needs a value; give one that looks like an option in FLOTILLA_TOKEN or --token.file";
        }
        for (int i = 0; i < arguments.size(); i++) {
            String argument = arguments.get(i);
            if (argument.startsWith("--token=")) {
                message = message.replace(argument, "--token=...");
            } else if (argument.equals("--token") && i + 1 < arguments.size()) {
                message = message.replace("'" + arguments.get(i + 1) + "'", "'...'");
            }
        }
        return Table.printable(message);
    }
}
