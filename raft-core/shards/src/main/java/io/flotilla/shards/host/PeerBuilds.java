package io.flotilla.shards.host;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.NodeHost;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.recording.BuildNames;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Learns how the builds of other servers compare with this one. It asks each process once, and then polls only those to
 * which this build may yield, for the groups that they can lead. Thread safe, and no method blocks.
 */
public final class PeerBuilds {
    /**
     * Takes the digest of the names that the caller has. Answers a format byte, the groups that the server can lead,
     * the digest of its own names, and those names unless the digests are equal.
     */
    static final String SERVICE = "shards.names";

    private static final int FORMAT = 1;
    private static final long POLL_MS = 250;
    /** A server that does not answer is asked for this long after it was last a voter of a local group. */
    private static final long KEEP_ASKING_MS = 60_000;
    /** A build that keeps crashing would otherwise take all leaderships down with it each time. */
    private static final long AFTER_CRASH_MS = 60_000;

    private static final Duration ASK = Duration.ofMillis(1_500);
    /** A server that is polled, and has been silent for this long, is down. */
    private static final Duration DOWN = Duration.ofSeconds(1);

    /**
     * Another build, compared with this one.
     *
     * @param names the commands and events that this build leaves to it
     * @param conflict describes the names that each lacks; empty unless both lack one
     */
    record Build(long digest, boolean isNewer, Set<String> names, String conflict) {
        boolean mayTakeWork() {
            return isNewer || !names.isEmpty();
        }
    }

    /** The groups that a server could lead when it was asked; none if it has not answered. */
    private record Answer(long askedMs, Set<Long> groups, boolean failed) {
        static final Answer NONE = new Answer(Long.MIN_VALUE, Set.of(), true);
    }

    /** One process of another server. */
    final class Peer {
        private final String id;
        private final long startMs = scheduler.nowMs();
        /** The build of the server's previous process, if that has crashed. */
        private final @Nullable Build crashed;

        private volatile @Nullable Build build;
        private volatile Answer answer = Answer.NONE;
        private volatile long neededMs = startMs;
        /** When the latest question was due. Guarded by this. */
        private long askedMs = Long.MIN_VALUE;

        private Peer(String id, @Nullable Build crashed) {
            this.id = id;
            this.crashed = crashed;
        }

        /** Null until the process has answered. */
        @Nullable
        Build build() {
            return build;
        }

        boolean canLead(long group, NodeHost open) {
            return answer.groups.contains(group) && !isDown(open);
        }

        /** A server that was killed to get another build has not crashed. */
        boolean hasJustCrashed() {
            return crashed != null && crashed.equals(build) && scheduler.nowMs() - startMs < AFTER_CRASH_MS;
        }

        /** Whether a question from this time or later is still to be answered. Asks one if there is none. */
        boolean owesAnswerSince(long ms, NodeHost open) {
            if (answer.askedMs >= ms || isDown(open)) {
                return false;
            }
            askUnlessAskedSince(ms);
            return true;
        }

        private boolean isDown(NodeHost open) {
            return open.hooks().leadership().isSilent(id, DOWN);
        }

        private synchronized void askUnlessAskedSince(long ms) {
            if (askedMs < ms) {
                long nowMs = scheduler.nowMs();
                askedMs = nowMs;
                scheduler.schedule(0, () -> ask(nowMs));
            }
        }

        private void ask(long dueMs) {
            NodeHost open = host;
            if (open == null || closed || !equals(peers.get(id))) {
                return;
            }
            Build known = build;
            long digest = known == null ? ownDigest : known.digest;
            var unused = open.calls()
                    .call(id, SERVICE, new Wire.Writer(FORMAT).number(digest).toBytes(), ASK)
                    .thenApply(bytes -> decode(dueMs, digest, bytes))
                    .whenComplete(
                            (next, failure) -> onAnswer(failure == null ? next : new Answer(dueMs, Set.of(), true)));
        }

        private Answer decode(long dueMs, long sentDigest, byte[] bytes) {
            Wire.Reader in = new Wire.Reader(bytes);
            in.unsignedByte();
            Set<Long> groups = Set.copyOf(in.numbers());
            long digest = in.number();
            if (digest == ownDigest) {
                build = new Build(digest, false, Set.of(), "");
            } else if (digest != sentDigest) {
                build = compare(digest, BuildNames.read(in));
            }
            return new Answer(dueMs, groups, false);
        }

