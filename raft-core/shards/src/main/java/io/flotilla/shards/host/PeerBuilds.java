package io.flotilla.shards.host;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.NodeHost;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.recording.BuildNames;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Learns what the builds of other servers know, and which groups they can lead now. It asks a server only while this
 * one meets unknown names, and gets the names of each build once. Thread safe, and no method blocks.
 */
public final class PeerBuilds {
    /**
     * Takes the digest of the names that the caller has. Answers a format byte, the groups that the server can lead,
     * the digest of its own names, and those names unless the digests are equal.
     */
    static final String SERVICE = "shards.names";

    private static final int FORMAT = 1;
    private static final long POLL_MS = 250;
    /** Spares an id with a field that no build knows a wait at each of its calls. */
    private static final long KEEP_ASKING_MS = 60_000;

    private static final Duration ASK = Duration.ofMillis(1_500);

    /**
     * A server's last answer. One that has failed has no groups.
     *
     * @param names those for which this build leaves its work to that server's
     */
    record Answer(long askedMs, long digest, Set<String> names, Set<Long> groups, boolean failed) {}

    private final class Peer {
        final String id;
        volatile Answer answer = new Answer(Long.MIN_VALUE, 0, Set.of(), Set.of(), true);
        volatile long neededMs;
        /** When the current series of questions began. Guarded by this, as is {@link #polling}. */
        long sinceMs;

        boolean polling;

        Peer(String id) {
            this.id = id;
        }

        synchronized @Nullable Answer answerSince(long ms) {
            neededMs = scheduler.nowMs();
            if (!polling) {
                polling = true;
                sinceMs = neededMs;
                scheduler.schedule(0, this::ask);
            }
            return answer.askedMs >= Math.max(ms, sinceMs) ? answer : null;
        }

        private synchronized boolean continues() {
            polling = !closed && scheduler.nowMs() - neededMs < KEEP_ASKING_MS;
            return polling;
        }

        private void ask() {
            NodeHost open = host.get();
            if (open == null || !continues()) {
                return;
            }
            long askedMs = scheduler.nowMs();
            Answer last = answer;
            var unused = open.calls()
                    .call(
                            id,
                            SERVICE,
                            new Wire.Writer(FORMAT).number(last.digest).toBytes(),
                            ASK)
                    .thenApply(bytes -> decode(askedMs, last, bytes))
                    .whenComplete((next, failure) -> {
                        answer = failure == null ? next : new Answer(askedMs, last.digest, last.names, Set.of(), true);
                        scheduler.schedule(0, PeerBuilds.this::notifyWatchers);
                        scheduler.schedule(POLL_MS, this::ask);
                    });
        }
    }

    private final BuildNames own;
    private final long ownDigest;
    private final ShardScheduler scheduler;
    private final Supplier<@Nullable NodeHost> host;
    private final Map<String, Peer> peers = new ConcurrentHashMap<>();
    /** Guarded by itself. */
    private final Set<OlderBuild> watchers = new LinkedHashSet<>();

    private volatile boolean closed;

    /** @param host gives null until the host is open */
    public PeerBuilds(BuildNames own, ShardScheduler scheduler, Supplier<@Nullable NodeHost> host) {
        this.own = own;
        this.scheduler = scheduler;
        this.host = host;
        Wire.Writer names = new Wire.Writer(FORMAT);
        own.writeTo(names);
        this.ownDigest = ByteBuffer.wrap(RowKeys.sha256(names.toBytes())).getLong();
    }

    public void serve(NodeHost open) {
        open.calls().register(SERVICE, request -> {
            Wire.Reader in = new Wire.Reader(request);
            in.unsignedByte();
            Wire.Writer out = new Wire.Writer(FORMAT)
                    .numbers(open.hooks().leadership().groupsThatItCanLead())
                    .number(ownDigest);
            if (in.number() != ownDigest) {
                own.writeTo(out);
            }
            return completedFuture(out.toBytes());
        });
    }

    public void close() {
        closed = true;
    }

    /** The answer to a question from this time or later; null if it is still on its way. */
    @Nullable
    Answer answerOf(String server, long sinceMs) {
        return peers.computeIfAbsent(server, Peer::new).answerSince(sinceMs);
    }

    /** Sets whether a replica reviews its decision after each answer. */
    void watch(OlderBuild replica, boolean watches) {
        synchronized (watchers) {
            var unused = watches ? watchers.add(replica) : watchers.remove(replica);
        }
    }

    private void notifyWatchers() {
        List<OlderBuild> all;
        synchronized (watchers) {
            all = List.copyOf(watchers);
        }
        all.forEach(OlderBuild::review);
    }

    private Answer decode(long askedMs, Answer last, byte[] bytes) {
        Wire.Reader in = new Wire.Reader(bytes);
        in.unsignedByte();
        Set<Long> groups = Set.copyOf(in.numbers());
        long digest = in.number();
        return new Answer(
                askedMs, digest, digest == last.digest ? last.names : own.leftTo(BuildNames.read(in)), groups, false);
    }
}
