package io.flotilla.host.placement;

import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.Outcome;
import io.flotilla.codec.HostMessage;
import io.flotilla.host.bootstrap.GroupCreator;
import io.flotilla.host.bootstrap.GroupRegistry;
import io.flotilla.host.calls.Deadline;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.request.Futures;
import java.time.Duration;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The caller's side of the group registry. Thread safe. */
record RegistryClient(PlacementContext host, Placement placement, RegistryRequests registry) implements GroupRegistry {
    @Override
    public CompletableFuture<@Nullable Void> create(long groupId, Duration timeout) {
        GroupCreator.requireApplicationGroup(groupId);
        Deadline deadline = new Deadline(host.requests(), timeout);
        return retry(
                deadline,
                "creating group " + groupId,
                Outcome.UNKNOWN,
                () -> registry.get(groupId, deadline.step())
                        .thenCompose(record -> switch (record.state()) {
                            case ABSENT, CREATING -> askMetadataLeader(groupId, deadline);
                            case ACTIVE ->
                                host.calls()
                                        .findLeader(groupId, deadline.step())
                                        .thenApply(leader -> record);
                            case FAILED, DESTROYED -> CompletableFuture.completedFuture(record);
                        })
                        .thenAccept(RegistryClient::requireActive));
    }

    private CompletableFuture<RegistryRecord> askMetadataLeader(long groupId, Deadline deadline) {

        return host.calls()
                .findLeader(Placement.METADATA_GROUP, deadline.step())
                .thenCompose(leader -> host.hostCalls()
                        .call(
                                leader.hostId(),
                                Creations.SERVICE,
                                groupId,
                                deadline.atMost(host.requests().attemptTimeout().multipliedBy(3))))
                .handle((answer, cause) -> {
                    if (cause != null) {
                        throw Deadline.notYet(String.valueOf(
                                Futures.toFlotillaException(cause).getMessage()));
                    }
                    return answer;
                });
    }

    private static void requireActive(RegistryRecord record) {
        switch (record.state()) {
            case ACTIVE -> {}
            case ABSENT, CREATING -> throw Deadline.notYet("the placement configuration is changing");
            case FAILED -> throw new FlotillaException.InvalidRequest(describeFailure(record));
            case DESTROYED -> throw new FlotillaException.GroupDestroyed(Outcome.NOT_APPLIED, record.groupId());
        }
    }

    static String describeFailure(RegistryRecord record) {
        return "placement cannot create group " + record.groupId()
                + ": a quorum of its initial members is lost, or the metadata group was repaired;"
                + " start all hosts, then destroy the group and use another id, or repair it if it has data";
    }

    @Override
    public CompletableFuture<GroupState> state(long groupId, Duration timeout) {
        GroupCreator.requireApplicationGroup(groupId);
        Deadline deadline = new Deadline(host.requests(), timeout);
        return retry(
                deadline,
                "reading the state of group " + groupId,
                Outcome.NOT_APPLIED,
                () -> registry.get(groupId, deadline.step()).thenApply(RegistryRecord::state));
    }

    @Override
    public CompletableFuture<SortedMap<Long, GroupState>> list(boolean withDestroyed, Duration timeout) {
        Deadline deadline = new Deadline(host.requests(), timeout);
        return retry(
                deadline,
                "listing the groups",
                Outcome.NOT_APPLIED,
                () -> listFrom(Long.MIN_VALUE, withDestroyed, new TreeMap<>(), deadline));
    }

    private CompletableFuture<SortedMap<Long, GroupState>> listFrom(
            long firstGroup, boolean withDestroyed, SortedMap<Long, GroupState> found, Deadline deadline) {
        int limit = withDestroyed ? RegistryRecord.PAGE : Integer.MAX_VALUE;
        return registry.page(firstGroup, limit, deadline.step()).thenCompose(page -> {
            page.stream()
                    .filter(record -> withDestroyed || record.state() != GroupState.DESTROYED)
                    .forEach(record -> found.put(record.groupId(), record.state()));
            return page.size() < RegistryRecord.PAGE
                    ? CompletableFuture.completedFuture(found)
                    : listFrom(page.get(page.size() - 1).groupId() + 1, withDestroyed, found, deadline);
        });
    }

    /** If this host fails before it has recorded the destruction, {@link RegistryReconciler} finds the tombstones. */
    @Override
    public CompletableFuture<@Nullable Void> destroy(long groupId, Duration timeout) {
        GroupCreator.requireApplicationGroup(groupId);
        if (placement.cached() != null && !hasRegistry(placement.cached())) {
            return host.groups().commitDestruction(groupId, timeout);
        }
        Deadline deadline = new Deadline(host.requests(), timeout);
        return Futures.then(
                isEnabled(deadline.step().dividedBy(2)),
                enabled -> enabled
                        ? destroyRegistered(groupId, deadline, record -> tryDestroy(record, deadline))
                        : host.groups().commitDestruction(groupId, deadline.remaining()));
    }

