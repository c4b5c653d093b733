package io.flotilla.host.placement;

import io.flotilla.GroupState;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.host.bootstrap.BootstrapService;
import io.flotilla.host.calls.Deadline;
import io.flotilla.model.internal.KnownStores;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.request.Futures;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.agrona.collections.LongHashSet;

/**
 * Compares the registry with the hosts' replicas in each round of the placement driver, and finishes the work of
 * callers that have failed. A request that fails is repeated in a later round. Owned by the driver's thread.
 */
final class RegistryReconciler {
    /** The limit on the groups per round, for each kind of work. */
    private static final int MAX_GROUPS = 128;

    private static final int MAX_LINES = 20;

    private final PlacementContext host;
    private final RegistryRequests registry;
    private final HostRegistration registration;
    private final Creations creations;
    private final NameReconciler names;
    /** By group id: why the last attempt to create it failed. Written by the attempts' callbacks. */
    private final Map<Long, String> failures = new ConcurrentSkipListMap<>();

    private final Map<String, CompletableFuture<?>> registering = new TreeMap<>();
    private final AtomicBoolean changed = new AtomicBoolean();
    private Set<Long> unrecordedBefore = Set.of();
    private Set<Long> undeletedBefore = Set.of();
    private CompletableFuture<?> groupWork = CompletableFuture.completedFuture(null);
    private long batches;

    RegistryReconciler(HostRegistration registration, Creations creations, NameReconciler names) {
        this.names = names;
        this.host = registration.host();
        this.registry = registration.registry();
        this.registration = registration;
        this.creations = creations;
    }

    /** Whether a host was registered since the last call, so that the next round should start now. */
    boolean takeChanged() {
        return changed.getAndSet(false);
    }

    void onNotLeader() {
        creations.setChooser(null);
        names.onNotLeader();
        failures.clear();
    }

    /**
     * Starts the outstanding work, and returns the problems for the host's health.
     *
     * @param state the registry as it was before {@code view} was taken
     */
    List<Problem> reconcile(PlacementConfig config, RegistryState state, ClusterView view) {
        registerHosts(config, state, view);
        List<String> unregistered = requiredHosts(config, state, view).stream()
                .filter(id -> !state.stores.containsKey(id))
                .toList();
        if (!state.open && !unregistered.isEmpty()) {
            return List.of(Problem.of(
                    ProblemKind.REGISTRY_BLOCKED,
                    "placement cannot create groups until hosts " + unregistered
                            + " have reported their existing groups; start or upgrade them"));
        }
        if (!state.open) {
            var unused = registry.propose(
                    RegistryState.OPEN, 0, new byte[0], host.requests().attemptTimeout());
        }
        creations.setChooser(new HostChooser(config, view, state.stores, registration.placement().requiredVersion));
        if (groupWork.isDone()) {
            groupWork = reconcileGroups(state, view);
        }
        failures.keySet().removeIf(groupId -> state.get(groupId).state() != GroupState.CREATING);
        Set<String> hosts = new TreeSet<>(config.hosts().keySet());
        hosts.addAll(hostsUp(view));
        return Stream.of(
                        names.reconcile(state.names, hosts).stream(),
                        state.inState(GroupState.FAILED)
                                .map(record -> blocked(record.groupId(), RegistryClient.describeFailure(record))),
                        failures.entrySet().stream()
                                .map(failure -> blocked(
                                        failure.getKey(),
                                        "placement cannot create group " + failure.getKey() + " yet: "
                                                + failure.getValue())),
                        describeUndeleted(state, view).stream())
                .flatMap(problems -> problems)
                .limit(MAX_LINES)
                .toList();
    }

    private static Problem blocked(long groupId, String text) {
        return Problem.ofGroup(ProblemKind.REGISTRY_BLOCKED, groupId, text);
    }

    /**
     * Describes the destroyed groups that had replicas in two rounds, for example stopped, quarantined or imported
     * ones.
     */
    private List<Problem> describeUndeleted(RegistryState state, ClusterView view) {
        Map<Long, Set<String>> undeleted = new TreeMap<>();
        BiConsumer<Long, String> check = (groupId, hostId) -> {
            if (state.get(groupId).state() == GroupState.DESTROYED) {
                undeleted.computeIfAbsent(groupId, id -> new TreeSet<>()).add(hostId);
            }
        };
        view.groups()
                .forEach(group -> group.replicas().forEach(replica -> check.accept(group.groupId(), replica.hostId())));
        view.hosts().forEach((hostId, each) -> each.stoppedGroups().forEach(groupId -> check.accept(groupId, hostId)));
        List<Problem> problems = undeleted.entrySet().stream()
                .filter(group -> undeletedBefore.contains(group.getKey()))
                .map(group -> blocked(
                        group.getKey(),
                        "placement cannot delete the destroyed group " + group.getKey() + " on hosts "
                                + group.getValue()
                                + "; repeat Groups.forceDestroy, or stop and delete its remaining replicas"))
                .toList();
        undeletedBefore = undeleted.keySet();
        return problems;
    }

