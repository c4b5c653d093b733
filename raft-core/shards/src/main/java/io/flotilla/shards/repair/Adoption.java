package io.flotilla.shards.repair;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.Features;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.machine.Step;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Enables the {@link Features} once all servers name the same: in the first group of a new service, and in each group
 * of an existing one that requires their version. It also tells whether all servers have a later format. One instance
 * serves all groups of a host. Thread safe.
 */
public final class Adoption {
    /**
     * Answers a format byte, the version that the server names, since 0.9 its newest state format, and since 0.10
     * whether it has entities.
     */
    static final String SERVICE = "shards.features";

    private static final int FORMAT = 1;
    public static final int STATE_FORMAT = ShardState.NEWEST_FORMAT;
    private static final long POLL_MS = 1_000;
    private static final Duration ASK = Duration.ofSeconds(2);

    /** @param format the newest state format that the server supports */
    private record Server(String id, boolean answered, long version, int format, boolean recordsCalls) {}

    private final Features features;
    private final boolean recordsCalls;
    private final ShardScheduler scheduler;
    /** The last question to the servers, which the groups share. */
    private @Nullable CompletableFuture<List<Server>> asked;

    private long askedMs;

    /** @param recordsCalls whether this build has entities */
    public Adoption(Features features, boolean recordsCalls, ShardScheduler scheduler) {
        this.recordsCalls = recordsCalls;
        this.features = features;
        this.scheduler = scheduler;
    }

    /** @param stateFormat the newest state format that this host offers */
    public void serve(NodeHost host, int stateFormat) {
        byte[] answer = new Wire.Writer(FORMAT)
                .number(features.version())
                .number(stateFormat)
                .flag(recordsCalls)
                .toBytes();
        host.calls().register(SERVICE, request -> completedFuture(answer.clone()));
    }

    Features features() {
        return features;
    }

    /** Does nothing for a service without features. */
    CompletableFuture<?> enable(NodeHost host, ShardCalls calls, long group) {
        return features.equals(Features.OFF)
                ? completedFuture(group)
                : askAll(host).thenCompose(servers -> {
                    servers.forEach(this::requireSameFeatures);
                    return enable(host, calls, group, features.version());
                });
    }

    /** Fails unless every server that stays in the cluster has a format, 3 or later. */
    CompletableFuture<?> requireFormat(NodeHost host, int format) {
        return askAll(host).thenAccept(servers -> {
            for (Server server : servers) {
                if (!server.answered || server.format < format) {
                    throw Failures.retryLater("server " + server.id
                            + (server.answered
                                    ? " runs an earlier release than " + releaseOf(format) + "; upgrade it"
                                    : " does not answer; start it, or remove it"));
                }
            }
        });
    }

    private static String releaseOf(int format) {
        return format == 3 ? "0.9" : format == 4 ? "0.10" : "0.11";
    }

    /** Returns a random epoch or history, which is never 0. */
    long draw() {
        return scheduler.random() | 1;
    }

    /**
     * Keeps older hosts out of a group, and then turns on format 3.
     *
     * @param state the group's state, read before the history was chosen
     */
    public CompletableFuture<ShardState> upgrade(
            NodeHost host, ShardCalls calls, long group, ShardState state, long history) {
        return host.groups()
                .enableShardMessages(group, calls.timeout())
                .thenCompose(any -> calls.step(group, new Step.Upgrade(state.move, draw(), history).encode()))
                .thenApply(next -> {
                    if (!next.isFormat3()) {
                        throw Failures.retryLater("group " + group + " has changed during its upgrade");
                    }
                    return next;
                });
    }

    /** Keeps older hosts out of a group with format 3, and then turns on format 4 or 5. */
    public static CompletableFuture<ShardState> raiseFormat(NodeHost host, ShardCalls calls, long group, int format) {
        return host.groups()
                .enableShardFormat4(group, calls.timeout())
                .thenCompose(any -> format == 4
                        ? completedFuture(group)
                        : host.groups()
                                .enableShardFormat5(group, calls.timeout())
                                .thenApply(done -> group))
                .thenCompose(any -> calls.step(group, new Step.RaiseFormat(format).encode()))
                .thenApply(next -> {
                    if (next.format() < format) {
                        throw Failures.retryLater("group " + group + " has changed during its upgrade");
                    }
                    return next;
                });
    }

