package io.flotilla.example.kv.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;

/** The only writer of the groups of {@link CounterServer}, so it knows the result of each call. None may fail. */
final class CounterWorkload {
    static final String WRITTEN = "written";

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private CounterWorkload() {}

    /** Runs until its input ends. The arguments are the seeds. */
    public static void main(String[] arguments) {
        CompletableFuture<Boolean> inputEnded = new CompletableFuture<>();
        Thread input = new Thread(() -> {
            try {
                inputEnded.complete(System.in.read() < 0);
            } catch (IOException e) {
                inputEnded.complete(true);
            }
        });
        input.setDaemon(true);
        input.start();
        try (var client =
                ClusterClient.connect(CounterServer.DEPLOYMENT, List.of(arguments), CounterServer.TRANSPORT)) {
            // The servers start their groups after they have begun to listen.
            Awaitility.await()
                    .atMost(TIMEOUT)
                    .ignoreExceptionsMatching(e -> e.getCause() instanceof FlotillaException.UnknownGroup)
                    .until(() -> count(client, CounterServer.GROUPS) == 0);
            for (long round = 1; !inputEnded.isDone(); round++) {
                for (long group = 1; group <= CounterServer.GROUPS; group++) {
                    var result = client.sessions().propose(group, new byte[128], TIMEOUT);
                    assertThat(result.join().value()).isEqualTo(round);
                    assertThat(count(client, group)).isEqualTo(round);
                    System.out.println(WRITTEN);
                }
            }
        }
    }

    private static long count(ClusterClient client, long group) {
        byte[] answer = client.query(group, new byte[0], TIMEOUT).join();
        return ByteBuffer.wrap(Objects.requireNonNull(answer)).getLong();
    }
}
