package io.flotilla.shards.testkit;

import io.flotilla.entities.Entities;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Fails a test if a build could not read what an earlier one has stored or sent.
 *
 * <pre>{@code
 * EntitySchema.check(Entities.of(new Account()), Path.of("entities.schema"));
 * }</pre>
 */
public final class EntitySchema {
    private static final String REMOVED = ": removed";
    private static final String BYTE_ORDER_MARK = "\uFEFF";

    private EntitySchema() {}

    /**
     * Compares the entities' {@linkplain Entities#schema schema} with a file, which you commit. Each line of the file
     * must still hold, unless {@link io.flotilla.json.Removed} declares that its field is gone. If only that or
     * additions differ, or the file does not exist, the file is written. To accept an incompatible change, delete its
     * lines.
     *
     * <p>A new field of a nested record must have its default in {@link io.flotilla.entities.Entity#initialState},
     * because stored states read that default.
     *
     * <p>A second file, whose name adds {@code .lists}, names the lists, if there are any. None may become a set. In
     * both files, a byte order mark, spaces around a line, blank lines and CRLF change nothing.
     *
     * @throws AssertionError with the lines that no longer hold. The files are then unchanged
     * @throws UncheckedIOException if the file cannot be read or written
     */
    public static void check(Entities entities, Path file) {
        List<String> current = entities.schema();
        try {
            List<String> committed = read(file);
            List<String> broken = committed.stream()
                    .filter(line -> !current.contains(line) && !isRemoved(line, current))
                    .toList();
            if (!broken.isEmpty()) {
                throw new AssertionError("this build has renamed, retyped or removed what " + file + " lists:\n  "
                        + String.join("\n  ", broken)
                        + "\nKeep a stored name with @StoredAs, or declare a removed field with @Removed. If no stored"
                        + " value, pending message, timer or client has it, delete its line from that file");
            }
            checkInitialFields(entities.schemaInitialFields(), file, committed);
            checkLists(entities.schemaLists(), file.resolveSibling(file.getFileName() + ".lists"), committed, current);
            if (!committed.equals(current)) {
                write(file, current);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot use the schema file " + file, e);
        }
    }

    /** A nested record omits its defaults, so a stored one cannot tell an absent field from a zero. */
    private static void checkInitialFields(List<String> fields, Path file, List<String> committed) {
        List<String> ignored = fields.stream()
                .filter(field -> field.indexOf('.', field.indexOf(' ')) < field.lastIndexOf('.'))
                .filter(field -> committed.contains(field.substring(0, field.lastIndexOf('.')) + ": record"))
                .filter(field -> committed.stream().noneMatch(line -> isAbout(line, field)))
                .toList();
        if (!ignored.isEmpty()) {
            throw new AssertionError("initialState() gives a value to these new fields of nested records:\n  "
                    + String.join("\n  ", ignored)
                    + "\nStored states would read zero, false, empty or null instead. Put each field at the top of the"
                    + " state. If no stored state has its record, delete the record's line from " + file);
        }
    }

    private static void checkLists(List<String> lists, Path file, List<String> oldSchema, List<String> newSchema)
            throws IOException {
        List<String> committed = read(file);
        List<String> sets = committed.stream()
                .filter(name -> !lists.contains(name) && isCollection(name, oldSchema) && isCollection(name, newSchema))
                .toList();
        if (!sets.isEmpty()) {
            throw new AssertionError("this build has a set where " + file + " names a list:\n  "
                    + String.join("\n  ", sets)
                    + "\nA set drops the duplicates and the order. Add a new field, or delete the line from that file");
        } else if (!committed.equals(lists)) {
            write(file, lists);
        }
    }

    private static boolean isCollection(String name, List<String> schema) {
        return schema.stream().anyMatch(line -> line.startsWith(name + "[]"));
    }

    private static List<String> read(Path file) throws IOException {
        String text = Files.exists(file) ? Files.readString(file) : "";
        return text.replace(BYTE_ORDER_MARK, "")
                .lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty())
                .toList();
    }

    private static void write(Path file, List<String> lines) throws IOException {
        Files.writeString(file, lines.isEmpty() ? "" : String.join("\n", lines) + "\n");
    }

    /** Whether the line is about a removed field, or about something within one. */
    private static boolean isRemoved(String line, List<String> current) {
        return current.stream()
                .filter(each -> each.endsWith(REMOVED))
                .map(each -> each.substring(0, each.length() - REMOVED.length()))
                .anyMatch(path -> isAbout(line, path));
    }

    private static boolean isAbout(String line, String path) {
        return line.length() > path.length()
                && line.startsWith(path)
                && ":.[{".indexOf(line.charAt(path.length())) >= 0;
    }
}
