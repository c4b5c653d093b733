package io.flotilla.example.chaos.service;

import io.flotilla.example.infrastructure.ChildJvm;
import io.flotilla.example.infrastructure.Directories;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A document server in its own JVM. It runs while the operator has started it and no fault holds it down, so the two
 * may act on it at the same time. Thread safe.
 */
final class ServerProcess {
    private static final long STOP_SECONDS = 120;
    private static final int SCRAPE_TIMEOUT_MS = 10_000;

    private final String id;
    private final int port;
    private final int monitorPort;
    /** The parent of its settings file, its log file and its data directory. */
    private final Path directory;

    /** Null unless the process should be alive. */
    private @Nullable Process running;
    /** The last process, which may still be shutting down. */
    private @Nullable Process last;

    private boolean started;
    private boolean crashed;
    private boolean ended;

    ServerProcess(String id, int port, int monitorPort, Path directory) {
        this.id = id;
        this.port = port;
        this.monitorPort = monitorPort;
        this.directory = directory;
    }

    String id() {
        return id;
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
        return directory.resolve(id + ".conf");
    }

    synchronized void start() throws IOException {
        started = true;
        launchIfDue();
    }

    /** Sends SIGTERM, and waits for the exit. */
    void stop() throws IOException, InterruptedException {
        Process stopping;
        synchronized (this) {
            requireNoExit();
            started = false;
            stopping = running;
            running = null;
        }
        if (stopping != null) {
            stopping.destroy();
            if (!stopping.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException("server " + id + " still runs " + STOP_SECONDS + " s after SIGTERM");
            }
        }
    }

    /** Sends SIGKILL, and deletes the data. The server stays down until {@link #start}. */
    synchronized void loseDisk() throws IOException {
        requireNoExit();
        started = false;
        kill();
        Directories.remove(directory.resolve(id));
    }

    /** Sends SIGKILL. The server stays down until {@link #recover}. */
    synchronized void crash() throws IOException {
        requireNoExit();
        crashed = true;
        kill();
    }

    /** Ends a crash. It starts the server again, unless the operator has stopped it. */
    synchronized void recover() throws IOException {
        crashed = false;
        launchIfDue();
    }

    /** Sends SIGKILL. The server never starts again. */
    synchronized void end() {
        ended = true;
        kill();
    }

    /** Throws if the process has exited without a signal from this class. */
    synchronized void requireNoExit() throws IOException {
        if (running != null && !running.isAlive()) {
            throw new IOException("server " + id + " exited with " + running.exitValue() + "; see " + logFile());
        }
    }

    private void kill() {
        running = null;
        if (last != null) {
            ChildJvm.kill(last);
        }
    }

    private void launchIfDue() throws IOException {
        if (!started || crashed || ended || running != null) {
            return;
        }
        // A killed process leaves its native libraries behind, so each start empties their directory.
        Path temporary = directory.resolve(id + "-tmp");
        Directories.remove(temporary);
        running = ChildJvm.of(MixedServer.class, "-Xmx256m")
                .with(settingsFile())
                .temporaryDirectory(temporary)
                .logTo(logFile())
                .start();
        last = running;
    }

    private Path logFile() {
        return directory.resolve(id + ".log");
    }
}
