package io.flotilla.shards.host;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.NodeHost;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.recording.BuildNames;
import io.flotilla.shards.recording.BuildNames.Rank;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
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
    /**
     * After a second crash or silence within this time, a server counts only once it has been up for as long. It would
     * otherwise take all leaderships down with it each time.
     */
    private static final long AFTER_CRASH_MS = 60_000;

    /** The wait after an overload grows each time, because a thin link looks fast again without its groups. */
    private static final long FIRST_OVERLOAD_WAIT_MS = 15_000;

    private static final long MAX_OVERLOAD_WAIT_MS = 600_000;

    /** A link that stays late for longer is distant, or too thin even for a follower, so waiting does not help. */
    private static final long RECOVERY_MS = 4_000;

    private static final long LONG_AGO_MS = Long.MIN_VALUE / 2;
    private static final Duration ASK = Duration.ofMillis(1_500);
    /** A server that is polled, and has been silent for this long, is down. */
    private static final Duration DOWN = Duration.ofSeconds(1);
    /** After this silence, a server is no longer polled. */
    private static final Duration GONE = Duration.ofSeconds(10);

    /**
     * Another build, compared with this one.
     *
     * @param isNewer whether this build leaves all calls to it
     * @param names those for which this build leaves a call to it
     * @param doubt says why the order of the builds may be wrong; otherwise empty
     */
    record Build(long digest, boolean isNewer, Set<String> names, String doubt) {}

    /** The groups that a server could lead at its last answer; none if it is down. */
    private record Answer(long askedMs, Set<Long> groups, boolean failed) {
        static final Answer NONE = new Answer(Long.MIN_VALUE, Set.of(), true);
    }

    /** One process of another server. */
    final class Peer {
        private final String id;
        private final long startMs = scheduler.nowMs();
        /** The build of the server's previous process, if that has crashed. */
        private final @Nullable Build crashed;
        /** Whether the previous process had itself just crashed. */
        private final boolean followsSecondCrash;

        private volatile @Nullable Build build;
        private volatile Answer answer = Answer.NONE;
        /** Whether a local group has needed it. Any other peer is forgotten when it fails to answer. */
        private volatile boolean isVoter;
        /** The late answers in a row, up to two. */
        private volatile int lateAnswers;

        private volatile long lateSinceMs;

        private volatile long overloadedUntilMs = LONG_AGO_MS;
        private volatile long overloadWaitMs;
        private volatile long silenceEndedMs = LONG_AGO_MS;
        private volatile long unstableUntilMs = LONG_AGO_MS;

        /** When the latest question was due. Guarded by this. */
        private long askedMs = Long.MIN_VALUE;

        /** Guarded by this. */
        private boolean hasAnswered;

        private Peer(String id, @Nullable Peer last, boolean followsCrash) {
            this.id = id;
            this.isVoter = last != null && last.isVoter;
            this.crashed = last != null && followsCrash ? last.likelyBuild() : null;
            this.followsSecondCrash = last != null && last.hasJustCrashed();
        }

        /** Null until the process has answered. */
        @Nullable
        Build build() {
            return build;
        }

        boolean canLead(long group, NodeHost open) {
            return answer.groups.contains(group) && !isDown(open);
        }

        boolean answers() {
            return !answer.failed;
        }

        /** Whether it has just begun to answer late. That can be a pause of either process, or end with less load. */
        boolean mayRecover() {
            return lateAnswers > 0 && scheduler.nowMs() - lateSinceMs < RECOVERY_MS;
        }

        boolean isCongested() {
            return lateAnswers > 1;
        }

        /**
         * Why this process should not get the calls that this build can run; null if it should.
         *
         * @param leads whether it leads the group already. Only a lasting cause takes a group from it
         */
        @Nullable
        String obstacle(NodeHost open, boolean leads) {
            boolean isSlow = open.hooks().leadership().isSlow(id);
            if (isSlow || isCongested()) {
                if (leads) {
                    onOverloaded();
                }
                return isSlow ? "its disk or its link is slow" : "it answers late, as on a congested link";
            } else if (leads) {
                return null;
            } else if (scheduler.nowMs() < overloadedUntilMs) {
                return "it was too slow while it led; it gets another attempt after " + overloadWaitMs / 1_000
                        + " s, or a restart";
            } else if (scheduler.nowMs() < unstableUntilMs) {
                return "it has been silent twice, the last time less than a minute ago";
            } else if (followsSecondCrash && hasJustCrashed()) {
                return "it has crashed twice, and has been up for less than a minute";
            }
            return null;
        }

        private void onOverloaded() {
            long nowMs = scheduler.nowMs();
            if (nowMs >= overloadedUntilMs) {
                overloadWaitMs = nowMs - overloadedUntilMs > MAX_OVERLOAD_WAIT_MS
                        ? FIRST_OVERLOAD_WAIT_MS
                        : Math.min(4 * overloadWaitMs, MAX_OVERLOAD_WAIT_MS);
            }
            overloadedUntilMs = nowMs + overloadWaitMs;
        }

        /** A server that was killed to get another build has not crashed. */
        private boolean hasJustCrashed() {
            return crashed != null && crashed.equals(likelyBuild()) && scheduler.nowMs() - startMs < AFTER_CRASH_MS;
        }

        /** A process that has not answered most likely has the build of the one before. */
        private @Nullable Build likelyBuild() {
            return build != null ? build : crashed;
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

        private synchronized void onAnswer(Answer received) {
            if (received.askedMs < answer.askedMs) {
                return;
            }
            NodeHost open = Objects.requireNonNull(host);
            Duration took = Duration.ofMillis(scheduler.nowMs() - received.askedMs);
            // A server that is down or cut off is not congested.
            boolean isLate = open.hooks().leadership().isLate(took) && !isDown(open);
            if (lateAnswers == 0) {
                lateSinceMs = scheduler.nowMs();
            }
            lateAnswers = isLate ? Math.min(2, lateAnswers + 1) : 0;
            // A congested server still counts for the calls that meet its names.
            Answer next = received.failed && isLate ? new Answer(received.askedMs, answer.groups, true) : received;
            boolean hasChanged = next.failed != answer.failed || !next.groups.equals(answer.groups);
            if (answer.failed && !next.failed && hasAnswered) {
                long nowMs = scheduler.nowMs();
                unstableUntilMs = nowMs - silenceEndedMs < AFTER_CRASH_MS ? nowMs + AFTER_CRASH_MS : LONG_AGO_MS;
                silenceEndedMs = nowMs;
            }
            hasAnswered |= !next.failed;
            answer = next;
            reviewSoon(hasChanged);
            Build known = build;
            if (next.failed && !isVoter && scheduler.nowMs() - startMs >= GONE.toMillis()) {
                peers.remove(id, this);
            } else if (known == null || !known.names.isEmpty() || !known.doubt.isEmpty()) {
                scheduler.schedule(POLL_MS, () -> askAgain(open, next));
            }
        }

        /** A server that is down gets no question until something arrives from it. */
        private void askAgain(NodeHost open, Answer last) {
            if (!last.failed || !open.hooks().leadership().isSilent(id, GONE)) {
                askUnlessAskedSince(last.askedMs + 1);
            } else if (!closed && equals(peers.get(id))) {
                scheduler.schedule(DOWN.toMillis(), () -> askAgain(open, last));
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

    /** For tests: the time of the last question that a server has answered or missed. */
    public long lastAskedMs(String server) {
        return peer(server).answer.askedMs;
    }

    boolean isOwn(String server) {
        return ownId.equals(server);
    }

    /** Names a running server whose build may be older or newer, and a newer voter that is passed over. */
    public List<String> warnings() {
        Stream<String> doubts = peers.values().stream().flatMap(peer -> {
            Build build = peer.build;
            return build == null || build.doubt.isEmpty() || !peer.answers()
                    ? Stream.empty()
                    : Stream.of("the build of server " + peer.id + build.doubt);
        });
        Stream<String> passedOver = groups.values().stream().flatMap(group -> Stream.ofNullable(group.warning()));
        return Stream.concat(doubts.limit(1), passedOver.limit(1)).toList();
    }

    /** The current process of a server that has a replica of a local group. */
    Peer peer(String server) {
        Peer peer = peers.get(server);
        if (peer == null) {
            peer = peers.computeIfAbsent(server, id -> new Peer(id, null, false));
            peer.askUnlessAskedSince(peer.startMs);
        }
        peer.isVoter = true;
        return peer;
    }

    private void onProcess(String server, boolean followsCrash) {
        Peer last = peers.get(server);
        Peer next = new Peer(server, last, followsCrash);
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

    /** At most one of two builds leaves work to the other, so no leadership is handed back. */
    private Build compare(long digest, BuildNames other) {
        SortedMap<Rank, SortedSet<String>> here = own.lackedOf(other);
        SortedMap<Rank, SortedSet<String>> there = other.lackedOf(own);
        Rank first = Stream.of(Rank.values())
                .filter(rank -> here.containsKey(rank) || there.containsKey(rank))
                .findFirst()
                .orElse(Rank.ANSWERS);
        // Two builds that store different names must not take turns. A server of 0.13 has no answers, and never loses.
        boolean lacksInput = here.containsKey(Rank.SENT);
        boolean bothLackStored =
                Stream.of(here, there).allMatch(each -> each.keySet().stream().anyMatch(Rank::isStored));
        boolean inputsDecide = bothLackStored && lacksInput != there.containsKey(Rank.SENT);
        boolean mayLoseTie = first.isStored() && !other.answers().isEmpty();
        boolean yields = inputsDecide
                ? lacksInput && mayLoseTie
                : here.containsKey(first) && (!there.containsKey(first) || (mayLoseTie && ownDigest < digest));
        // A command or an event changes no known call, so it moves only the groups that meet it.
        boolean isNewer =
                yields && (first.isStored() || (here.containsKey(Rank.ANSWERS) && !there.containsKey(Rank.ANSWERS)));
        Set<String> names = new TreeSet<>();
        if (yields) {
            here.values().forEach(names::addAll);
        }
        String doubt = "";
        if (!here.isEmpty() && !there.isEmpty()) {
            doubt = " lacks " + firstOf(there) + ", and this server's lacks " + firstOf(here)
                    + ", so either may be the older one" + (yields ? "; this server yields" : "")
                    + ". Declare a removed field with @Removed, and remove anything else in a deploy of its own";
        } else if (yields && first == Rank.ANSWERS) {
            doubt = " has " + firstOf(here) + ", so this server yields to it. If this server's build has removed that"
                    + " field, declare it with @Removed";
        }
        return new Build(digest, isNewer, names, doubt);
    }

    private static String firstOf(SortedMap<Rank, SortedSet<String>> names) {
        return '"' + names.firstEntry().getValue().first() + '"';
    }
}