    /**
     * The hosts that must be registered. Until the registry opens, they include reachable hosts outside the
     * configuration.
     */
    private static Set<String> requiredHosts(PlacementConfig config, RegistryState state, ClusterView view) {
        Set<String> hosts = new TreeSet<>(config.hosts().keySet());
        if (!state.open) {
            hosts.addAll(hostsUp(view));
        }
        return hosts;
    }

    /**
     * Registers new and wiped hosts, and hosts that have a group without a record, for example after an offline import.
     */
    private void registerHosts(PlacementConfig config, RegistryState state, ClusterView view) {
        KnownStores stores = host.network().incarnations().stores();
        Set<String> due = requiredHosts(config, state, view);
        due.removeIf(id -> Objects.equals(stores.of(id), state.stores.get(id)));
        Set<Long> unrecorded = new TreeSet<>();
        for (ClusterView.Group group : view.groups()) {
            if (config.manages(group.groupId()) && !state.has(group.groupId())) {
                unrecorded.add(group.groupId());
                // A group that is missing only once was probably created after the registry was read.
                if (unrecordedBefore.contains(group.groupId())) {
                    group.replicas().forEach(replica -> due.add(replica.hostId()));
                }
            }
        }
        unrecordedBefore = unrecorded;
        view.hosts().forEach((id, each) -> {
            if (each.stoppedGroups().stream().anyMatch(group -> config.manages(group) && !state.has(group))) {
                due.add(id);
            }
        });
        due.retainAll(hostsUp(view));
        registering.values().removeIf(CompletableFuture::isDone);
        for (String hostId : due) {
            boolean isNew = !Objects.equals(stores.of(hostId), state.stores.get(hostId));
            var unused = registering.computeIfAbsent(
                    hostId,
                    id -> registration.register(id, Long.MIN_VALUE).thenRun(() -> changed.compareAndSet(false, isNew)));
        }
    }

    private CompletableFuture<?> reconcileGroups(RegistryState state, ClusterView view) {
        batches++;
        LongHashSet running = new LongHashSet();
        LongHashSet led = new LongHashSet();
        for (ClusterView.Group group : view.groups()) {
            running.add(group.groupId());
            if (!group.leader().isEmpty() && group.commitIndex() > 1) {
                led.add(group.groupId());
            }
        }
        List<CompletableFuture<?>> work = new ArrayList<>();
        for (RegistryRecord record : batch(state.inState(GroupState.CREATING))) {
            work.add(
                    led.contains(record.groupId())
                            ? registry.advance(
                                    record, GroupState.ACTIVE, host.requests().attemptTimeout())
                            : resumeCreation(record.groupId()));
        }
        for (RegistryRecord record :
                batch(state.inState(GroupState.FAILED).filter(each -> led.contains(each.groupId())))) {
            // The group had replaced its initial members before it was marked as active.
            work.add(host.calls()
                    .findLeader(record.groupId(), host.requests().attemptTimeout())
                    .thenCompose(leader -> registry.advance(
                            record, GroupState.ACTIVE, host.requests().attemptTimeout())));
        }
        for (RegistryRecord record :
                batch(state.inState(GroupState.ACTIVE).filter(each -> !running.contains(each.groupId())))) {
            work.add(recordIfDestroyed(record, hostsUp(view)));
        }
        for (RegistryRecord record : batch(view.groups().stream()
                .map(group -> state.get(group.groupId()))
                .filter(each -> each.state() == GroupState.DESTROYED))) {
            host.workers().announceDestroyed(record.groupId(), record.groupUid());
        }
        return Futures.allSettled(work);
    }

    /**
     * Returns up to {@link #MAX_GROUPS} of the records. The choice rotates, so that stuck groups do not starve the
     * others.
     */
    private List<RegistryRecord> batch(Stream<RegistryRecord> records) {
        List<RegistryRecord> all = records.toList();
        return IntStream.range(0, Math.min(MAX_GROUPS, all.size()))
                .mapToObj(i -> all.get(Math.floorMod(batches * MAX_GROUPS + i, all.size())))
                .toList();
    }

    private CompletableFuture<?> resumeCreation(long groupId) {
        return creations.attempt(groupId, null).whenComplete((record, cause) -> {
            if (cause != null) {
                failures.put(groupId, String.valueOf(cause.getMessage()));
            }
        });
    }

    private CompletableFuture<?> recordIfDestroyed(RegistryRecord record, List<String> hosts) {
        return host.creator()
                .probe(
                        record.groupId(),
                        record.groupUid(),
                        hosts,
                        new Deadline(host.requests(), host.requests().attemptTimeout()))
                .thenCompose(answers -> answers.count(BootstrapService.Status.DESTROYED) > 0
                        ? registry.advance(
                                record, GroupState.DESTROYED, host.requests().attemptTimeout())
                        : CompletableFuture.completedFuture(record));
    }

    private static List<String> hostsUp(ClusterView view) {
        return view.hosts().entrySet().stream()
                .filter(each -> each.getValue().up())
                .map(Map.Entry::getKey)
                .toList();
    }
}
