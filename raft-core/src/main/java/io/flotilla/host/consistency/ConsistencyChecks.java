package io.flotilla.host.consistency;

import io.flotilla.ConsistencyReport;
import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.StateHash;
import io.flotilla.engine.EngineHealth;
import io.flotilla.engine.HostNetwork;
import io.flotilla.engine.runtime.HostThreads;
import io.flotilla.host.calls.GroupCalls;
import io.flotilla.host.calls.HostCallRouter;
import io.flotilla.host.calls.HostService;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.host.calls.RetriedRequest;
import io.flotilla.host.calls.ServiceCodec;
import io.flotilla.host.calls.SessionProposal;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.Member;
import io.flotilla.model.Membership;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.Futures;
import io.flotilla.request.Request;
import io.flotilla.rsm.Markers;
import io.flotilla.rsm.ReplicaMachine;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Both sides of {@link io.flotilla.Groups#checkConsistency}. The coordinator tells each replica a random token,
 * proposes a {@linkplain Markers marker} with that token, collects the hashes, and announces the {@link Verdicts}.
 * Thread safe.
 */
public final class ConsistencyChecks {
    /** The service that registers a check on a replica's host. Request: group id, token and timeout in nanoseconds. */
    private static final HostService<Check, byte[]> EXPECT = new HostService<>(
            "flotilla.check.expect",
            new ServiceCodec<>(
                    check -> ServiceCodec.longs(check.groupId, check.token, check.timeoutNs),
                    in -> new Check(in.getLong(), in.getLong(), in.getLong())),
            ServiceCodec.BYTES);
    /** The service that returns a replica's hash. Request: token. Answer: log index, then the hash. */
    private static final HostService<Long, Hash> COLLECT = new HostService<>(
            "flotilla.check.collect", ServiceCodec.LONG, new ServiceCodec<>(Hash::encode, Hash::decode));

    private static final long EXPECT_NS = 2_000_000_000L;
    private static final int MAX_PROBES = 1024;
    private static final int MAX_HASH_BYTES = 64;

    private record Check(long groupId, long token, long timeoutNs) {}

    private record Hash(long index, String hex) {
        byte[] encode() {
            return ServiceCodec.concat(ServiceCodec.longs(index), HexFormat.of().parseHex(hex));
        }

        static Hash decode(ByteBuffer in) {
            return new Hash(in.getLong(), HexFormat.of().formatHex(ServiceCodec.remaining(in)));
        }
    }

    private final HostNetwork network;
    private final HostThreads threads;
    private final EngineHealth health;
    private final RequestIntake requests;
    private final GroupCalls calls;
    private final HostCallRouter hosts;
    private final Verdicts verdicts;
    /** The checks in progress on this host, by token. Guarded by {@code this}. */
    private final Map<Long, Probe> probes = new TreeMap<>();

    public ConsistencyChecks(
            HostNetwork network,
            HostThreads threads,
            EngineHealth health,
            RequestIntake requests,
            GroupCalls calls,
            HostCallRouter hosts,
            Verdicts verdicts) {
        this.network = network;
        this.threads = threads;
        this.health = health;
        this.requests = requests;
        this.calls = calls;
        this.hosts = hosts;
        this.verdicts = verdicts;
        hosts.register(EXPECT, this::registerCheck);
        hosts.register(COLLECT, this::collect);
    }

    public CompletableFuture<ConsistencyReport> check(long groupId, Duration timeout) {
        long deadlineNs = requests.nowNs() + Request.timeoutNs(timeout);
        return Futures.then(
                calls.useFeature(groupId, GroupFeatures.SESSIONS, 0, timeout)
                        .thenCompose(nothing -> calls.membership(groupId, timeUntil(deadlineNs))),
                entry -> check(groupId, entry.membership(), deadlineNs));
    }

    private CompletableFuture<ConsistencyReport> check(long groupId, Membership membership, long deadlineNs) {
        long token = calls.nextToken();
        long leftNs = timeUntil(deadlineNs).toNanos();
        Check expect = new Check(groupId, token, leftNs);
        SortedMap<String, CompletableFuture<byte[]>> registered = new TreeMap<>();
        SortedMap<String, CompletableFuture<Hash>> answers = new TreeMap<>();
        membership.members().values().stream()
                .filter(member -> !member.witness())
                .map(Member::hostId)
                .distinct()
                .forEach(host -> registered.put(
                        host, hosts.call(host, EXPECT, expect, Duration.ofNanos(Math.min(EXPECT_NS, leftNs / 2)))));
        return Futures.allSettled(registered.values())
                .thenCompose(all -> new SessionProposal(
                                requests, groupId, Markers.entry(token), RetriedRequest.Effect.READ_ONLY)
                        .start(timeUntil(deadlineNs).toNanos()))
                .thenCompose(marked -> {
                    registered.forEach((host, expected) -> answers.put(
                            host,
                            expected.thenCompose(nothing -> SilenceWatch.watch(
                                    network,
                                    requests,
                                    host,
                                    hosts.call(host, COLLECT, token, timeUntil(deadlineNs))))));
                    return Futures.allSettled(answers.values());
                })
                .thenApply(all -> report(groupId, answers))
                .thenCompose(report -> verdicts.announce(report, membership).thenApply(told -> report));
    }

    private static ConsistencyReport report(long groupId, Map<String, CompletableFuture<Hash>> answers) {
        // A retry can append the marker twice, and a replica may have skipped the first copy by installing a snapshot.
        long index = answers.values().stream()
                .filter(answer -> !answer.isCompletedExceptionally())
                .mapToLong(answer -> answer.join().index)
                .min()
                .orElse(0);
        SortedMap<String, String> hashes = new TreeMap<>();
        SortedMap<String, String> failures = new TreeMap<>();
        answers.forEach((host, answer) -> {
            try {
                Hash hash = answer.join();
                if (hash.index == index) {
                    hashes.put(host, hash.hex);
                } else {
                    failures.put(host, "it was hashed at another index; check again");
                }
            } catch (CompletionException e) {
                failures.put(host, String.valueOf(Futures.toFlotillaException(e).getMessage()));
            }
        });
        return new ConsistencyReport(groupId, index, hashes, failures);
    }

    private Duration timeUntil(long deadlineNs) {
        return Duration.ofNanos(deadlineNs - requests.nowNs());
    }

    private synchronized CompletableFuture<byte[]> registerCheck(Check check) {
        ReplicaHandle handle = requests.requireFullReplica(check.groupId);
        long token = check.token;
        if (!handle.status().isActive()) {
            throw new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED, "the replica is not active: " + handle.statusText(), null);
        }
        probes.values().removeIf(Probe::isExpired);
        if (probes.size() >= MAX_PROBES) {
            throw new FlotillaException.Busy(MAX_PROBES + " consistency checks are already running");
        }
        Probe probe = new Probe(handle, requests.nowNs() + Request.timeoutNs(Duration.ofNanos(check.timeoutNs)));
        probes.put(token, probe);
        handle.machine().atMarker(token, probe);
        return CompletableFuture.completedFuture(new byte[0]);
    }

    private synchronized CompletableFuture<Hash> collect(long token) {
        Probe probe = probes.remove(token);
        if (probe == null) {
            throw new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED, "the check timed out, or the host restarted during it", null);
        }
        // The coordinator collects only after the marker is committed.
        MarkerWatch.watch(health, requests, probe.replica, probe.reached, probe.deadlineNs);
        return probe.reached.thenCompose(nothing -> probe.answer);
    }

    /** One replica's part in one check. */
    private final class Probe implements Markers.Action {
        private final ReplicaHandle replica;
        private final ReplicaMachine machine;
        private final long deadlineNs;
        /**
         * Completes when the replica has applied the marker; fails if the replica is no longer expected to reach the
         * marker.
         */
        private final CompletableFuture<@Nullable Void> reached = new CompletableFuture<>();

        private final CompletableFuture<Hash> answer = new CompletableFuture<>();
        /**
         * Whether no thread could accept the hash task. The task then runs as cancelled, only to release its view of
         * the state.
         */
        private volatile boolean refused;

        Probe(ReplicaHandle replica, long deadlineNs) {
            this.replica = replica;
            this.machine = replica.machine();
            this.deadlineNs = deadlineNs;
        }

        @Override
        public boolean isExpired() {
            return refused
                    || reached.isCompletedExceptionally()
                    || requests.nowNs() - deadlineNs >= 0
                    || machine.isStopping();
        }

        @Override
        public void run(long index) {
            if (!reached.complete(null)) {
                return;
            }
            Runnable task = machine.prepareHash(() -> prepare(index));
            if (task == null) {
                answer.completeExceptionally(cancelledError()); // no effect if the lookup has already answered
            } else if (!threads.hashes.offer(task)) {
                refused = true;
                task.run();
            }
        }

        /**
         * Queries the state machine for its hash. Returns the background work, or null if {@link #answer} is already
         * complete.
         */
        private @Nullable Runnable prepare(long index) {
            try {
                Object state = machine.lookup(StateHash.QUERY);
                if (state instanceof StateHash view) {
                    return () -> compute(index, view);
                }
                answer.complete(toHash(index, state));
            } catch (Throwable e) { // user code may throw anything
                answer.completeExceptionally(new FlotillaException.LookupFailed(e));
            }
            return null;
        }

        private void compute(long index, StateHash view) {
            try {
                byte[] hash = view.compute(this::isExpired);
                // A hash that was told to stop may cover only a part of the state, and would look like a divergence.
                if (isExpired()) {
                    answer.completeExceptionally(cancelledError());
                } else {
                    answer.complete(toHash(index, hash));
                }
            } catch (Throwable e) { // user code may throw anything
                machine.damage().onFailure(e);
                answer.completeExceptionally(isExpired() ? cancelledError() : new FlotillaException.LookupFailed(e));
            }
        }

        private FlotillaException cancelledError() {
            if (machine.isStopping()) {
                return MarkerWatch.stoppedError();
            }
            return refused
                    ? new FlotillaException.Busy("too many hashes are queued on the host; check again later")
                    : new FlotillaException.DeadlineExceeded(
                            Outcome.NOT_APPLIED, "the hash was not done within the timeout of the check");
        }
    }

    private static Hash toHash(long index, @Nullable Object result) {
        if (!(result instanceof byte[] hash) || hash.length == 0 || hash.length > MAX_HASH_BYTES) {
            throw new IllegalStateException(
                    "it must answer StateHash.QUERY with a StateHash or 1 to " + MAX_HASH_BYTES + " bytes");
        }
        return new Hash(index, HexFormat.of().formatHex(hash));
    }
}
