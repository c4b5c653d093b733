package io.flotilla.example.kv.cli;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Reads the lines of a streamed response with a timeout, which the JDK's client does not apply to bodies. */
final class ResponseLines implements Flow.Subscriber<String>, AutoCloseable {
    /** Holds at most one line, and the empty value that ends the response. */
    private final BlockingQueue<Optional<String>> queue = new LinkedBlockingQueue<>();

    private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
    private final Future<?> request;

    /** Sends the request on another thread, which then owns {@code endpoints}. */
    ResponseLines(Endpoints endpoints, String target) {
        request = EndpointWatch.inBackground(() -> {
            try {
                endpoints.stream(target, this);
                return true;
            } finally {
                queue.add(Optional.empty());
            }
        });
    }

    /** Returns the next line. Throws if the request fails, the response ends or no line arrives in time. */
    String next(Duration timeout) throws IOException, InterruptedException {
        var unused = subscription.thenAccept(lines -> lines.request(1));
        Optional<String> line = queue.poll(timeout.toNanos(), TimeUnit.NANOSECONDS);
        if (line == null) {
            throw new IOException("the node has sent nothing for " + timeout.toSeconds() + " s");
        }
        if (line.isPresent()) {
            return line.get();
        }
        try {
            request.get();
        } catch (ExecutionException e) {
            throw EndpointWatch.rethrow(e);
        }
        throw new IOException("the node closed the connection");
    }

    @Override
    public void onSubscribe(Flow.Subscription given) {
        subscription.complete(given);
    }

    @Override
    public void onNext(String line) {
        queue.add(Optional.of(line));
    }

    @Override
    public void onError(Throwable cause) {} // the request fails too

    @Override
    public void onComplete() {}

    @Override
    public void close() {
        request.cancel(true);
        var unused = subscription.thenAccept(Flow.Subscription::cancel);
    }
}
