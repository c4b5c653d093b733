package io.flotilla.tidy;

import java.util.List;
import java.util.regex.Pattern;

/** Counts the lines of a Java file that hold code. Blank lines, comments and imports do not count. */
final class CodeLines {
    private static final String COMMENT = "//[^\\n]*|/\\*.*?\\*/";
    private static final String TEXT_BLOCK = "\"{3}(?:[^\"\\\\]++|\\\\.|\"(?!\"\"))*+\"{3}";
    private static final String STRING = "\"(?:[^\"\\\\]++|\\\\.)*+\"";
    private static final String CHARACTER = "'(?:[^'\\\\]|\\\\.)++'";
    /** Matches literals too, because a comment marker inside one does not start a comment. */
    private static final Pattern TOKEN =
            Pattern.compile(String.join("|", COMMENT, TEXT_BLOCK, STRING, CHARACTER), Pattern.DOTALL);

    /** The file's lines, with comments removed. */
    private final List<String> lines;

    CodeLines(SourceText file) {
        lines = TOKEN.matcher(file.text())
                .replaceAll(
                        token -> token.group().startsWith("/") ? token.group().replaceAll("[^\\n]+", "") : "$0")
                .lines()
                .toList();
    }

    long count() {
        return count(1, lines.size());
    }

    /** Counts from {@code firstLine} to {@code lastLine}, both inclusive and numbered from 1. */
    long count(int firstLine, int lastLine) {
        return lines.subList(firstLine - 1, lastLine).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("import "))
                .count();
    }
}
