package io.flotilla.example.infrastructure;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * A file to which the sinks of several server processes append, so that a check sees all deliveries in their order.
 * Thread safe.
 */
public record Feed(Path file) {
    /** @param timeNs of {@link System#nanoTime}, which all processes of a Linux machine share */
    public record Delivery(long timeNs, String text) {}

    /** Returns the feed beside a server's settings file. */
    public static Feed beside(Path settings) {
        return new Feed(settings.resolveSibling("feed.log"));
    }

    /** Appends a text without line breaks. One system call writes it, so it survives a kill of the process. */
    public void append(String text) {
        try {
            Files.writeString(
                    file,
                    "\n" + System.nanoTime() + " " + text + ";",
                    UTF_8,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns all deliveries, without a write that a kill has cut short. */
    public List<Delivery> read() throws IOException {
        return !Files.exists(file)
                ? List.of()
                : Files.readAllLines(file).stream()
                        .filter(line -> line.endsWith(";"))
                        .map(line -> line.substring(0, line.length() - 1).split(" ", 2))
                        .map(fields -> new Delivery(Long.parseLong(fields[0]), fields[1]))
                        .toList();
    }
}
