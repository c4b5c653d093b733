package io.flotilla.server.settings;

import io.flotilla.statemachine.directory.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Recognizes a value that a template or an editor has left unfinished. Every reader of settings refuses such a value.
 * Each method returns the problem with its remedy, or nothing if the value is rendered.
 */
public final class UnrenderedSetting {
    /** An apostrophe within a word is no quote. */
    private static final Pattern TYPOGRAPHIC_QUOTE =
            Pattern.compile("[\u00ab\u00bb\u2018\u201a\u201c\u201d\u201e]|(?<!\\p{L})\u2019|\u2019(?!\\p{L})");

    /** Narrow, so that a random secret does not match. */
    private static final Pattern PLACEHOLDER = Pattern.compile("\\$[A-Z][A-Z0-9_]*|%[A-Z][A-Z0-9_]*%|@[a-z][a-z._-]*@");

    private UnrenderedSetting() {}

    /**
     * Finds an empty value, <code>${</code>, <code>{{</code>, {@code <no value>}, typographic quotes, and a value that
     * is wholly {@code $NAME}, {@code %NAME%} or <code>&#64;name&#64;</code>. The problem never quotes the value, which
     * may be a secret.
     */
    public static Optional<String> problem(String text) {
        if (text.isBlank()) {
            return Optional.of("it is empty; give it a value, or remove it");
        }
        if (text.contains("${")) {
            return Optional.of("variables are not expanded, and it has ${; write the value itself");
        }
        if (text.contains("{{")) {
            return Optional.of("templates are not expanded, and it has {{; write the value itself");
        }
        if (text.contains("<no value>")) {
            return Optional.of(
                    "a template has not expanded a variable, and has left <no value>; write the value itself");
        }
        if (PLACEHOLDER.matcher(text.strip()).matches()) {
            return Optional.of(
                    "variables are not expanded, and it has the form $NAME, %NAME% or @name@; write the value itself");
        }
        return TYPOGRAPHIC_QUOTE.matcher(text).find()
                ? Optional.of("it has typographic quotes; remove them")
                : Optional.empty();
    }

    /**
     * As {@link #problem}, for a directory of data. If a directory with the literal name has any, the remedy is to move
     * it first. Blocks to look.
     *
     * @param base where a relative path starts
     */
    public static Optional<String> problemOfDirectory(String text, Path base) {
        return problem(text)
                .map(problem -> text.isBlank() || !holdsData(text, base)
                        ? problem
                        : problem + ". The directory " + base.resolve(text).toAbsolutePath()
                                + " holds data: move it to the right path first, or the next start will have none");
    }

    private static boolean holdsData(String text, Path base) {
        try {
            Path literal = base.resolve(text);
            return Files.isDirectory(literal) && !Directories.namesIn(literal).isEmpty();
        } catch (InvalidPathException e) {
            return false;
        } catch (IOException e) {
            return true; // it exists, and cannot be listed
        }
    }
}
