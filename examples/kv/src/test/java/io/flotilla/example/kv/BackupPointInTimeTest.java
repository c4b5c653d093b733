package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.kv.client.KvClient;
import io.flotilla.example.kv.store.BackupFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A client writes a chain through all groups, each link after the previous one was acknowledged. */
@Tag("long")
class BackupPointInTimeTest extends NodesTestBase {
    private final AtomicInteger acknowledged = new AtomicInteger();
    private final AtomicBoolean running = new AtomicBoolean(true);

    @Test
    void backupsHaveNoHoleAndFailNoWriteAlsoWithANodeDown() throws Exception {
        nodes.start(nodes.members(1, 2, 3) + " --groups=16", 1, 2, 3);
        backUpBesideAChain(1);
        nodes.stop(3);
        backUpBesideAChain(2);

        nodes.stop(2);
        assertThat(nodes.fails(4, 1, "backup", directory.resolve("backup").toString()))
                .contains("3 attempts", "no leader", "--per-group");
    }

    @Test
    void backupHasTheGroupsOfAllPages() throws Exception {
        nodes.start(nodes.members(1) + " --groups=3200", 1);
        try (KvClient client = nodes.client(1)) {
            IntStream.range(0, 500)
                    .mapToObj(key -> client.put(Integer.toString(key), new byte[1]))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
        Path file = directory.resolve("backup");

        nodes.succeeds(1, "backup", file.toString());

        AtomicInteger keys = new AtomicInteger();
        try (BackupFile backup = new BackupFile(Files.newInputStream(file))) {
            backup.copyAll(_ -> keys.incrementAndGet());
        }
        assertThat(keys).hasValue(500);
    }

    private void backUpBesideAChain(int node) throws Exception {
        Path file = directory.resolve("backup");
        running.set(true);
        CompletableFuture<Void> chain = CompletableFuture.runAsync(this::writeChain, task -> new Thread(task).start());
        try {
            for (int round = 0; round < 3; round++) {
                int target = acknowledged.get() + 32;
                TestNodes.await(() -> assertThat(acknowledged.get() >= target || chain.isDone())
                        .isTrue());
                nodes.succeeds(node, "backup", file.toString());

                TreeSet<Integer> links = new TreeSet<>();
                try (BackupFile backup = new BackupFile(Files.newInputStream(file))) {
                    backup.copyAll(item -> links.add(Integer.valueOf(new String(item.key(), UTF_8))));
                }
                assertThat(links).hasSize(links.last() + 1).hasSizeGreaterThanOrEqualTo(target);
            }
        } finally {
            running.set(false);
            chain.join();
        }
    }

    private void writeChain() {
        try (KvClient client = nodes.client(1, 2)) {
            while (running.get()) {
                client.put(Integer.toString(acknowledged.get()), new byte[1]).join();
                acknowledged.incrementAndGet();
            }
        }
    }
}