        private synchronized void onAnswer(Answer next) {
            if (next.askedMs < answer.askedMs) {
                return;
            }
            boolean hasChanged = next.failed != answer.failed || !next.groups.equals(answer.groups);
            answer = next;
            reviewSoon(hasChanged);
            Build known = build;
            if (next.failed && scheduler.nowMs() - neededMs >= KEEP_ASKING_MS) {
                peers.remove(id, this);
            } else if (known == null || known.mayTakeWork() || !known.conflict.isEmpty()) {
                scheduler.schedule(POLL_MS, () -> askUnlessAskedSince(next.askedMs + 1));
            }
        }
    }

    private final BuildNames own;
    private final long ownDigest;
    private final ShardScheduler scheduler;
    private final Map<String, Peer> peers = new ConcurrentSkipListMap<>();
    private final Map<Long, OlderBuild> groups = new ConcurrentSkipListMap<>();
    private final AtomicBoolean isReviewDue = new AtomicBoolean();

    private volatile @Nullable NodeHost host;
    private volatile String ownId = "";
    private volatile boolean closed;

    public PeerBuilds(BuildNames own, ShardScheduler scheduler) {
        this.own = own;
        this.scheduler = scheduler;
        Wire.Writer names = new Wire.Writer(FORMAT);
        own.writeTo(names);
        this.ownDigest = ByteBuffer.wrap(RowKeys.sha256(names.toBytes())).getLong();
    }

    public void serve(NodeHost open) {
        ownId = open.info().hostId();
        host = open;
        if (!own.equals(BuildNames.NONE)) {
            open.hooks().leadership().watchProcesses(this::onProcess);
        }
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

    /** The decisions for the local replica of a group. */
    public OlderBuild of(long group) {
        return groups.computeIfAbsent(group, any -> new OlderBuild(group, this, scheduler, () -> host));
    }

    boolean isOwn(String server) {
        return ownId.equals(server);
    }

    /** Names a running server whose build is neither older nor newer by its names. */
    public List<String> warnings() {
        return peers.values().stream()
                .flatMap(peer -> {
                    Build build = peer.build;
                    return build == null || build.conflict.isEmpty() || peer.answer.failed
                            ? Stream.empty()
                            : Stream.of("the build of server " + peer.id + build.conflict);
                })
                .limit(1)
                .toList();
    }

    /** The current process of a server that has a replica of a local group. */
    Peer peer(String server) {
        Peer peer = peers.get(server);
        if (peer == null) {
            peer = peers.computeIfAbsent(server, id -> new Peer(id, null));
            peer.askUnlessAskedSince(peer.startMs);
        }
        peer.neededMs = scheduler.nowMs();
        return peer;
    }

    private void onProcess(String server, boolean followsCrash) {
        Peer last = peers.get(server);
        // A process that crashes before it has answered most likely had the build of the one before.
        Peer next =
                new Peer(server, !followsCrash || last == null ? null : last.build != null ? last.build : last.crashed);
        peers.put(server, next);
        next.askUnlessAskedSince(next.startMs);
    }

    /** Answers without news are gathered, because a review takes time for each group. */
    private void reviewSoon(boolean isUrgent) {
        if (!isReviewDue.getAndSet(true) || isUrgent) {
            scheduler.schedule(isUrgent ? 0 : POLL_MS, () -> {
                if (isReviewDue.getAndSet(false)) {
                    groups.values().forEach(OlderBuild::review);
                }
            });
        }
    }

    private Build compare(long digest, BuildNames other) {
        Optional<String> lackedHere = own.firstLackedOf(other);
        Optional<String> lackedThere = other.firstLackedOf(own);
        boolean isNewer = lackedHere.isPresent();
        String conflict = "";
        if (lackedHere.isPresent() && lackedThere.isPresent()) {
            // A server of 0.13 reports no answers and compares no digests, so it could hand the leadership back.
            isNewer = !other.answers().isEmpty() && ownDigest < digest;
            conflict = " lacks \"" + lackedThere.get() + "\", and this server's lacks \"" + lackedHere.get()
                    + "\", so either may be the older one; " + (isNewer ? "this" : "that") + " one counts as older."
                    + " Declare a removed field with @Removed, and remove anything else in a deploy of its own";
        }
        boolean takesInputs = isNewer
                || (lackedThere.isEmpty() && other.lackedSentNamesOf(own).isEmpty());
        return new Build(digest, isNewer, takesInputs ? own.lackedSentNamesOf(other) : Set.of(), conflict);
    }
}
