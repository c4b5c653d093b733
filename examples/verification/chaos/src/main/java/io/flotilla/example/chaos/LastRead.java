package io.flotilla.example.chaos;

import io.flotilla.example.kv.demo.NodeClient;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Checks at the end of a run that a write-once key is present. */
final class LastRead {
    private static final int TIMEOUT_MS = 5_000;
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(50);

    private LastRead() {}

    /** Whether the node returns the expected value. Retries failures until {@code untilNs}. */
    static boolean readsExpectedValue(int httpPort, String key, String value, long untilNs) {
        while (System.nanoTime() - untilNs < 0) {
            try (NodeClient client = new NodeClient(httpPort, TIMEOUT_MS)) {
                NodeClient.Reply reply = client.get(key);
                if (reply.status() == 200 || reply.status() == 404) {
                    return reply.status() == 200 && reply.text().equals(value);
                }
            } catch (IOException e) {
                // retried below
            }
            LockSupport.parkNanos(PAUSE_NS);
        }
        return false;
    }
}
