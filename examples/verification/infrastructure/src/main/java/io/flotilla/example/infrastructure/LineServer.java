package io.flotilla.example.infrastructure;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.NodeHost;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Serves a host on standard input and output until the input ends, so that a host never outlives the demo.
 * A request is a line {@code ID VERB ARGUMENTS}. Its answer is {@code ID ok VALUES} or {@code ID error MESSAGE}.
 */
public record LineServer(NodeHost host, BiFunction<String, List<String>, @Nullable Object> handler) {
    /** Blocks until the input ends. Each request runs on its own thread. */
    public void run() {
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            new BufferedReader(new InputStreamReader(System.in, UTF_8))
                    .lines()
                    .forEach(line -> threads.execute(() -> System.out.println(answer(line))));
        } finally {
            threads.shutdown();
        }
    }

    private String answer(String line) {
        List<String> words = List.of(line.split(" ", -1));
        try {
            return words.get(0) + " ok " + execute(words.get(1), words.subList(2, words.size()));
        } catch (RuntimeException e) {
            Throwable cause = e instanceof CompletionException ? e.getCause() : e;
            return words.get(0) + " error " + String.valueOf(cause).replace('\n', ' ');
        }
    }

    private @Nullable Object execute(String verb, List<String> args) {
        return switch (verb) {
            case "address" -> host.localAddress();
            case "peers" -> {
                host.setAddresses(args.stream()
                        .map(peer -> peer.split("=", 2))
                        .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1])));
                yield "";
            }
            default -> handler.apply(verb, args);
        };
    }
}
