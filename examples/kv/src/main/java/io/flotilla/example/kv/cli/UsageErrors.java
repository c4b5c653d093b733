package io.flotilla.example.kv.cli;

import java.util.List;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Describes an invalid command line without quoting a token. */
final class UsageErrors {
    private UsageErrors() {}

    static String describe(ParameterException error, List<String> arguments) {
        if (error instanceof UnmatchedArgumentException unmatched) {
            // An unknown option may be a misspelled --token, so its value is omitted.
            List<String> options = unmatched.getUnmatched().stream()
                    .filter(argument -> argument.startsWith("-"))
                    .map(argument -> argument.split("=", 2)[0])
                    .toList();
            if (!options.isEmpty()) {
                return Table.printable("Unknown option: '" + options.get(0) + "'");
            }
        }
        String message = String.valueOf(error.getMessage());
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
