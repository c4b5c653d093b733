package io.flotilla.host.bootstrap;

import io.flotilla.FlotillaException;
import io.flotilla.ReplicaResolver;
import io.flotilla.codec.MembershipCodec;
import io.flotilla.config.GroupConfig;
import io.flotilla.engine.Engine;
import io.flotilla.host.calls.Deadline;
import io.flotilla.host.calls.GroupCalls;
import io.flotilla.host.calls.HostService;
import io.flotilla.host.calls.ServiceCodec;
import io.flotilla.host.replicas.ReplicaCatalog;
import io.flotilla.host.replicas.ReplicaLifecycle;
import io.flotilla.model.Membership;
import io.flotilla.statemachine.StateMachineFactory;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Starts the initial members of new groups on this host, at the request of a {@link GroupCreator}. Thread safe.
 *
 * <p>A request holds a group id and a group uid. With an initial membership after them, it asks to start the replica.
 * Otherwise it only asks for the replica's {@link Status}. The answer is the code of that status, in one byte.
 */
public final class BootstrapService {
    public static final HostService<Call, Status> SERVICE = new HostService<>(
            "flotilla.groups.bootstrap",
            new ServiceCodec<>(Call::encode, Call::decode),
            ServiceCodec.oneOf(List.of(Status.NONE, Status.PRESENT, Status.LOST, Status.DESTROYED, Status.CONFLICT)));

    /** What a host has of a group. */
    public enum Status {
        NONE,
        PRESENT,
        /** The replica was deleted, or the membership names an earlier store of the host. */
        LOST,
        DESTROYED,
        /** The host has or had a different group with the same id. */
        CONFLICT
    }

    /** @param members null to ask only for the status */
    public record Call(
            long groupId, long groupUid, @Nullable Membership members) {
        byte[] encode() {
            return ServiceCodec.concat(
                    ServiceCodec.longs(groupId, groupUid),
                    members == null ? new byte[0] : MembershipCodec.encode(members));
        }

        static Call decode(ByteBuffer in) {
            return new Call(
                    in.getLong(),
                    in.getLong(),
                    in.hasRemaining() ? MembershipCodec.decode(ServiceCodec.remaining(in)) : null);
        }
    }

    private final Engine engine;
    private final ReplicaCatalog catalog;
    private final ReplicaLifecycle lifecycle;
    private final @Nullable ReplicaResolver resolver;
    /**
     * The starts in progress, by group id. A repeated request joins the first, so that retries do not fill the queue.
     */
    private final Map<Long, CompletableFuture<@Nullable Void>> starting = new ConcurrentSkipListMap<>();

    public BootstrapService(
            Engine engine, ReplicaCatalog catalog, ReplicaLifecycle lifecycle, @Nullable ReplicaResolver resolver) {
        this.engine = engine;
        this.catalog = catalog;
        this.lifecycle = lifecycle;
        this.resolver = resolver;
    }

    public CompletableFuture<Status> serve(Call call) {
        long groupId = call.groupId;
        Membership members = call.members;
        Status status = status(groupId, call.groupUid);
        if (status != Status.NONE || members == null) {
            return CompletableFuture.completedFuture(status);
        }
        long replicaId = GroupCalls.voterOn(members, engine.network().hostId());
        long store = Objects.requireNonNull(members.members().get(replicaId), "not a member")
                .storeIncarnation();
        if (store != 0 && !engine.network().incarnations().isOwn(store)) {
            return CompletableFuture.completedFuture(Status.LOST);
        }
        return queueStart(GroupConfig.founding(groupId, replicaId, members.voters()), members)
                .thenCompose(started -> engine.workers().awaitWrites(groupId))
                .thenApply(durable -> status(groupId, call.groupUid));
    }

    private Status status(long groupId, long groupUid) {
        long known = catalog.uidOf(groupId);
        if (known == 0) {
            return Status.NONE;
        }
        if (known != groupUid) {
            return Status.CONFLICT;
        }
        if (engine.destroyedGroups().contains(groupId)) {
            return Status.DESTROYED;
        }
        return catalog.get(groupId) == null ? Status.LOST : Status.PRESENT;
    }

    private CompletableFuture<@Nullable Void> queueStart(GroupConfig defaults, Membership members) {
        CompletableFuture<@Nullable Void> started = new CompletableFuture<>();
        CompletableFuture<@Nullable Void> earlier = starting.putIfAbsent(defaults.groupId(), started);
        if (earlier != null) {
            return earlier;
        }
        boolean queued = engine.threads().openings.offer(() -> {
            try {
                start(defaults, members);
                started.complete(null);
            } catch (Throwable e) { // the resolver may throw anything
                started.completeExceptionally(e);
            }
        });
        if (!queued) {
            started.completeExceptionally(Deadline.notYet("too many replicas are waiting to start"));
        }
        return started.whenComplete((nothing, cause) -> {
            var unused = starting.remove(defaults.groupId());
        });
    }

    /** What the application's resolver gives an initial member. */
    public record Resolved(GroupConfig settings, StateMachineFactory factory) {}

    /** Calls user code. */
    public static Resolved resolve(@Nullable ReplicaResolver resolver, GroupConfig defaults) {
        if (resolver == null) {
            throw new FlotillaException.InvalidRequest("there is no resolver; set NodeHostConfig.Builder.resolver");
        }
        StateMachineFactory factory = resolver.factory(defaults.groupId());
        if (factory == null) {
            throw new FlotillaException.InvalidRequest("the resolver declines the group; make it return a factory");
        }
        GroupConfig settings = resolver.settings(defaults);
        if (settings.groupId() != defaults.groupId() || !Objects.equals(settings.founders(), defaults.founders())) {
            throw new FlotillaException.InvalidRequest(
                    "the resolver's settings change the group or its members; derive them from the defaults");
        }
        return new Resolved(settings, factory);
    }

    private void start(GroupConfig defaults, Membership members) {
        Resolved resolved = resolve(resolver, defaults);
        if (members.isPlain()) {
            lifecycle.start(resolved.settings, resolved.factory);
        } else {
            lifecycle.startRegistered(resolved.settings, resolved.factory, members);
        }
    }
}
