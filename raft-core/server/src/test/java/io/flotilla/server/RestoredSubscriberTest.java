package io.flotilla.server;

import static io.flotilla.server.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.LogEntry;
import io.flotilla.LogPosition;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A client's position does not outlast a restore. */
@Tag("slow")
class RestoredSubscriberTest {
    @Test
    void eachRestoreOfOneBackupIsAnotherHistoryEvenUnderTheSameName(@TempDir Path root) {
        Path backup = root.resolve("backup");
        LogPosition stored;
        try (TestCluster old = new TestCluster(root, "old")) {
            old.startReady("a").write(1);
            old.admin().backup(backup, TIMEOUT, line -> {});
            stored = followOneWrite(old);
        }
        for (String attempt : new String[] {"first", "second"}) {
            try (TestCluster restored = new TestCluster(root.resolve(attempt), "new", "a")) {
                StoppedServer.restore(restored.settings("a").build(), backup, line -> {});
                restored.startReady("a");

                assertThat(firstEntry(restored, stored))
                        .failsWithin(TIMEOUT)
                        .withThrowableOfType(Exception.class)
                        .havingCause()
                        .isInstanceOf(FlotillaException.LogCompacted.class)
                        .withMessageContaining("restore has replaced");
                stored = followOneWrite(restored);
            }
        }
    }

    private static LogPosition followOneWrite(TestCluster cluster) {
        var entry = firstEntry(cluster, cluster.client().endPosition(1, TIMEOUT).join());
        cluster.write(1);
        assertThat(entry).succeedsWithin(TIMEOUT);
        return LogPosition.fromBytes(entry.join().nextPosition().toBytes());
    }

    private static CompletableFuture<LogEntry> firstEntry(TestCluster cluster, LogPosition from) {
        CompletableFuture<LogEntry> first = new CompletableFuture<>();
        cluster.client().subscribe(1, from).subscribe(new Flow.Subscriber<>() {
            @Override
            public void onSubscribe(Flow.Subscription subscription) {
                subscription.request(1);
            }

            @Override
            public void onNext(LogEntry entry) {
                first.complete(entry);
            }

            @Override
            public void onError(Throwable cause) {
                first.completeExceptionally(cause);
            }

            @Override
            public void onComplete() {}
        });
        return first;
    }
}
