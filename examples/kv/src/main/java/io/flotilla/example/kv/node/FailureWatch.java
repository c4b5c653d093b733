package io.flotilla.example.kv.node;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a node with a failed store exits, so that its supervisor restarts it. To avoid a restart loop, it first
 * records the exit in the data directory. The node stays up if that write fails, or if it recently exited because of a
 * failure. One thread runs this task; any thread may read the results.
 */
final class FailureWatch implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(FailureWatch.class);

    /** The file that records the cause of the last exit. Its modification time is the time of that exit. */
    static final String FILE = "last-failure";

    /** A failure this soon after an exit shows that the restart did not help. */
    static final Duration RECURRENCE = Duration.ofMinutes(10);

    private final Path file;
    private final Supplier<String> failure;
    private final CompletableFuture<String> exit = new CompletableFuture<>();
    private volatile String advice = "";
    private boolean recurred;
    private boolean seen;

    /** @param failure returns the failure that only a restart can heal; empty while there is none */
    FailureWatch(Path dataDir, Supplier<String> failure) {
        this.file = dataDir.resolve(FILE);
        this.failure = failure;
    }

    /** Completes with the failure when the node should exit. */
    CompletableFuture<String> exitSignal() {
        return exit;
    }

    /** Why a failed node stays up, and what to do; otherwise empty. */
    String advice() {
        return advice;
    }

    @Override
    public void run() {
        String reason = recurred || exit.isDone() ? "" : failure.get();
        if (reason.isEmpty()) {
            return;
        }
        if (!seen) {
            seen = true;
            recurred = Math.abs(System.currentTimeMillis() - file.toFile().lastModified()) < RECURRENCE.toMillis();
        }
        if (recurred) {
            advise("this node failed again after a restart (" + reason
                    + "); repair or replace its disk, then restart it");
            return;
        }
        try {
            Files.writeString(file, reason + "\n", CREATE, TRUNCATE_EXISTING, WRITE, SYNC);
            exit.complete(reason);
        } catch (IOException e) {
            advise("this node has failed (" + reason + "), and exits for a restart once " + file
                    + " can be written; repair its disk or free space");
        }
    }

    private void advise(String message) {
        if (advice.isEmpty()) {
            LOG.error("{}", message);
        }
        advice = message;
    }
}
