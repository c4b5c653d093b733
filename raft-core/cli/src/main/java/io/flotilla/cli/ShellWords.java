package io.flotilla.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.stream.Collectors;

/** Prints arguments so that a shell passes them on unchanged. */
final class ShellWords {
    private ShellWords() {}

    static String join(List<String> arguments) {
        return arguments.stream().map(ShellWords::quote).collect(Collectors.joining(" "));
    }

    private static String quote(String word) {
        if (word.matches("[A-Za-z0-9_./:,@%+-][A-Za-z0-9_./:,@%+=-]*")) {
            return word;
        } else if (word.chars().noneMatch(Table::isControl)) {
            return "'" + word.replace("'", "'\\''") + "'";
        }
        // The terminal must not get a control character.
        return "$'" + Bytes.escape(word.getBytes(UTF_8)).replace("'", "\\'") + "'";
    }
}
