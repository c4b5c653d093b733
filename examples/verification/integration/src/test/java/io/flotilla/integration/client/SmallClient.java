package io.flotilla.integration.client;

import static io.flotilla.integration.client.Servers.GROUP;
import static io.flotilla.integration.client.Servers.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ClusterClient;
import io.flotilla.LogPosition;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/** A process that has only a client, and checks its threads. The arguments are the directory and the seeds. */
final class SmallClient {
    private SmallClient() {}

    public static void main(String[] arguments) {
        Awaitility.pollInSameThread();
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        List<String> seeds = List.of(arguments).subList(1, arguments.length);
        try (var client = ClusterClient.connect(
                Servers.client(Path.of(arguments[0]), "web", seeds).build())) {
            var subscriber = new Commands(client.subscribe(GROUP, LogPosition.START));
            client.propose(GROUP, new byte[1_000_000], TIMEOUT).join();
            for (int round = 0; round < 3; round++) {
                IntStream.range(0, 100)
                        .mapToObj(i -> client.sessions().propose(GROUP, new byte[128], TIMEOUT))
                        .toList()
                        .forEach(CompletableFuture::join);
                assertThat(threadsSince(before)).hasSizeBetween(1, 4);
            }
            Awaitility.await().atMost(TIMEOUT).until(() -> subscriber.indexes.size() == 301);
        }
        Awaitility.await().untilAsserted(() -> assertThat(threadsSince(before)).isEmpty());
    }

    private static Set<Thread> threadsSince(Set<Thread> before) {
        Set<Thread> threads = new HashSet<>(Thread.getAllStackTraces().keySet());
        threads.removeAll(before);
        return threads;
    }
}