    /** A service with a state machine gains nothing from format 5, and keeps its way back to release 0.10. */
    int wantedFormat() {
        return recordsCalls ? 5 : 4;
    }

    boolean recordsCalls() {
        return recordsCalls;
    }

    /** Lets a group with format 4 and without keys record its calls. */
    public static CompletableFuture<ShardState> recordCalls(ShardCalls calls, long group) {
        return calls.step(group, new Step.RecordCalls().encode()).thenApply(next -> {
            if (!next.recordsCalls) {
                throw Failures.retryLater("group " + group + " has changed during its upgrade");
            }
            return next;
        });
    }

    /** Makes a group require {@code version}, and enables it. */
    public static CompletableFuture<ShardState> enable(NodeHost host, ShardCalls calls, long group, int version) {
        CompletableFuture<?> required =
                version == 0 ? completedFuture(group) : host.groups().requireVersion(group, version, calls.timeout());
        return required.thenCompose(any -> calls.step(group, new Step.Enable(version).encode()))
                .thenCompose(state -> {
                    if (!state.hasFeatures()) {
                        throw Failures.retryLater("group " + group + " does not require version " + version + " yet");
                    }
                    return completedFuture(state);
                });
    }

    /** Leaves out the servers that are being removed and do not answer. */
    private synchronized CompletableFuture<List<Server>> askAll(NodeHost host) {
        if (asked == null || (asked.isDone() && scheduler.nowMs() - askedMs >= POLL_MS)) {
            PlacementConfig config = host.placement().cached();
            if (config == null) {
                throw Failures.retryLater("this host does not know the other hosts yet");
            }
            askedMs = scheduler.nowMs();
            List<CompletableFuture<Server>> answers =
                    config.hosts().keySet().stream().map(id -> ask(host, id)).toList();
            asked = CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
                    .thenApply(done -> answers.stream()
                            .map(CompletableFuture::join)
                            .filter(server -> server.answered
                                    || !Objects.requireNonNull(config.hosts().get(server.id))
                                            .leaving())
                            .toList());
        }
        return asked;
    }

    private static CompletableFuture<Server> ask(NodeHost host, String id) {
        return host.calls().call(id, SERVICE, new byte[0], ASK).handle((answer, failure) -> {
            if (failure != null) {
                return new Server(
                        id, Failures.cause(failure) instanceof FlotillaException.Unsupported, Features.NONE, 1, false);
            }
            Wire.Reader in = new Wire.Reader(answer);
            in.unsignedByte();
            return new Server(id, true, in.number(), in.hasMore() ? in.count() : 2, in.hasMore() && in.flag());
        });
    }

    private void requireSameFeatures(Server server) {
        if (!server.answered) {
            throw waitingFor(server.id, "does not answer; start it, or remove it");
        } else if (server.format == 1) {
            throw waitingFor(server.id, "runs release 0.7; upgrade it");
        } else if (server.recordsCalls != recordsCalls) {
            throw Failures.retryLater("the service is not created, because only one of server " + server.id
                    + " and this server has entities; give all servers the same build");
        } else if (server.version != features.version()) {
            throw waitingFor(
                    server.id,
                    "has " + describe(server.version) + ", and this one " + describe(features.version())
                            + "; give all servers the same build");
        }
    }

    private static String describe(long version) {
        return version < 0
                ? "new ShardService"
                : version == 0 ? "ShardService.builder" : "adoptFeaturesAt(" + version + ")";
    }

    private static FlotillaException waitingFor(String server, String reason) {
        return Failures.retryLater(
                "timers, events, index terms and request ids are not enabled, because server " + server + " " + reason);
    }
}
