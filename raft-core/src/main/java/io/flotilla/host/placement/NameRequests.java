package io.flotilla.host.placement;

import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.NamedGroups;
import io.flotilla.Outcome;
import io.flotilla.host.calls.Deadline;
import io.flotilla.host.calls.HostService;
import io.flotilla.host.calls.ServiceCodec;
import io.flotilla.host.names.NameServices;
import io.flotilla.host.replicas.CurrentMembers;
import io.flotilla.model.GroupFeatures;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.raft.Repair;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.Futures;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads the {@link NameIndex} on the metadata leader's host, and fills it with the hosts' reports. Thread safe. */
record NameRequests(PlacementContext host, HostPlacement placement, RegistryRequests registry) {
    /** Lists the named groups that a host has, from a group id on. */
    static final HostService<Long, List<NamedGroups.Entry>> HELD =
            new HostService<>("flotilla.names.held", ServiceCodec.LONG, NameServices.ENTRY.repeated());

    /** A page of the longest names stays below 300 KB. */
    private static final int PAGE = NamedGroups.MAX_PAGE;

    /**
     * What a linearizable read has found.
     *
     * @param isOpen whether the index was complete; it counts only if the index is used
     */
    record Found<T>(T value, boolean isUsed, boolean isOpen) {
        T complete() {
            if (isUsed && !isOpen) {
                throw Deadline.notYet("after the repair of the metadata group, not every host has reported its named"
                        + " groups yet; start all hosts, or remove those that are lost");
            }
            return value;
        }
    }

    /** @param changes whether the caller is about to make a name, which is then the moment to begin to store names */
    <T> CompletableFuture<Found<T>> read(boolean changes, Function<RegistryState, T> question) {
        long history = history();
        return registry.<@Nullable Found<T>>ask(
                        state -> state.open
                                ? new Found<>(question.apply(state), state.names.isUsed(), state.names.isOpen(history))
                                : null,
                        timeout())
                .thenCompose(reading -> {
                    if (reading == null || history != history()) {
                        throw RegistryRequests.notOpen();
                    } else if (reading.isUsed || (!changes && history == 0)) {
                        return CompletableFuture.completedFuture(reading);
                    }
                    return (changes ? requireFactory().thenCompose(accepted -> begin()) : beginIfAnyHostHasNames())
                            .thenCompose(begun ->
                                    begun ? read(changes, question) : CompletableFuture.completedFuture(reading));
                });
    }

    /** The history of the metadata group's log, as far as this host knows it. */
    long history() {
        ReplicaHandle local = host.replicas().get(Placement.METADATA_GROUP);
        if (local == null) {
            throw Deadline.notYet("this host no longer leads the metadata group");
        }
        return Repair.historyOf(local.leader().term());
    }

    /** A cluster that cannot run a named group, such as one of only shards, must not begin to store names. */
    private CompletableFuture<?> requireFactory() {
        return host.lifecycle()
                .restarts
                .runBlocking(
                        meter -> { // the resolver may block
                            if (host.resolver() == null || host.resolver().factory(NameServices.FIRST_ID) == null) {
                                throw new FlotillaException.InvalidRequest(
                                        "this cluster has no state machine for named groups; make"
                                                + " its resolver return a factory for the ids of NamedGroups.isInRange");
                            }
                        });
    }

    private CompletableFuture<Boolean> begin() {
        return record(List.of()).thenApply(any -> true);
    }

    /** Asks all hosts, because a repair may have lost the first name. */
    private CompletableFuture<Boolean> beginIfAnyHostHasNames() {
        PlacementConfig config = Objects.requireNonNull(placement.cached());
        List<CompletableFuture<Boolean>> answers =
                config.hosts().keySet().stream().map(this::hasNames).toList();
        return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
                .thenCompose(done -> answers.stream().anyMatch(CompletableFuture::join)
                        ? begin()
                        : CompletableFuture.completedFuture(false));
    }

