package io.flotilla.codec;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Reads a resource with lines of the form {@code name: hexadecimal bytes}. */
final class GoldenFile {
    private GoldenFile() {}

    static Map<String, byte[]> read(String file) {
        Map<String, byte[]> values = new TreeMap<>();
        try (InputStream in =
                Objects.requireNonNull(GoldenFile.class.getResourceAsStream(file), "no resource " + file)) {
            new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.isBlank() && !line.startsWith("#"))
                    .map(line -> line.split(":", 2))
                    .forEach(parts -> values.put(parts[0], HexFormat.of().parseHex(parts[1].replace(" ", ""))));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return values;
    }
}
