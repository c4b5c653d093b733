package io.flotilla.transport;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.security.cert.CertificateException;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Runs the calls of an application's key and trust managers, which may block, on threads of their own. A handshake step
 * holds its engine's lock, which the event loop needs to close the connection. So the step only waits here, and an
 * interrupt ends that wait. Thread safe.
 */
final class ManagerCalls implements AutoCloseable {
    /** This many calls can hang before all handshakes fail. */
    private static final int MAX_THREADS = 16;

    private final @Nullable ExecutorService threads;
    private final int timeoutMs;

    private ManagerCalls(@Nullable ExecutorService threads, int timeoutMs) {
        this.threads = threads;
        this.timeoutMs = timeoutMs;
    }

    /** For a client, which has no threads to spare: the caller runs the manager, and gets the interrupt there. */
    static ManagerCalls direct() {
        return new ManagerCalls(null, 0);
    }

    static ManagerCalls onThreads(String hostId, int timeoutMs) {
        ExecutorService threads = new ThreadPoolExecutor(
                0,
                MAX_THREADS,
                timeoutMs,
                TimeUnit.MILLISECONDS,
                new SynchronousQueue<>(),
                new DefaultThreadFactory("flotilla-tls-" + hostId + "-manager", true));
        return new ManagerCalls(threads, timeoutMs);
    }

    /** @throws CertificateException if the call throws anything, or does not return in time */
    <T extends @Nullable Object> T call(Callable<T> call) throws CertificateException {
        if (threads == null) {
            try {
                return call.call();
            } catch (Exception e) {
                throw failure(e);
            }
        }
        Future<T> result;
        try {
            result = threads.submit(call);
        } catch (RejectedExecutionException e) {
            throw new CertificateException("too many calls of the key manager or the trust manager hang", e);
        }
        try {
            return result.get(timeoutMs, TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw failure(e.getCause());
        } catch (InterruptedException | TimeoutException e) {
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            result.cancel(true);
            throw new CertificateException("the key manager or the trust manager has not answered in time", e);
        }
    }

    private static CertificateException failure(@Nullable Throwable cause) {
        return cause instanceof CertificateException refusal
                ? refusal
                : new CertificateException("the key manager or the trust manager failed: " + cause, cause);
    }

    @Override
    public void close() {
        if (threads != null) {
            threads.shutdownNow();
        }
    }
}
