package io.flotilla.example.chaos.service;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import io.flotilla.cli.Flotilla;
import io.flotilla.example.infrastructure.ChildJvm;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** Runs commands of the tool {@code flotilla}, and acts only on their exit codes. It logs them to {@code tool.log}. */
final class Tool {
    /** The limit of commands that would otherwise wait for much longer. */
    static final String TIMEOUT = "--timeout=3m";

    static final int PROBLEM = 1;
    static final int RISK = 3;
    private static final int UNAVAILABLE = 4;
    private static final int UNFINISHED = 6;

    private static final long REPEAT_NS = TimeUnit.MINUTES.toNanos(3);
    private static final long PROCESS_MINUTES = 5;
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(300);

    /** One run of a command. */
    record Exit(String command, int code, String output) {
        void requireSuccess() throws IOException {
            if (code != 0) {
                throw new IOException(toString());
            }
        }

        /** Counts an operation that may continue as a success. */
        Exit orBegun() {
            return code == UNFINISHED ? new Exit(command, 0, output) : this;
        }

        @Override
        public String toString() {
            return "flotilla " + command + " exited with " + code + ": " + output.strip();
        }
    }

    @FunctionalInterface
    interface Attempt {
        Exit run() throws IOException;
    }

    private final Path directory;
    private final Supplier<Map<String, String>> environment;
    private final Set<Process> processes = ConcurrentHashMap.newKeySet();

    Tool(Path directory, Supplier<Map<String, String>> environment) {
        this.directory = directory;
        this.environment = environment;
    }

    /**
     * Repeats a command while the cluster is unavailable, the operation is unfinished, or it exits with one of {@code
     * alsoRepeated}.
     *
     * @throws IOException for any other code but 0, or after three minutes
     */
    static void repeat(Attempt attempt, Integer... alsoRepeated) throws IOException {
        long beginNs = System.nanoTime();
        Exit exit = attempt.run();
        while ((exit.code == UNAVAILABLE
                        || exit.code == UNFINISHED
                        || List.of(alsoRepeated).contains(exit.code))
                && System.nanoTime() - beginNs < REPEAT_NS) {
            LockSupport.parkNanos(PAUSE_NS);
            exit = attempt.run();
        }
        exit.requireSuccess();
    }

    /** Runs a command in this JVM, which saves the start of another. */
    Exit run(String... arguments) throws IOException {
        Instant began = Instant.now();
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output);
        int code = Flotilla.run(arguments, environment.get(), writer, writer);
        return log(began, new Exit(String.join(" ", arguments), code, output.toString()));
    }

    /** Runs a command as a process of its own. */
    Exit runProcess(String... arguments) throws IOException {
        Instant began = Instant.now();
        Path output = Files.createTempFile(directory, "tool-", ".out");
        ChildJvm tool = ChildJvm.of(Flotilla.class, "-Xmx128m")
                .with((Object[]) arguments)
                .logTo(output);
        tool.builder().environment().keySet().removeIf(name -> name.startsWith("FLOTILLA_"));
        tool.builder().environment().putAll(environment.get());
        Process process = tool.start();
        processes.add(process);
        process.onExit()
                .completeOnTimeout(process, PROCESS_MINUTES, TimeUnit.MINUTES)
                .join();
        ChildJvm.kill(process);
        processes.remove(process);
        Exit exit = new Exit(String.join(" ", arguments), process.exitValue(), Files.readString(output));
        Files.delete(output);
        return log(began, exit);
    }

    /** Kills the commands that run as processes. Any thread may call it. */
    void killProcesses() {
        processes.forEach(ChildJvm::kill);
    }

    private Exit log(Instant began, Exit exit) throws IOException {
        String entry = began + " to " + Instant.now() + ": " + exit + "\n";
        Files.writeString(directory.resolve("tool.log"), entry, CREATE, APPEND);
        return exit;
    }
}