    @Override
    public CompletableFuture<@Nullable Void> forceDestroy(long groupId, Duration timeout) {
        GroupCreator.requireApplicationGroup(groupId);
        Deadline deadline = new Deadline(host.requests(), timeout);
        CompletableFuture<@Nullable Void> recorded = destroyRegistered(
                groupId,
                deadline,
                record -> record.state() == GroupState.ABSENT
                        ? CompletableFuture.completedFuture(record)
                        : registry.advance(record, GroupState.DESTROYED, deadline.step()));
        return Futures.map(recorded, nothing -> {
            // A group that was restored from a backup has another uid than its record.
            host.workers().announceDestroyed(groupId, HostMessage.Destroyed.ANY_UID);
            return null;
        });
    }

    private CompletableFuture<@Nullable Void> destroyRegistered(
            long groupId, Deadline deadline, Function<RegistryRecord, CompletableFuture<RegistryRecord>> attempt) {
        CompletableFuture<RegistryRecord> result = retry(
                deadline,
                "destroying group " + groupId,
                Outcome.UNKNOWN,
                () -> registry.get(groupId, deadline.step()).thenCompose(attempt));
        return Futures.map(result, record -> {
            if (record.state() == GroupState.ABSENT) {
                throw new FlotillaException.UnknownGroup(groupId);
            }
            host.workers().announceDestroyed(groupId, record.groupUid());
            return null;
        });
    }

    private CompletableFuture<RegistryRecord> tryDestroy(RegistryRecord record, Deadline deadline) {
        return switch (record.state()) {
            case ABSENT, DESTROYED -> CompletableFuture.completedFuture(record);
            case CREATING, FAILED ->
                registry.change(RegistryState.ABORT, 0, record.withState(GroupState.DESTROYED), deadline.step())
                        .thenCompose(current -> tryDestroy(current, deadline));
            case ACTIVE ->
                host.groups()
                        .commitDestruction(record.groupId(), deadline.remaining())
                        .exceptionally(cause -> {
                            throw withRemedy(Futures.toFlotillaException(cause));
                        })
                        .thenCompose(done -> registry.advance(record, GroupState.DESTROYED, deadline.step()));
        };
    }

    private static FlotillaException withRemedy(FlotillaException failure) {
        return failure instanceof FlotillaException.UnknownGroup
                        || failure instanceof FlotillaException.NoLeader
                        || failure instanceof FlotillaException.DeadlineExceeded
                ? Deadline.notYet(failure.getMessage() + "; if its quorum is permanently lost, use Groups.forceDestroy")
                : failure;
    }

    @Override
    public CompletableFuture<Boolean> isEnabled(Duration timeout) {
        PlacementConfig known = placement.cached();
        return known != null
                ? CompletableFuture.completedFuture(known.registry())
                : host.creator().guard().findRegistry(timeout);
    }

    @Override
    public CompletableFuture<@Nullable Void> recordImport(long groupId, long groupUid, Duration timeout) {
        Deadline deadline = new Deadline(host.requests(), timeout);
        RegistryRecord imported = new RegistryRecord(groupId, groupUid, GroupState.ACTIVE, null);
        // The read fails until the registry has recorded the existing groups.
        return retry(
                deadline,
                "recording the import of group " + groupId,
                Outcome.UNKNOWN,
                () -> registry.get(groupId, deadline.step())
                        .thenCompose(
                                before -> registry.change(RegistryState.ADD_EXISTING, 0, imported, deadline.step()))
                        .thenAccept(record -> requireImported(record, groupUid)));
    }

    private static void requireImported(RegistryRecord record, long groupUid) {
        if (record.state() == GroupState.DESTROYED) {
            throw new FlotillaException.GroupDestroyed(Outcome.NOT_APPLIED, record.groupId());
        }
        if (record.groupUid() != groupUid) {
            throw new FlotillaException.InvalidRequest("group " + record.groupId() + " is already in the registry;"
                    + " import under another id, or use StoppedHost.importSnapshot if all its replicas are lost");
        }
    }

    /** Retries a call. Fails if the registry is off; the cached configuration alone is too old to show that. */
    private <T extends @Nullable Object> CompletableFuture<T> retry(
            Deadline deadline, String action, Outcome outcome, Supplier<CompletableFuture<T>> call) {
        return deadline.retry(
                action,
                outcome,
                () -> hasRegistry(placement.cached())
                        ? call.get()
                        : placement.read(deadline.step()).thenCompose(config -> {
                            requireRegistry(action, config);
                            return call.get();
                        }));
    }

    /** @param config as it was just read */
    static void requireRegistry(String action, @Nullable PlacementConfig config) {
        if (config == null) {
            throw Deadline.notYet("placement has no configuration; store PlacementConfig.ofRegistry");
        } else if (!config.registry()) {
            throw new FlotillaException.InvalidRequest(
                    action + " needs the group registry; store a configuration from PlacementConfig.withRegistry");
        }
    }

    static boolean hasRegistry(@Nullable PlacementConfig config) {
        return config != null && config.registry();
    }
}
