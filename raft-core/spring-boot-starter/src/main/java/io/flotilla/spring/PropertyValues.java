package io.flotilla.spring;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.io.Resource;
import org.springframework.core.io.ResourceLoader;
import org.springframework.util.ResourceUtils;
import org.springframework.util.unit.DataSize;

/** Converts the values that Spring Boot and a settings file spell differently. Both spellings are accepted. */
final class PropertyValues {
    private static final Logger LOG = LoggerFactory.getLogger(PropertyValues.class);

    /** A settings file has at most nine digits in a time. */
    private static final Duration MAX_IN_MILLIS = Duration.ofMillis(999_999_999);

    private PropertyValues() {}

    /** Returns the time as a settings file has it. */
    static String time(Property property) {
        Duration time = duration(property);
        return time.compareTo(MAX_IN_MILLIS) <= 0 ? time.toMillis() + "ms" : time.toSeconds() + "s";
    }

    static Duration duration(Property property) {
        String remedy = "write a time as a whole number with its unit, such as 500ms, 2s, 10m, 1h, 1d or PT2S";
        // Spring Boot would read check.interval=3600 as milliseconds.
        if (property.text().matches("[+-]?0*[1-9][0-9]*")) {
            throw property.refused(remedy);
        }
        Duration time = property.convert(property.text().replaceFirst("^([0-9]+) ", "$1"), Duration.class, remedy);
        if (time.isNegative() || time.toNanosPart() % 1_000_000 != 0) {
            throw property.refused("write a time of zero or more whole milliseconds");
        }
        return time;
    }

    /** Spring Boot's {@code MB} is a settings file's {@code MiB}. */
    static long bytes(Property property) {
        String remedy = "write a whole number of bytes, or a size such as 512MB or 4GiB";
        String text = property.text().replaceFirst("^([0-9]+) ?([KMGT])iB?$", "$1$2B");
        DataSize size = property.convert(text, DataSize.class, remedy);
        if (size.isNegative()) {
            throw property.refused(remedy);
        }
        return size.toBytes();
    }

    static String directory(Property property) {
        if (property.text().startsWith(ResourceUtils.CLASSPATH_URL_PREFIX)) {
            throw property.refused("the server writes to this directory, so it must be a path or a file: URL");
        }
        Path path = path(property);
        for (Path part = path; part != null; part = part.getParent()) {
            if (Files.isRegularFile(part)) {
                throw property.invalid(part.toAbsolutePath() + " is a file; name a directory");
            }
        }
        return path.toString();
    }

    /** The transport reads only files, so a resource inside a jar is copied to one that only its owner can read. */
    static String file(Property property, ResourceLoader resources) {
        if (!property.text().startsWith(ResourceUtils.CLASSPATH_URL_PREFIX)) {
            Path path = path(property);
            if (!Files.isReadable(path)) {
                throw property.invalid("cannot read " + path.toAbsolutePath() + "; check the path and its permissions");
            }
            return path.toString();
        }
        Resource resource = resources.getResource(property.text());
        try {
            return (resource.isFile() ? resource.getFile().toPath() : copyOf(resource)).toString();
        } catch (IOException e) {
            throw property.invalid("cannot read " + property.text() + ": " + e.getMessage() + "; check its name");
        }
    }

    private static Path copyOf(Resource resource) throws IOException {
        try (InputStream in = resource.getInputStream()) {
            Path copy = Files.createTempFile("flotilla-", ".pem");
            copy.toFile().deleteOnExit();
            try (OutputStream out = Files.newOutputStream(copy)) { // Files.copy would replace the permissions
                in.transferTo(out);
            }
            return copy;
        }
    }

    private static Path path(Property property) {
        String text = property.text();
        try {
            Path literal = Path.of(text);
            if (!text.startsWith(ResourceUtils.FILE_URL_PREFIX)) {
                if (text.contains("://")) {
                    throw property.refused("write a path or a file: URL");
                }
                return literal;
            } else if (Files.exists(literal)) {
                LOG.warn(
                        "{} stays {}, because release 0.9 has read this URL as a path; to use the URL, stop the server"
                                + " and move the data there",
                        property.name(),
                        literal.toAbsolutePath());
                return literal;
            }
            return ResourceUtils.getFile(text).toPath();
        } catch (InvalidPathException | IOException e) {
            throw property.refused("write a path or a file: URL");
        }
    }
}
