package io.flotilla.example.kv.node;

import io.flotilla.example.kv.api.NewNode;
import io.flotilla.example.kv.api.SeedInfo;
import io.flotilla.example.kv.config.KvConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node with {@code members} and an empty directory, which waits for {@code flotilla-kv init}. It cannot tell a first
 * start from a lost disk. It writes nothing while it waits, so it can still be restarted with {@code join}.
 */
public final class NewInitialMember implements NewNode {
    private static final Logger LOG = LoggerFactory.getLogger(NewInitialMember.class);

    private final KvConfig config;
    private final CountDownLatch allowed = new CountDownLatch(1);

    public NewInitialMember(KvConfig config) {
        this.config = config;
    }

    /** Whether a node with these settings must wait. A restored directory has its groups, and does not. */
    public static boolean mustWait(KvConfig config) throws IOException {
        if (!config.isInitialMember() || !config.needsInit()) {
            return false;
        }
        Path log = config.dataDir().resolve("raft");
        if (!Files.isDirectory(log)) {
            return true;
        }
        try (Stream<Path> entries = Files.list(log)) {
            return entries.allMatch(entry -> entry.endsWith("lost+found"));
        }
    }

    @Override
    public SeedInfo info() {
        return new SeedInfo(
                config.hostId(),
                config.deployment(),
                config.groups(),
                config.keyTags(),
                "",
                false,
                Map.of(),
                Map.of(),
                HostWiring.addresses(config));
    }

    @Override
    public String waitingReason() {
        return config.dataDir() + " has no data. To form a new, empty cluster, run: flotilla-kv init. If this node has"
                + " lost its data, start it with --join in place of --members";
    }

    @Override
    public CompletableFuture<@Nullable Void> init() {
        allowed.countDown();
        return CompletableFuture.completedFuture(null);
    }

    /** Blocks until {@link #init}. */
    public void await() throws JoinException {
        LOG.info("waiting: {}", waitingReason());
        try {
            allowed.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new JoinException("interrupted while waiting for flotilla-kv init");
        }
    }
}
