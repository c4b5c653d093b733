package io.flotilla.compatibility;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** Data directories written by released versions. An archive is never regenerated; each release adds its own. */
public final class ReleasedArchive {
    private ReleasedArchive() {}

    /** Unpacks the resource {@code released/NAME.zip} into {@code directory}. */
    public static void unpack(String name, Path directory) throws IOException {
        String resource = "/released/" + name + ".zip";
        InputStream archive = Objects.requireNonNull(ReleasedArchive.class.getResourceAsStream(resource), resource);
        try (ZipInputStream in = new ZipInputStream(archive)) {
            for (ZipEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
                Path file = directory.resolve(entry.getName());
                if (entry.isDirectory()) {
                    Files.createDirectories(file);
                } else {
                    Files.createDirectories(Objects.requireNonNull(file.getParent()));
                    Files.copy(in, file);
                }
            }
        }
    }
}
