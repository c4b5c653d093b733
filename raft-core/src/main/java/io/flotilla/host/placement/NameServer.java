package io.flotilla.host.placement;

import io.flotilla.ClientAccess.Role;
import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.NamedGroups;
import io.flotilla.Outcome;
import io.flotilla.host.calls.Deadline;
import io.flotilla.host.calls.HostCallRouter;
import io.flotilla.host.calls.HostService;
import io.flotilla.host.names.NameRules;
import io.flotilla.host.names.NameServices;
import io.flotilla.host.names.NameServices.Progress;
import io.flotilla.host.names.NameServices.Stage;
import io.flotilla.host.names.RestoredIds;
import io.flotilla.host.placement.NameIndex.Entry;
import io.flotilla.host.placement.NameIndex.Phase;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.replica.ReplicaHandle;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Serves the calls that read or change names, on the host of the metadata leader. Each call makes one attempt, and its
 * caller repeats it. Thread safe.
 */
record NameServer(NameRequests names, NameChanges changes, Creations creations) {

    /**
     * One name, and the state of one further group.
     *
     * @param creating the name's groups whose creation has not finished
     */
    private record View(List<Entry> entries, List<Long> creating, GroupState ofGroup) {
        static Function<RegistryState, View> of(String name, long groupId) {
            return state -> {
                List<Entry> entries = state.names.of(name);
                return new View(
                        entries,
                        entries.stream()
                                .map(Entry::groupId)
                                .filter(id -> !state.isCreated(id))
                                .toList(),
                        state.get(groupId).state());
            };
        }

        /** The group that has the name, or is being created for it; null for none. */
        @Nullable
        Entry current() {
            List<Entry> all =
                    entries.stream().filter(entry -> entry.phase().hasName()).toList();
            if (all.size() > 1) {
                throw new FlotillaException.InvalidRequest(NameReconciler.describeConflict(all));
            }
            return all.isEmpty() ? null : all.get(0);
        }

        @Nullable
        Entry find(Predicate<Entry> wanted) {
            return entries.stream().filter(wanted).findFirst().orElse(null);
        }

        @Nullable
        Entry restoring() {
            return find(entry -> !entry.phase().hasName());
        }
    }

    void register() {
        onLeader(NameServices.LOOKUP, Role.READER, this::lookUp);
        onLeader(NameServices.CREATE, Role.ADMIN, this::create);
        onLeader(NameServices.DESTROY, Role.ADMIN, this::destroy);
        onLeader(NameServices.LIST, Role.ADMIN, this::list);
        onLeader(NameServices.RESTORE, Role.ADMIN, this::restore);
    }

    private <Q, R> void onLeader(HostService<Q, R> service, Role role, Function<Q, CompletableFuture<R>> handler) {
        PlacementContext host = names.host();
        host.hostCalls().register(service, role, request -> {
            PlacementConfig config = names.placement().cached();
            ReplicaHandle local = host.replicas().get(Placement.METADATA_GROUP);
            if (local == null || local.leader().replicaId() != local.config().replicaId()) {
                return findLeader(local)
                        .thenCompose(leader -> host.hostCalls()
                                .call(
                                        leader,
                                        service,
                                        request,
                                        names.timeout().multipliedBy(HostCallRouter.FORWARDED_STEPS)));
            } else if (RegistryClient.hasRegistry(config)) {
                return handler.apply(request);
            }
            return names.placement().read(names.timeout()).thenCompose(read -> {
                RegistryClient.requireRegistry("a named group", read);
                return handler.apply(request);
            });
        });
    }

    private CompletableFuture<String> findLeader(@Nullable ReplicaHandle local) {
        PlacementContext host = names.host();
        if (local != null && local.status().isReady()) {
            return CompletableFuture.completedFuture(local.leader().hostId());
        }
        return host.calls()
                .findLeader(Placement.METADATA_GROUP, names.timeout())
                .handle((leader, cause) -> {
                    if (cause != null || leader.hostId().equals(host.network().hostId())) {
                        throw new FlotillaException.Unavailable(
                                Outcome.NOT_APPLIED, "the metadata group, which has the names, has no leader", null);
                    }
                    return leader.hostId();
                });
    }

    /** @param asked has the id that the caller could not reach, or 0 */
    private CompletableFuture<Long> lookUp(NamedGroups.Entry asked) {
        return names.read(false, View.of(asked.name(), 0)).thenCompose(found -> {
            View view = found.value();
            if (view.entries.stream().anyMatch(entry -> entry.phase() == Phase.REPORTED)) {
                found.complete();
            }
            Entry current = view.current();
            if (current == null || view.creating.contains(current.groupId())) {
                found.complete();
                return CompletableFuture.completedFuture(0L);
            } else if (current.groupId() != asked.groupId()) {
                return CompletableFuture.completedFuture(current.groupId());
            }
            return names.isAlive(current.groupId())
                    .thenCompose(alive -> alive
                            ? CompletableFuture.completedFuture(current.groupId())
                            : lookUp(new NamedGroups.Entry(asked.name(), 0)));
        });
    }

    private CompletableFuture<List<NamedGroups.Entry>> list(NameServices.Page page) {
        NameRules.requirePage(page);
        return names.read(false, state -> state.names.page(page, state::isCreated))
                .thenApply(NameRequests.Found::complete);
    }

