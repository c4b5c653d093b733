package io.flotilla.example.infrastructure;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A host that runs a {@link LineServer} in a child process. Thread safe. */
public final class HostProcess extends ChildProcess {
    private static final long TIMEOUT_SECONDS = 60;

    private final PrintWriter requests;
    private final AtomicLong lastId = new AtomicLong();
    private final Map<String, CompletableFuture<String>> pending = new ConcurrentHashMap<>();
    private volatile boolean exited;

    /** Starts the process with this JVM's class path and access flags. */
    HostProcess(Class<?> mainClass, String hostId, Path directory) throws IOException {
        super(
                hostId,
                ChildJvm.of(mainClass, "-Xmx256m")
                        .with(hostId, directory.resolve(hostId))
                        .logErrorsTo(directory.resolve(hostId + ".log")));
        start();
        this.requests = new PrintWriter(process().outputWriter(UTF_8), true);
        new Thread(this::readAnswers, "answers-" + hostId).start();
    }

    /**
     * Sends a request and waits for its answer.
     *
     * @throws CompletionException if the request fails or times out, or the process exits
     */
    public String call(Object... words) {
        String id = Long.toString(lastId.incrementAndGet());
        var answer = new CompletableFuture<String>();
        pending.put(id, answer);
        requests.println(id + " " + Stream.of(words).map(String::valueOf).collect(Collectors.joining(" ")));
        if (exited) {
            failPending();
        }
        try {
            return answer.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
        } catch (CompletionException e) {
            throw new CompletionException(List.of(words) + " failed on " + id() + ": " + e.getMessage(), e.getCause());
        } finally {
            pending.remove(id);
        }
    }

    /** Lets the host shut down cleanly, and waits for the exit. */
    @Override
    public void stop() throws InterruptedException {
        requests.close();
        if (!process().waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS) || process().exitValue() != 0) {
            kill();
            throw new IllegalStateException(id() + " did not shut down cleanly; see its log");
        }
    }

    private void readAnswers() {
        try (BufferedReader answers = process().inputReader(UTF_8)) {
            for (String line = answers.readLine(); line != null; line = answers.readLine()) {
                String[] parts = line.split(" ", 3);
                CompletableFuture<String> answer = pending.get(parts[0]);
                if (answer == null || parts.length < 3) {
                    System.err.println(id() + ": " + line);
                } else if (parts[1].equals("ok")) {
                    answer.complete(parts[2]);
                } else {
                    answer.completeExceptionally(new IOException(parts[2]));
                }
            }
        } catch (IOException e) {
            pending.values().forEach(answer -> answer.completeExceptionally(e));
        } finally {
            exited = true;
            failPending();
        }
    }

    private void failPending() {
        pending.values().forEach(answer -> answer.completeExceptionally(new IOException("the process has exited")));
    }
}
