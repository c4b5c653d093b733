package io.flotilla.host;

import io.flotilla.codec.GroupUid;
import io.flotilla.codec.HostMessage;
import io.flotilla.codec.HostMessage.BootstrapAnswer.Known;
import io.flotilla.codec.StoredRecord.GroupRecord;
import io.flotilla.engine.Engine;
import io.flotilla.engine.worker.GroupEvents;
import io.flotilla.engine.worker.Invitation;
import io.flotilla.host.calls.HostCallRouter;
import io.flotilla.host.replicas.LocalReplicas;
import io.flotilla.host.replicas.RecordedProgress;
import io.flotilla.host.replicas.ReplicaCatalog;
import io.flotilla.host.replicas.ReplicaJoins;
import io.flotilla.host.replicas.ReplicaLifecycle;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.Message;
import io.flotilla.raft.InitialState;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.GroupCallRequest;
import io.flotilla.snapshot.SnapshotMeter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Passes the engine's events to the parts of the host, which are built after the engine. Thread safe. */
public final class HostEvents implements GroupEvents {
    private final boolean hasResolver;
    private final LocalReplicas registry;
    /**
     * No event arrives before this future completes, because until then no replica is started and {@link #hasResolver}
     * is false.
     */
    private final CompletableFuture<ReplicaLifecycle> lifecycle = new CompletableFuture<>();

    private final CompletableFuture<ReplicaJoins> joins = new CompletableFuture<>();
    private final CompletableFuture<GroupCallServer> server = new CompletableFuture<>();
    private final CompletableFuture<HostCallRouter> hostCalls = new CompletableFuture<>();
    private final CompletableFuture<ReplicaCatalog> catalog = new CompletableFuture<>();
    /** Whether a replica has become active since the host was opened. */
    private volatile boolean hasActivated;
    /** Whether a group was destroyed here, or a recorded replica had run before; null until that is needed. */
    private volatile @Nullable Boolean hadRun;

    private final CompletableFuture<Engine> engine = new CompletableFuture<>();
    private volatile Consumer<Message> inactiveReplicas = message -> {};
    private volatile Consumer<HostMessage.Destroyed> destructions = group -> {};

    public HostEvents(boolean hasResolver, LocalReplicas registry) {
        this.registry = registry;
        this.hasResolver = hasResolver;
    }

    public void connect(
            Engine running,
            ReplicaCatalog records,
            ReplicaLifecycle replicas,
            ReplicaJoins invitations,
            GroupCallServer calls,
            HostCallRouter services) {
        joins.complete(invitations);
        hostCalls.complete(services);
        engine.complete(running);
        catalog.complete(records);
        server.complete(calls);
        lifecycle.complete(replicas);
    }

    /** Sets the receivers of {@link #onMessageForInactive} and {@link #onDestroyedWhileInactive}. */
    public void setInactiveReplicas(Consumer<Message> receiver, Consumer<HostMessage.Destroyed> onDestroyed) {
        inactiveReplicas = receiver;
        destructions = onDestroyed;
    }

    @Override
    public void onDestroyedWhileInactive(HostMessage.Destroyed group) {
        destructions.accept(group);
    }

    @Override
    public void onMessageForInactive(Message message) {
        inactiveReplicas.accept(message);
    }

    @Override
    public boolean hasResolver() {
        return hasResolver && lifecycle.isDone();
    }

    @Override
    public void onInvited(Invitation invitation) {
        joins.join().onInvited(invitation);
    }

    @Override
    public void onInstalling(ReplicaHandle handle, InitialState next, SnapshotMeter meter) {
        lifecycle.join().onInstalling(handle, next, meter);
    }

    @Override
    public void onRemoved(ReplicaKey key) {
        lifecycle.join().slots.onRemoved(key);
    }

    @Override
    public <R extends @Nullable Object> CompletableFuture<R> onGroupCall(GroupCallRequest<R> request, long timeoutNs) {
        return server.join().serve(request, timeoutNs);
    }

