package io.flotilla.shards.machine;

import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.partition.Renewal;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Renews the request ids of the commands that the local leader refuses for lack of disk space. Otherwise an id could
 * expire while its caller repeats the command, which would then be applied twice. Thread safe.
 */
public final class RefusedIds {
    /** Bounds the memory. Beyond it, the next round keeps all ids of the group. */
    private static final int MAX_NOTED = 4_096;

    private static final int IDS_PER_ENTRY = 64;
    private static final long PAUSE_MS = 100;

    private final long group;
    private final Supplier<NodeHost> host;
    private final Duration timeout;
    private final LeaderTask task;
    /** The refused ids, by row key. Guarded by {@code this}. */
    private final Map<ByteBuffer, Renewal.Id> noted = new LinkedHashMap<>();
    /** The longest retention of the ids that did not fit. Guarded by {@code this}. */
    private int unnotedSeconds;

    public RefusedIds(long group, ShardScheduler scheduler, Supplier<NodeHost> host, Duration timeout) {
        this.group = group;
        this.host = host;
        this.timeout = timeout;
        this.task = new LeaderTask(scheduler, this::round);
    }

    public void start() {
        task.start();
    }

    public void stop() {
        task.stop();
        take(); // the next leader keeps all ids until their callers have reached it
    }

    /** @param command an {@link Opcode#EXTENDED} that is positioned after its kind byte */
    public void onRefused(Wire.Reader command) {
        Envelope.Header header = Envelope.readHeader(Opcode.EXTENDED, command);
        if (header.requestId().length > 0) {
            note(new Renewal.Id(header.key(), header.requestId(), header.retentionSeconds()));
            task.wake();
        }
    }

    private synchronized void note(Renewal.Id id) {
        ByteBuffer row = ByteBuffer.wrap(id.row());
        if (noted.size() < MAX_NOTED || noted.containsKey(row)) {
            noted.merge(row, id, (old, next) -> old.retentionSeconds() < next.retentionSeconds() ? next : old);
        } else {
            unnotedSeconds = Math.max(unnotedSeconds, id.retentionSeconds());
        }
    }

    private synchronized void putBack(Renewal failed) {
        failed.ids().forEach(this::note);
        unnotedSeconds = Math.max(unnotedSeconds, failed.allForSeconds());
    }

    private synchronized Renewal take() {
        Renewal taken = new Renewal(List.copyOf(noted.values()), unnotedSeconds);
        noted.clear();
        unnotedSeconds = 0;
        return taken;
    }

    private CompletableFuture<Long> round() {
        Renewal wanted = take();
        if (wanted.ids().isEmpty()) {
            return CompletableFuture.completedFuture(LeaderTask.IDLE);
        }
        task.holdOff(PAUSE_MS);
        return CompletableFuture.completedFuture(wanted)
                .thenCompose(query -> host.get().reads().linearizable(group, query, timeout))
                .thenCompose(existing -> renew((Renewal) Objects.requireNonNull(existing)))
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        putBack(wanted);
                    }
                })
                .thenApply(done -> LeaderTask.IDLE);
    }

    private CompletableFuture<Void> renew(Renewal existing) {
        List<Renewal> parts = new ArrayList<>();
        if (existing.allForSeconds() > 0) {
            parts.add(new Renewal(List.of(), existing.allForSeconds()));
        }
        List<Renewal.Id> ids = existing.ids();
        for (int from = 0; from < ids.size(); from += IDS_PER_ENTRY) {
            parts.add(new Renewal(ids.subList(from, Math.min(ids.size(), from + IDS_PER_ENTRY)), 0));
        }
        return CompletableFuture.allOf(parts.stream()
                .map(part -> host.get().propose(group, part.encode(), timeout, Routing.FORWARD))
                .toArray(CompletableFuture<?>[]::new));
    }
}
