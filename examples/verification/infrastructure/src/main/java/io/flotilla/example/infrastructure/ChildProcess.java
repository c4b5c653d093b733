package io.flotilla.example.infrastructure;

import java.io.IOException;
import java.nio.charset.Charset;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A member of a cluster in its own JVM, which can be killed and started again. It runs while it is started and no fault
 * holds it down, so an operator and a fault may act on it at the same time. Thread safe.
 */
public class ChildProcess {
    private static final long STOP_SECONDS = 120;

    private final String id;
    private final ChildJvm jvm;
    /** The last process, which may have exited. */
    private volatile @Nullable Process last;

    /** Whether the last process got no signal to exit. */
    private boolean expectedAlive;

    private boolean started;
    private boolean crashed;
    private boolean ended;

    /** Describes the process, without starting it. */
    public ChildProcess(String id, ChildJvm jvm) {
        this.id = id;
        this.jvm = jvm;
    }

    public final String id() {
        return id;
    }

    /** Changes of it apply from the next start on. */
    public final ChildJvm jvm() {
        return jvm;
    }

    /** Returns the last process id; -1 if it was never started. */
    public final long pid() {
        Process process = last;
        return process == null ? -1 : process.pid();
    }

    public final boolean isAlive() {
        Process process = last;
        return process != null && process.isAlive();
    }

    /**
     * Starts the process, unless it runs or a {@linkplain #crash crash} holds it down.
     *
     * @throws IOException if it cannot be started, or after {@link #end}
     */
    public synchronized void start() throws IOException {
        if (ended) {
            throw new IOException(id + " cannot be started after the shutdown");
        }
        started = true;
        launchIfDue();
    }

    /** Sends SIGTERM, and waits for the exit. */
    public void stop() throws IOException, InterruptedException {
        Process stopping;
        synchronized (this) {
            requireNoExit();
            stopping = expectedAlive ? last : null;
            started = false;
            expectedAlive = false;
        }
        if (stopping != null) {
            stopping.destroy();
            if (!stopping.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException(id + " still runs " + STOP_SECONDS + " s after SIGTERM");
            }
        }
    }

    /** Sends SIGKILL, and waits for the exit. The process stays down until {@link #start}. */
    public final synchronized void kill() {
        sendKill();
        killLast();
    }

    /** As {@link #kill}, without the wait, so that several processes can die at the same moment. */
    public final synchronized void sendKill() {
        started = false;
        expectedAlive = false;
        Process process = last;
        if (process != null) {
            process.destroyForcibly();
        }
    }

    /** As {@link #kill}, for a fault. The process stays down until {@link #recover}. */
    public final synchronized void crash() throws IOException {
        requireNoExit();
        crashed = true;
        killLast();
    }

    /** Ends a crash, and starts the process unless it was stopped meanwhile. */
    public final synchronized void recover() throws IOException {
        crashed = false;
        launchIfDue();
    }

    /** As {@link #kill}, permanently. */
    public final synchronized void end() {
        ended = true;
        kill();
    }

    /** Sends a signal, such as {@code STOP}. */
    public final void signal(String signal) throws IOException {
        Process kill = new ProcessBuilder(
                        "kill", "-" + signal, Long.toString(process().pid()))
                .redirectErrorStream(true)
                .start();
        String output = new String(kill.getInputStream().readAllBytes(), Charset.defaultCharset());
        if (kill.onExit().join().exitValue() != 0) {
            throw new IOException("kill -" + signal + " of " + id + ": " + output.strip());
        }
    }

    /** Waits until the process has exited, for example after a {@link #signal}. */
    public final void awaitExit() {
        process().onExit().orTimeout(STOP_SECONDS, TimeUnit.SECONDS).join();
    }

    /** Throws if the process has exited by itself. */
    public final synchronized void requireNoExit() throws IOException {
        if (expectedAlive && !isAlive()) {
            throw new IOException(id + " exited with " + process().exitValue() + "; see " + jvm.logName());
        }
    }

    /** The last process. It must have been started. */
    protected final Process process() {
        return Objects.requireNonNull(last, id + " was never started");
    }

    /** Prepares the files of a start. */
    protected void beforeLaunch() throws IOException {}

    private void killLast() {
        expectedAlive = false;
        Process process = last;
        if (process != null) {
            ChildJvm.kill(process);
        }
    }

    private void launchIfDue() throws IOException {
        if (started && !crashed && !(expectedAlive && isAlive())) {
            killLast(); // it must have released its directory lock
            beforeLaunch();
            last = jvm.start();
            expectedAlive = true;
        }
    }
}