    @Override
    public CompletableFuture<byte[]> onHostCall(String service, byte[] request) {
        return hostCalls.join().serve(service, request);
    }

    @Override
    public @Nullable Origin originOf(long groupId) {
        ReplicaCatalog.Entry entry = catalog.isDone() ? catalog.join().get(groupId) : null;
        if (entry == null) {
            return null;
        }
        GroupRecord group = entry.group;
        if (ReplicaCatalog.hasJoined(group)) {
            return new Origin(group.groupUid(), null, false);
        }
        return new Origin(group.groupUid(), group.initialMembership(), isImported(group));
    }

    private boolean isImported(GroupRecord group) {
        return group.groupUid()
                != GroupUid.of(
                        engine.join().network().identity().deployment(), group.groupId(), group.initialMembership());
    }

    @Override
    public void whenOpen(Runnable action) {
        var unused = lifecycle.thenRun(action);
    }

    @Override
    public List<Known> knownGroups(List<HostMessage.BootstrapQuery.Group> groups) {
        List<Known> known = new ArrayList<>();
        for (HostMessage.BootstrapQuery.Group asked : groups) {
            ReplicaCatalog.Entry entry = catalog.join().get(asked.groupId());
            if (entry == null) {
                continue;
            }
            ReplicaHandle handle = registry.member(asked.groupId());
            RecordedProgress progress = RecordedProgress.of(entry, handle);
            boolean hasRun = progress.hasRun(() -> isImported(entry.group));
            long uid = entry.group.groupUid();
            if (uid != asked.groupUid()) {
                known.add(new Known(
                        asked.groupId(),
                        uid,
                        hasRun,
                        progress.membership().voters().toString()));
            } else if (hasRun) {
                known.add(new Known(asked.groupId(), uid, true, ""));
            }
        }
        return known;
    }

    @Override
    public @Nullable RecordedGroups recordedGroups() {
        return lifecycle.isDone()
                ? new RecordedGroups(catalog.join().version(), catalog.join().size())
                : null;
    }

    @Override
    public List<Long> groupsBootstrappedWithout(String hostId) {
        return catalog.join().groups().stream()
                .filter(group -> ReplicaCatalog.hasJoined(group)
                        || !group.initialMembership().hasHost(hostId))
                .map(GroupRecord::groupId)
                .toList();
    }

    @Override
    public boolean wasDeleted(long groupId, long groupUid) {
        return catalog.isDone() && catalog.join().wasRemoved(groupId, groupUid);
    }

    @Override
    public boolean isRecorded(long groupId) {
        return !catalog.isDone()
                || catalog.join().get(groupId) != null
                || catalog.join().highestRemovedReplicaId(groupId) != 0;
    }

    @Override
    public void onStoreAccepted() {
        engine.join().onJoined();
    }

    @Override
    public void onBootstrapAbandoned(long groupId) {
        engine.join().onBootstrapAbandoned(groupId);
    }

    @Override
    public void onBootstrappedAlone(long groupId) {
        engine.join().onBootstrapped(groupId, List.of());
    }

    @Override
    public void onActivated() {
        hasActivated = true;
    }

    @Override
    public boolean isStoreNew() {
        if (hasActivated) {
            return false;
        }
        Boolean known = hadRun;
        if (known == null) {
            known = !engine.join().destroyedGroups().isEmpty()
                    || catalog.join().all().stream()
                            .anyMatch(entry -> RecordedProgress.of(entry, null).hasRun(() -> isImported(entry.group)));
            hadRun = known;
        }
        return !known;
    }

    @Override
    public boolean isRefusedAsWiped() {
        return engine.join().isRefusedAsWiped();
    }

    @Override
    public Map<String, Integer> leaderCounts() {
        Map<String, Integer> counts = new TreeMap<>();
        registry.all().forEach(handle -> counts.merge(handle.leader().hostId(), 1, Integer::sum));
        return counts;
    }
}
