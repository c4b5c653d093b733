package io.flotilla.example.ondisk.node;

import io.flotilla.FlotillaException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/** Runs a {@code main} method, and turns its failures into a message and an exit code. */
public final class Program {
    private static final int EXIT_FAILED = 1;
    private static final int EXIT_ARGUMENTS = 2;

    /** The body of a program. */
    @FunctionalInterface
    public interface Task {
        /** @throws IllegalArgumentException if the arguments are invalid */
        void run(List<String> arguments) throws IOException, InterruptedException;
    }

    /** Starts a server. */
    @FunctionalInterface
    public interface Start {
        /** Returns the server to close at shutdown. Throws as {@link Task#run} does. */
        AutoCloseable start(List<String> arguments) throws IOException, InterruptedException;
    }

    private Program() {}

    /**
     * Runs a program. Exits with 2 for invalid arguments, and with 1 for other failures.
     *
     * @param usage printed for {@code -help} and after an argument error
     */
    public static void run(String[] arguments, String usage, Task task) {
        List<String> all = List.of(arguments);
        if (all.contains("-help") || all.contains("--help")) {
            System.out.println(usage);
            return;
        }
        try {
            task.run(all);
        } catch (IllegalArgumentException e) {
            fail(EXIT_ARGUMENTS, e.getMessage() + "\n" + usage);
        } catch (IOException | FlotillaException e) {
            fail(EXIT_FAILED, String.valueOf(e.getMessage()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Runs a server until SIGTERM or SIGINT. Handles arguments and errors as {@link #run} does. */
    public static void serve(String[] arguments, String usage, Start start) {
        run(arguments, usage, all -> {
            AutoCloseable server = start.start(all);
            Runtime.getRuntime().addShutdownHook(new Thread(() -> close(server), "stop"));
            new CountDownLatch(1).await(); // the process ends by a signal
        });
    }

    private static void close(AutoCloseable server) {
        try {
            server.close();
        } catch (Exception e) {
            System.err.println("shutdown failed: " + e);
        }
    }

    private static void fail(int exitCode, String message) {
        System.err.println(message);
        System.exit(exitCode);
    }
}