    private CompletableFuture<Long> create(NamedGroups.Entry group) {
        NameRules.requireNew(group);
        return names.read(true, View.of(group.name(), group.groupId())).thenCompose(found -> {
            View view = found.complete();
            Entry current = view.current();
            if (view.entries.isEmpty()) {
                NameRules.requireUsable(group.name());
                return view.ofGroup != GroupState.ABSENT
                        ? CompletableFuture.completedFuture(0L)
                        : created(creations.attempt(group.groupId(), group.name()));
            } else if (current == null || current.phase() == Phase.ENDING) {
                return afterChange(view, "the name is being restored or destroyed");
            } else if (view.creating.contains(current.groupId())) {
                return created(creations.attempt(current.groupId(), null));
            }
            return names.isAlive(current.groupId())
                    .thenCompose(alive -> alive ? CompletableFuture.completedFuture(current.groupId()) : create(group));
        });
    }

    private static CompletableFuture<Long> created(CompletableFuture<RegistryRecord> attempt) {
        return attempt.thenApply(record -> {
            if (record.state() != GroupState.ACTIVE) {
                throw Deadline.notYet("the name or the placement configuration has changed meanwhile");
            }
            return record.groupId();
        });
    }

    /** Advances what is recorded for a name, and then makes the caller ask again. */
    private <T> CompletableFuture<T> afterChange(View view, String reason) {
        return changes.advance(view.entries).thenApply(done -> {
            throw Deadline.notYet(reason);
        });
    }

    private CompletableFuture<Long> destroy(NameServices.Destroy call) {
        long groupId = call.group().groupId();
        return names.read(false, View.of(call.group().name(), groupId)).thenCompose(found -> {
            View view = found.complete();
            if (groupId == 0) {
                Entry current = view.current();
                Entry first = current != null ? current : view.restoring();
                return CompletableFuture.completedFuture(first == null ? 0 : first.groupId());
            }
            Entry entry = view.find(each -> each.groupId() == groupId);
            if (entry == null && view.ofGroup != GroupState.DESTROYED) {
                throw new FlotillaException.InvalidRequest("group " + groupId + " has never had the name \""
                        + call.group().name() + "\"; take the id from list or idOf");
            } else if (entry == null) {
                return CompletableFuture.completedFuture(0L);
            } else if (entry.phase() == Phase.SWITCHED) {
                return afterChange(view, "the group is about to get the name; destroy the old group first");
            }
            return changes.end(groupId, call.force()).thenApply(decided -> decided ? groupId : 0);
        });
    }

    private CompletableFuture<Progress> restore(NameServices.Restore call) {
        NameRules.requireNew(call.group());
        long groupId = call.group().groupId();
        return names.read(call.expectedId() == 0, View.of(call.group().name(), groupId))
                .thenCompose(found -> {
                    View view = found.complete();
                    Entry current = view.current();
                    Entry restoring = view.restoring();
                    long currentId = current == null ? 0 : current.groupId();
                    if (currentId == groupId
                            || (current != null
                                    && current.phase() == Phase.CURRENT
                                    && RestoredIds.isMadeBy(currentId, call))) {
                        return stage(Stage.DONE, currentId);
                    } else if (view.ofGroup != GroupState.ABSENT
                            && (restoring == null || restoring.groupId() != groupId)) {
                        return stage(
                                currentId != 0 && currentId == call.expectedId() ? Stage.ABORTED : Stage.DESTROYED,
                                groupId);
                    } else if (restoring != null) {
                        if (restoring.expectedId() != call.expectedId()
                                || restoring.fingerprint() != call.fingerprint()) {
                            throw new FlotillaException.InvalidRequest(
                                    "the name is being restored from another file, as group " + restoring.groupId()
                                            + "; wait for that, or abort it by destroying that group");
                        }
                        return changes.advance(view.entries)
                                .exceptionally(cause -> true) // the reconciler names a lasting obstacle
                                .thenCompose(done -> stage(Stage.RUNNING, restoring.groupId()));
                    } else if (current != null && current.phase() == Phase.ENDING) {
                        return afterChange(view, "the name's group is being destroyed");
                    } else if (currentId != call.expectedId()) {
                        throw new FlotillaException.InvalidRequest(describeMismatch(call, currentId));
                    } else if (currentId == 0) {
                        NameRules.requireUsable(call.group().name());
                    }
                    return creations
                            .chooseStart(groupId, names.timeout())
                            .thenApply(start -> new Progress(Stage.UPLOAD, groupId, start));
                });
    }

    private static String describeMismatch(NameServices.Restore call, long currentId) {
        String name = "the name \"" + call.group().name() + "\" has ";
        if (call.expectedId() == 0) {
            return name + "group " + currentId + "; replace that group, or restore under a free name";
        }
        return name + (currentId == 0 ? "no group" : "group " + currentId) + ", not group " + call.expectedId()
                + "; another call has changed the name, so check its state before you replace or restore it again";
    }

    private static CompletableFuture<Progress> stage(Stage stage, long groupId) {
        return CompletableFuture.completedFuture(new Progress(stage, groupId, NameServices.Start.NONE));
    }
}
