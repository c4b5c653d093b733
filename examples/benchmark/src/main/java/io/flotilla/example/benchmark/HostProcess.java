package io.flotilla.example.benchmark;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;

/**
 * A host process of {@link FailoverBench}, of any library. Its arguments are its zero-based number, its directory, the
 * number of groups, and the three ports. It answers each line {@code ID REQUEST} with a line {@code ID ANSWER}, and
 * ends with its input. A positive request is a write to that group, answered with 1 if it is applied, and else with 0.
 * Thread safe.
 */
final class HostProcess implements AutoCloseable {
    /** Asks for the number of groups that the host leads. */
    static final long LEADERS = 0;
    /** Asks for the sum of the terms of all groups. Other libraries answer 0. */
    static final long TERMS = -1;

    private final Process process;
    private final PrintStream requests;
    /** Keeps the full pipe of a stopped process from blocking the callers. */
    private final ExecutorService sender = Executors.newSingleThreadExecutor();

    private final CompletableFuture<Long> outputEnded = new CompletableFuture<>();
    private final AtomicLong nextId = new AtomicLong();
    private final Map<Long, CompletableFuture<Long>> pending = new ConcurrentHashMap<>();

    HostProcess(List<String> command) throws IOException {
        process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        requests = new PrintStream(process.getOutputStream(), true, UTF_8);
        Thread reader = new Thread(this::readAnswers, "answers");
        reader.setDaemon(true);
        reader.start();
    }

    /** The host's side. Never returns. */
    static void serve(LongFunction<CompletableFuture<Long>> answers) throws IOException {
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            String[] words = line.split(" ", -1);
            var unused = answers.apply(Long.parseLong(words[1]))
                    .thenAccept(answer -> System.out.println(words[0] + " " + answer));
        }
        Runtime.getRuntime().halt(0);
    }

    /** A process that has ended answers 0, and one that is stopped does not answer. */
    CompletableFuture<Long> ask(long request) {
        long id = nextId.getAndIncrement();
        CompletableFuture<Long> answer = new CompletableFuture<>();
        pending.put(id, answer);
        sender.execute(() -> {
            requests.println(id + " " + request);
            if (requests.checkError()) {
                complete(id, 0);
            }
        });
        return answer;
    }

    private void readAnswers() {
        process.inputReader(UTF_8)
                .lines()
                .filter(line -> line.matches("\\d+ \\d+")) // a library may print its own lines
                .map(line -> line.split(" ", -1))
                .forEach(words -> complete(Long.parseLong(words[0]), Long.parseLong(words[1])));
        outputEnded.complete(System.nanoTime());
        pending.keySet().forEach(id -> complete(id, 0));
    }

    private void complete(long id, long value) {
        CompletableFuture<Long> answer = pending.remove(id);
        if (answer != null) {
            answer.complete(value);
        }
    }

    /** Sends SIGKILL. Completes with the {@link System#nanoTime} at which the kernel has ended the process. */
    CompletableFuture<Long> kill() {
        process.toHandle().destroyForcibly();
        return outputEnded;
    }

    /** Sends SIGSTOP. */
    void stop() throws IOException, InterruptedException {
        runShell("kill -STOP $0");
    }

    /** Stops the process for 0.9 s. One shell sends both signals, because starting a second would add to the pause. */
    void pause() throws IOException, InterruptedException {
        runShell("sleep 0.9 & kill -STOP $0; wait; kill -CONT $0");
    }

    private void runShell(String script) throws IOException, InterruptedException {
        if (new ProcessBuilder("sh", "-c", script, "" + process.pid()).start().waitFor() != 0) {
            throw new IOException("cannot signal the host process " + process.pid() + " with: " + script);
        }
    }

    @Override
    public void close() {
        var unused = kill();
        process.onExit().join();
    }
}
