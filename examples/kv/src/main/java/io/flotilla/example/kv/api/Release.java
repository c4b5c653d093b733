package io.flotilla.example.kv.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/** The release of this program. */
public final class Release {
    /** The project's version, such as 0.4.0. The build writes it into a resource. */
    public static final String VERSION = readVersion();

    /** The header in which a joining node names its release. A node that lacks it is too old to join. */
    public static final String HEADER = "flotilla-release";

    private Release() {}

    private static String readVersion() {
        try (InputStream in = requireNonNull(Release.class.getResourceAsStream("version.txt"), "version.txt")) {
            return new String(in.readAllBytes(), UTF_8).strip();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
