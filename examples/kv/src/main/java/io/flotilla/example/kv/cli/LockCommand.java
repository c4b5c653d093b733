package io.flotilla.example.kv.cli;

import static java.util.Objects.requireNonNullElse;

import io.flotilla.example.kv.client.KvLock;
import io.flotilla.example.kv.thrift.KeyValueException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Stack;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterConsumer;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "lock",
        description = {
            "Run a command while holding a lock, and exit with its exit code. FLOTILLA_LOCK_TOKEN has the fencing token.",
            "If the lock cannot be renewed, the command and its descendants get SIGTERM, and SIGKILL before the lock can expire. The exit code is then 7."
        },
        footerHeading = "%nExample:%n",
        footer = "  flotilla-kv lock nightly-report -- ./report.sh")
final class LockCommand extends ClusterAction {
    private static final long POLL_MS = 10;
    private static final Duration MAX_GRACE = Duration.ofSeconds(10);

    /**
     * A signal to the process group can end the command before the shutdown hook runs. This is the time allowed for the
     * hook.
     */
    private static final long SIGNAL_DELAY_NS = 500_000_000L;

    @Parameters(index = "0", paramLabel = "NAME", description = "The lock's key.")
    String name = "";

    @Parameters(index = "1..*", arity = "1..*", paramLabel = "COMMAND", parameterConsumer = RemainingArguments.class)
    List<String> command = List.of();

    @Option(
            names = "--ttl",
            paramLabel = "DURATION",
            description = "How long the lock outlives a holder that crashes (default: 15s).")
    String ttl = "15s";

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            description = "Exit with 3 if the lock is still taken after this time; at least 1s (default: no limit).")
    @Nullable
    String wait;

    /** Set when this process gets a signal. */
    private volatile boolean stopping;

    @Override
    int run() throws IOException, InterruptedException {
        Duration lifetime = duration("--ttl", ttl);
        KvLock lock = acquire(lifetime);
        CompletableFuture<Boolean> finished = new CompletableFuture<>();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            stopping = true;
            finished.join();
        }));
        try {
            return runHolding(lock, Collections.min(List.of(MAX_GRACE, lifetime.dividedBy(10))));
        } finally {
            // After the remaining time, the key is about to expire anyway.
            long waitNs = lock.remaining().toNanos();
            lock.release()
                    .orTimeout(waitNs, TimeUnit.NANOSECONDS)
                    .handle((released, failure) -> finished.complete(true))
                    .join();
        }
    }

    private KvLock acquire(Duration lifetime) throws IOException, InterruptedException {
        long waitMs = wait == null ? Long.MAX_VALUE : duration("--wait", wait).toMillis();
        if (waitMs < 1_000) {
            throw new CommandFailure(CommandFailure.USAGE, "--wait must be at least 1s, not " + wait);
        }
        long startNs = System.nanoTime();
        cluster.limitTotalTime(Duration.ofMillis(waitMs));
        cluster.result("GET", "/raft/whoami"); // reports wrong endpoints and credentials
        HttpLockStore store = new HttpLockStore(cluster);
        Duration left =
                Duration.ofMillis(Math.max(0, waitMs - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNs)));
        try {
            return KvLock.tryAcquire(
                            store, name, "pid " + ProcessHandle.current().pid(), lifetime, left)
                    .orElseThrow(() -> new CommandFailure(
                            CommandFailure.NO_MATCH, "the lock " + name + " was not acquired within " + wait));
        } catch (KeyValueException e) {
            throw requireNonNullElse(
                    store.lastFailure(),
                    new CommandFailure(
                            e.isRetryable() ? CommandFailure.UNAVAILABLE : CommandFailure.USAGE,
                            String.valueOf(e.getMessage())));
        }
    }

    /** @param grace the time between SIGTERM and SIGKILL */
    private int runHolding(KvLock lock, Duration grace) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
        builder.environment().put("FLOTILLA_LOCK_TOKEN", Long.toString(lock.token()));
        Process process = builder.start();
        ProcessTree tree = new ProcessTree(process.toHandle());
        boolean completed = false;
        try {
            while (!stopping) {
                tree.refreshIfDue();
                if (!process.isAlive() && lock.isHeld()) {
                    completed = !awaitSignal(tree, lock);
                    return process.exitValue();
                }
                if (lock.remaining().compareTo(grace) <= 0) {
                    throw new CommandFailure(
                            CommandFailure.LOST,
                            "the lock " + name + " was lost while the command ran: "
                                    + lock.lost().getNow("it could not be renewed in time"));
                }
                Thread.sleep(POLL_MS);
            }
            return CommandFailure.FAILED;
        } finally {
            if (!completed) {
                stop(tree, lock, grace);
                process.waitFor();
            }
        }
    }

    /** Returns whether this process got a signal. Waits only while descendants run under the lock. */
    private boolean awaitSignal(ProcessTree tree, KvLock lock) throws InterruptedException {
        long startNs = System.nanoTime();
        while (!stopping && lock.isHeld() && tree.isAlive() && System.nanoTime() - startNs < SIGNAL_DELAY_NS) {
            Thread.sleep(POLL_MS);
        }
        return stopping;
    }

    private static void stop(ProcessTree tree, KvLock lock, Duration grace) throws InterruptedException {
        tree.terminate();
        long deadlineNs = System.nanoTime() + grace.toNanos();
        try {
            while (lock.isHeld() && System.nanoTime() - deadlineNs < 0 && tree.isAlive()) {
                tree.refreshIfDue();
                Thread.sleep(POLL_MS);
            }
        } finally {
            tree.kill();
        }
    }

    /**
     * Gives the program all arguments after its name, even without "--". Otherwise its -h would print help and exit
     * with 0.
     */
    static final class RemainingArguments implements IParameterConsumer {
        @Override
        public void consumeParameters(Stack<String> arguments, ArgSpec parameter, CommandSpec spec) {
            List<String> remaining = new ArrayList<>();
            while (!arguments.isEmpty()) {
                remaining.add(arguments.pop());
            }
            parameter.setValue(remaining);
        }
    }
}
