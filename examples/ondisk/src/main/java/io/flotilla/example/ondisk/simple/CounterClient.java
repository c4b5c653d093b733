package io.flotilla.example.ondisk.simple;

import io.flotilla.example.ondisk.node.Program;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Concurrently adds each number from 0 to 9 to one counter, rotating through the nodes, and then reads the counter. It
 * grows by 45.
 */
public final class CounterClient {
    private static final int ADDITIONS = 10;
    private static final String COUNTER = "key=simple_4&hashKey=123";
    private static final int TRIES = 20;
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final HttpClient CLIENT = HttpClient.newHttpClient();

    private CounterClient() {}

    /** The arguments are the nodes' HTTP addresses, {@code host:port}. */
    public static void main(String[] nodes) {
        Program.run(nodes, "the HTTP addresses of the nodes, host:port", all -> {
            if (all.isEmpty()) {
                throw new IllegalArgumentException("which nodes?");
            }
            System.out.println(run(all));
        });
    }

    /**
     * Returns the response to the final read.
     *
     * @throws IOException if an addition failed
     */
    static String run(List<String> nodes) throws IOException, InterruptedException {
        ExecutorService threads = Executors.newFixedThreadPool(ADDITIONS);
        try {
            List<Callable<String>> additions = new ArrayList<>();
            for (int i = 0; i < ADDITIONS; i++) {
                int val = i;
                additions.add(() -> send("POST", nodes.get(val % nodes.size()), COUNTER + "&val=" + val));
            }
            for (Future<String> addition : threads.invokeAll(additions)) {
                addition.get();
            }
        } catch (ExecutionException e) {
            throw new IOException(
                    e.getCause() == null ? e.toString() : e.getCause().getMessage(), e);
        } finally {
            threads.shutdown();
        }
        return send("GET", nodes.get(0), COUNTER);
    }

    /** Retries only if the outcome is not_applied. Otherwise a number could be added twice. */
    private static String send(String method, String node, String query) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + node + "/msimpleraft/key?" + query))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .build();
        for (int tries = 1; ; tries++) {
            HttpResponse<String> answer = CLIENT.send(request, HttpResponse.BodyHandlers.ofString());
            if (answer.statusCode() == 200) {
                return answer.body();
            }
            boolean again = answer.statusCode() > 500 && answer.body().contains("\"not_applied\"");
            if (!again || tries == TRIES) {
                throw new IOException(method + " " + request.uri() + " failed: " + answer.body());
            }
            LockSupport.parkNanos(PAUSE_NS);
        }
    }
}