    private CompletableFuture<Boolean> hasNames(String hostId) {
        return host.hostCalls().call(hostId, HELD, Long.MIN_VALUE, timeout()).handle((page, cause) -> {
            if (cause != null) {
                throw new FlotillaException.Unavailable(
                        Outcome.NOT_APPLIED,
                        "after the repair of the metadata group, names need all hosts; start or remove host " + hostId
                                + ": " + Futures.toFlotillaException(cause).getMessage(),
                        null);
            }
            return !page.isEmpty();
        });
    }

    /** Fetches the names of a host's groups from that group id on, and records them. */
    CompletableFuture<?> register(String hostId, long firstGroup) {
        return host.hostCalls()
                .call(hostId, HELD, firstGroup, timeout())
                .thenCompose(page -> page.isEmpty()
                        ? CompletableFuture.completedFuture(true)
                        : record(page)
                                .thenCompose(done -> register(
                                        hostId, page.get(page.size() - 1).groupId() + 1))
                                .thenApply(done -> true));
    }

    /**
     * Opens the index, once all hosts have reported. A group may have moved meanwhile from a late host to an early one,
     * so that only its id is known, from its tombstone. Its own membership then tells its name.
     */
    CompletableFuture<?> open(long history) {
        return registry.ask(RegistryState::unnamedCandidates, timeout())
                .thenCompose(groupIds -> CompletableFuture.allOf(
                        groupIds.stream().map(this::recordOwnName).toArray(CompletableFuture<?>[]::new)))
                .thenCompose(done -> registry.propose(RegistryState.OPEN_NAMES, history, new byte[0], timeout()));
    }

    private CompletableFuture<Boolean> recordOwnName(long groupId) {
        return host.calls()
                .membershipOnLeader(groupId, timeout())
                .handle((entry, cause) -> {
                    if (cause != null) {
                        throw Deadline.notYet("group " + groupId + " may have one, and has no quorum; start its hosts,"
                                + " or destroy it by force");
                    }
                    return new NamedGroups.Entry(entry.membership().features().name(), groupId);
                })
                .thenCompose(group -> group.name().isEmpty()
                        ? CompletableFuture.completedFuture(false)
                        : record(List.of(group)).thenApply(done -> true));
    }

    /** The membership comes first, so that a release without names refuses the stored data. */
    private CompletableFuture<?> record(List<NamedGroups.Entry> groups) {
        byte[] body = NameServices.ENTRY.repeated().encoder().apply(groups);
        return host.calls()
                .useFeature(Placement.METADATA_GROUP, GroupFeatures.NAMES, 0, timeout())
                .thenCompose(done -> registry.propose(RegistryState.ADD_NAMES, 0, body, timeout()));
    }

    CompletableFuture<List<NamedGroups.Entry>> serveHeld(long firstGroup) {
        CurrentMembers members = new CurrentMembers(host.catalog(), host.replicas());
        return CompletableFuture.completedFuture(host.catalog().groupIds(id -> id >= firstGroup).stream()
                .sorted()
                .map(groupId -> new NamedGroups.Entry(members.nameOf(groupId), groupId))
                .filter(group -> !group.name().isEmpty())
                .limit(PAGE)
                .toList());
    }

    /** Records the destruction of a group that someone has destroyed by its id. Returns whether it still runs. */
    CompletableFuture<Boolean> isAlive(long groupId) {
        return host.calls()
                .findLeader(groupId, timeout())
                .thenApply(leader -> true)
                .exceptionallyCompose(cause -> {
                    FlotillaException failure = Futures.toFlotillaException(cause);
                    if (!(failure instanceof FlotillaException.GroupDestroyed)) {
                        throw Deadline.notYet("group " + groupId + " does not answer: " + failure.getMessage());
                    }
                    return registry.get(groupId, timeout())
                            .thenCompose(record -> registry.advance(record, GroupState.DESTROYED, timeout()))
                            .thenApply(record -> false);
                });
    }

    Duration timeout() {
        return host.requests().attemptTimeout();
    }
}
