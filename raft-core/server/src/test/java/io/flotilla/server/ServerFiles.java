package io.flotilla.server;

import io.flotilla.FlotillaException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.agrona.IoUtil;

/** Reads arbitrary bytes as the files that operators edit and copy. Any exception but the typed refusal escapes. */
final class ServerFiles {
    private ServerFiles() {}

    static Optional<ServerSettings> settings(byte[] bytes) throws IOException {
        Path file = Files.write(Files.createTempFile("settings", ".conf"), bytes);
        try {
            return Optional.of(ServerSettings.load(file, ""));
        } catch (FlotillaException.InvalidRequest e) {
            return Optional.empty();
        } finally {
            Files.delete(file);
        }
    }

    /** The checksum is right, so that the parser gets the bytes. */
    static Optional<Backup> manifest(byte[] bytes) throws IOException {
        Path directory = Files.createTempDirectory("backup");
        try {
            Files.write(directory.resolve(Backup.MANIFEST), bytes);
            Files.write(directory.resolve(Backup.CHECKSUM), Backup.checksumOf(bytes));
            return Optional.of(Backup.verify(directory, line -> {}));
        } catch (FlotillaException.BadSnapshot e) {
            return Optional.empty();
        } finally {
            IoUtil.delete(directory.toFile(), false);
        }
    }
}
