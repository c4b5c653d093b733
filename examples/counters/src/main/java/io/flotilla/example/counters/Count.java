package io.flotilla.example.counters;

import static io.flotilla.Blocking.await;

import io.flotilla.ClusterClient;
import io.flotilla.shards.Shards;
import io.flotilla.transport.ClientEnvironment;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;

/** The arguments are {@code add} or {@code get}, and the names of counters. */
public final class Count {
    private Count() {}

    public static void main(String[] args) throws InterruptedException {
        Duration timeout = Duration.ofSeconds(30);
        try (var client = ClusterClient.connect(ClientEnvironment.load().build())) {
            Shards counters = Shards.of(client);
            for (String name : List.of(args).subList(1, args.length)) {
                byte[] key = name.getBytes(StandardCharsets.UTF_8);
                if (args[0].equals("add")) {
                    await(counters.propose(key, new byte[0], timeout)); // exactly once
                }
                byte[] count = await(counters.read(key, new byte[0], timeout)); // linearizable
                System.out.println(name + " " + ByteBuffer.wrap(count).getLong());
            }
        }
    }
}
