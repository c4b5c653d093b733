package io.flotilla.tidy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The rules. Each is a function from a file to its violations. */
final class TidyRules {
    static final int MAX_FILE_LINES = 600;
    static final int MAX_METHOD_LINES = 70;
    static final int MAX_FIELDS = 30;
    static final int MAX_METHODS = 60;
    static final int MAX_COMMENT_COLUMNS = 120;

    /** The names that are allowed at the top of the repository, besides dot-files and build output. */
    static final Set<String> TOP_LEVEL = new TreeSet<>(Set.of(
            "pom.xml", "README.md", "raft-core", "raft-transport", "raft-logdb", "statemachine", "examples", "target"));

    // Written so that this file does not find itself.
    private static final Pattern UNFINISHED = Pattern.compile("\\b(TO" + "DO|FIX" + "ME|XX" + "X)\\b");
    private static final Pattern DISABLED = Pattern.compile("@Dis" + "abled\\b");
    private static final Pattern SLEEP =
            Pattern.compile("\\bThread\\s*\\.\\s*sle" + "ep\\b|\\bTimeUnit\\.\\w+\\.sle" + "ep\\b");
    /** The formatter wraps code, but not Javadoc. */
    private static final Pattern LONG_COMMENT =
            Pattern.compile("^(?=.{" + (MAX_COMMENT_COLUMNS + 1) + "})\\s*(//|/\\*|\\*)");

    private static final Pattern MACHINE_PATH =
            Pattern.compile("(?<![\\w.])/(wo" + "rk|fa" + "rm|ro" + "ot|ho" + "me)/");

    private TidyRules() {}

    /** Everything that is wrong in one file. */
    static List<Finding> check(SourceText file) {
        List<Finding> findings = new ArrayList<>();
        matches(file, "machine-path", MACHINE_PATH, "names a path of one machine", findings);
        if (file.isHandwrittenJava()) {
            CodeLines code = new CodeLines(file);
            long lines = code.count();
            if (lines > MAX_FILE_LINES) {
                findings.add(new Finding(
                        "file-length",
                        file.path(),
                        lines + " lines of code, at most " + MAX_FILE_LINES + ": split it"));
            }
            JavaMethods parsed = JavaMethods.of(file);
            for (JavaMethods.Type type : parsed.types) {
                String place = file.path() + "#" + type.name();
                if (type.fields() > MAX_FIELDS) {
                    findings.add(new Finding("field-count", place, type.fields() + " fields, at most " + MAX_FIELDS));
                }
                if (type.methods() > MAX_METHODS) {
                    findings.add(
                            new Finding("method-count", place, type.methods() + " methods, at most " + MAX_METHODS));
                }
            }
            for (JavaMethods.Method method : parsed.methods) {
                long methodLines = code.count(method.firstLine(), method.lastLine());
                if (methodLines > MAX_METHOD_LINES) {
                    findings.add(new Finding(
                            "method-length",
                            file.path() + "#" + method.name(),
                            methodLines + " lines of code, at most " + MAX_METHOD_LINES));
                }
            }
            matches(
                    file,
                    "comment-width",
                    LONG_COMMENT,
                    "exceeds " + MAX_COMMENT_COLUMNS + " columns; wrap it",
                    findings);
            matches(file, "unfinished", UNFINISHED, "marks unfinished work; do it or open an issue", findings);
            matches(file, "disabled-test", DISABLED, "switches a test off; fix or delete it", findings);
            if (file.isTestCode()) {
                matches(file, "sleep-in-test", SLEEP, "sleeps; wait for a condition with a deadline", findings);
            }
        }
        return findings;
    }

    /** Entries of the root that do not belong there. */
    static List<Finding> checkTopLevel(Path root) {
        try (Stream<Path> entries = Files.list(root)) {
            return entries.map(entry -> String.valueOf(entry.getFileName()))
                    .filter(name -> !name.startsWith(".") && !TOP_LEVEL.contains(name))
                    .sorted()
                    .map(name -> new Finding("top-level", name, "does not belong at the top"))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void matches(
            SourceText file, String rule, Pattern pattern, String complaint, List<Finding> findings) {
        List<String> lines = file.lines();
        for (int i = 0; i < lines.size(); i++) {
            if (pattern.matcher(lines.get(i)).find()) {
                findings.add(new Finding(rule, file.path(), "line " + (i + 1) + " " + complaint));
            }
        }
    }
}
