package io.flotilla.example.chaos.service;

import io.flotilla.example.infrastructure.ChildJvm;
import io.flotilla.example.infrastructure.ChildProcess;
import io.flotilla.example.infrastructure.Directories;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;

/** A document server in its own JVM. Thread safe. */
final class ServerProcess extends ChildProcess {
    private static final int SCRAPE_TIMEOUT_MS = 10_000;

    private final int port;
    private final int monitorPort;
    /** The parent of its settings file, its log file and its data directory. */
    private final Path directory;

    ServerProcess(String id, int port, int monitorPort, Path directory, boolean hasEntities) {
        super(
                id,
                ChildJvm.of(MixedServer.class, "-Xmx256m")
                        .with(directory.resolve(id + ".conf"), hasEntities)
                        .temporaryDirectory(directory.resolve(id + "-tmp"))
                        .logTo(directory.resolve(id + ".log")));
        this.port = port;
        this.monitorPort = monitorPort;
        this.directory = directory;
    }

    String address() {
        return "127.0.0.1:" + port;
    }

    String monitorAddress() {
        return "127.0.0.1:" + monitorPort;
    }

    /** The number of problems in its meters; empty if it does not answer. */
    Optional<Double> scrapeProblems() {
        try {
            var connection = URI.create("http://" + monitorAddress() + "/metrics")
                    .toURL()
                    .openConnection(java.net.Proxy.NO_PROXY);
            connection.setReadTimeout(SCRAPE_TIMEOUT_MS);
            try (InputStream in = connection.getInputStream()) {
                return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                        .lines()
                        .filter(line -> line.startsWith("flotilla_server_problems"))
                        .map(line -> Double.valueOf(line.substring(line.lastIndexOf(' '))))
                        .findFirst();
            }
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    Path settingsFile() {
        return directory.resolve(id() + ".conf");
    }

    /** Sends SIGKILL, and deletes the data. The server stays down until {@link #start}. */
    synchronized void loseDisk() throws IOException {
        requireNoExit();
        kill();
        Directories.remove(directory.resolve(id()));
    }

    /** A killed process leaves its native libraries behind, so each start empties their directory. */
    @Override
    protected void beforeLaunch() throws IOException {
        Directories.remove(directory.resolve(id() + "-tmp"));
    }
}
