package io.flotilla.host.placement;

import io.flotilla.host.bootstrap.GroupRegistry;
import io.flotilla.host.calls.Deadline;
import io.flotilla.host.placement.NameIndex.Entry;
import io.flotilla.host.placement.NameIndex.Phase;
import io.flotilla.model.Membership;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.request.Futures;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Carries out the recorded restores and destructions, on the host of the metadata leader. Every step is idempotent, so
 * callers, the reconciler and a deposed leader may work on the same name. Thread safe.
 */
final class NameChanges {
    /** A restore without progress for this long is aborted. */
    private static final long MAX_STALL_NS = 600_000_000_000L;

    /** @param furthest the highest progress so far, so that an attempt that fails again and again counts once */
    private record Seen(long furthest, long sinceNs) {}

    private final NameRequests names;
    private final PlacementContext host;
    private final GroupRegistry groups;
    /** By group that this leader has worked on, while it is pending or ending. */
    private final Map<Long, Seen> progress = new ConcurrentSkipListMap<>();

    NameChanges(NameRequests names, GroupRegistry groups) {
        this.names = names;
        this.host = names.host();
        this.groups = groups;
    }

    /** Takes all steps that are possible now for the entries of one name. */
    CompletableFuture<Boolean> advance(List<Entry> entries) {
        for (Entry entry : entries) {
            if (entry.phase() == Phase.ENDING) {
                onProgress(entry.groupId(), 0);
                return groups.destroy(entry.groupId(), names.timeout()).thenApply(done -> true);
            } else if (entry.phase() == Phase.PENDING) {
                return advancePending(entry);
            }
        }
        return CompletableFuture.completedFuture(true);
    }

    /** Returns once the group is destroyed: true if this call, or an equal one, has decided that. */
    CompletableFuture<Boolean> end(long groupId, boolean force) {
        return command(RegistryState.END, groupId)
                .thenCompose(decided -> names.read(
                                false, state -> state.names.get(groupId) == null || state.isEnding(groupId))
                        .thenCompose(ends -> {
                            if (!ends.complete()) {
                                throw Deadline.notYet("the name is getting another group");
                            }
                            return force
                                    ? groups.forceDestroy(groupId, names.timeout())
                                    : groups.destroy(groupId, names.timeout());
                        })
                        .thenApply(done -> decided));
    }

    /** How long the group has made no progress, as far as this leader has seen. */
    long stalledNs(long groupId) {
        Seen seen = progress.get(groupId);
        return seen == null ? 0 : host.requests().nowNs() - seen.sinceNs;
    }

    void retain(Collection<Long> groupIds) {
        progress.keySet().retainAll(groupIds);
    }

    private CompletableFuture<Boolean> advancePending(Entry pending) {
        long groupId = pending.groupId();
        return host.calls()
                .membershipOnLeader(groupId, names.timeout())
                .handle((entry, cause) -> Optional.ofNullable(entry))
                .thenCompose(entry ->
                        entry.isPresent() ? checkCopies(pending, entry.get().membership()) : checkImport(pending))
                .exceptionally(cause -> false)
                .thenCompose(done -> {
                    progress.putIfAbsent(groupId, new Seen(0, host.requests().nowNs()));
                    return stalledNs(groupId) >= MAX_STALL_NS
                            ? command(RegistryState.ABORT_RESTORE, groupId)
                            : CompletableFuture.completedFuture(true);
                });
    }

    /** A host that has neither the import nor the replica has lost the upload, so the group can never start. */
    private CompletableFuture<Boolean> checkImport(Entry pending) {
        return host.hostCalls()
                .call(pending.host(), Uploads.COPY, pending.groupId(), names.timeout())
                .thenCompose(copy -> {
                    onProgress(pending.groupId(), copy.progress());
                    return copy.exists()
                            ? CompletableFuture.completedFuture(true)
                            : command(RegistryState.ABORT_RESTORE, pending.groupId());
                });
    }

    private CompletableFuture<Boolean> checkCopies(Entry pending, Membership members) {
        long groupId = pending.groupId();
        List<CompletableFuture<Uploads.Copy>> copies = members.members().values().stream()
                .map(member -> host.hostCalls()
                        .call(member.hostId(), Uploads.COPY, groupId, names.timeout())
                        .exceptionally(cause -> Uploads.Copy.NONE))
                .toList();
        return Futures.allSettled(copies).thenCompose(done -> {
            List<Uploads.Copy> all =
                    copies.stream().map(CompletableFuture::join).toList();
            onProgress(groupId, all.stream().mapToLong(Uploads.Copy::progress).sum());
            if (members.isChanging()
                    || members.voters().size() < wantedVoters(groupId)
                    || !all.stream().allMatch(Uploads.Copy::isApplied)) {
                return CompletableFuture.completedFuture(true);
            }
            return Creations.catchUpOnVersion(host, groupId, members, names.timeout())
                    .thenCompose(raised -> command(RegistryState.SWITCH, groupId))
                    .thenCompose(any -> names.read(false, state -> state.names.of(pending.name())))
                    .thenCompose(found -> advance(found.value().stream()
                            .filter(entry -> entry.phase() == Phase.ENDING)
                            .toList()));
        });
    }

    private long wantedVoters(long groupId) {
        PlacementConfig config = Objects.requireNonNull(names.placement().cached());
        return Math.min(
                config.replicasOf(groupId),
                config.hosts().values().stream().filter(each -> !each.leaving()).count());
    }

    private void onProgress(long groupId, long reached) {
        Seen now = new Seen(reached, host.requests().nowNs());
        progress.merge(groupId, now, (before, next) -> before.furthest >= reached ? before : next);
    }

    private CompletableFuture<Boolean> command(byte operation, long groupId) {
        return names.registry().decide(operation, groupId, new byte[0], names.timeout());
    }
}
