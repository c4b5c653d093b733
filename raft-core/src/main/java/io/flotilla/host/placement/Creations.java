package io.flotilla.host.placement;

import io.flotilla.GroupState;
import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.host.bootstrap.BootstrapService.Status;
import io.flotilla.host.bootstrap.GroupCreator;
import io.flotilla.host.calls.Deadline;
import io.flotilla.host.calls.HostService;
import io.flotilla.host.calls.ServiceCodec;
import io.flotilla.host.names.NameServices;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.Membership;
import io.flotilla.request.Futures;
import io.flotilla.spi.Transport;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Carries out creations on the host of the metadata leader: records the initial members, starts them, and marks the
 * group as active. Every step is idempotent, so a deposed leader and its successor may work on the same group. Thread
 * safe.
 */
final class Creations {
    /** The service that makes one attempt to create a group. The request is a group id, and the answer its record. */
    static final HostService<Long, RegistryRecord> SERVICE = new HostService<>(
            "flotilla.registry.create",
            ServiceCodec.LONG,
            new ServiceCodec<>(
                    record -> RegistryRecord.encode(List.of(record)),
                    in -> RegistryRecord.decode(in).get(0)));

    private static final int MAX_RUNNING = 512;
    private static final int MAX_WAITING = 65_536;
    private static final int STEPS_PER_ATTEMPT = 6;

    private record Waiting(long groupId, @Nullable String name) {}

    private final PlacementContext host;
    private final RegistryRequests registry;
    /** The waiting and running attempts, by group id. */
    private final Map<Long, CompletableFuture<RegistryRecord>> attempts = new TreeMap<>();

    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
    /** Whether a thread is starting attempts. This prevents deep recursion if many attempts fail at once. */
    private boolean starting;

    private volatile @Nullable HostChooser chooser;

    Creations(PlacementContext host, RegistryRequests registry) {
        this.host = host;
        this.registry = registry;
    }

    /** Sets the chooser from the latest poll of the hosts; null if this host does not lead the metadata group. */
    void setChooser(@Nullable HostChooser latest) {
        chooser = latest;
    }

    CompletableFuture<RegistryRecord> serve(long groupId) {
        GroupCreator.requireApplicationGroup(groupId);
        return attempt(groupId, "");
    }

    /**
     * Queues an attempt to create the group, or returns the attempt in progress.
     *
     * @param name empty for none; null to only continue a recorded creation, because a repair may have dropped it
     */
    CompletableFuture<RegistryRecord> attempt(long groupId, @Nullable String name) {
        CompletableFuture<RegistryRecord> result;
        synchronized (this) {
            if (waiting.size() >= MAX_WAITING) {
                return CompletableFuture.failedFuture(Deadline.notYet(MAX_WAITING + " other creations are waiting"));
            }
            result = attempts.computeIfAbsent(groupId, id -> {
                waiting.add(new Waiting(id, name));
                return new CompletableFuture<>();
            });
        }
        startWaiting();
        return result;
    }

    private void startWaiting() {
        synchronized (this) {
            if (starting) {
                return;
            }
            starting = true;
        }
        for (Waiting next = takeNext(); next != null; next = takeNext()) {
            long groupId = next.groupId;
            CompletableFuture<RegistryRecord> running = run(groupId, next.name);
            var unused = running.whenComplete((record, cause) -> {
                var unusedResult = Futures.relay(running, remove(groupId));
                startWaiting();
            });
        }
    }

    private synchronized @Nullable Waiting takeNext() {
        starting = !waiting.isEmpty() && attempts.size() - waiting.size() < MAX_RUNNING;
        return starting ? waiting.remove() : null;
    }

    private synchronized CompletableFuture<RegistryRecord> remove(long groupId) {
        return Objects.requireNonNull(attempts.remove(groupId));
    }

    private CompletableFuture<RegistryRecord> run(long groupId, @Nullable String name) {
        Deadline deadline =
                new Deadline(host.requests(), host.requests().attemptTimeout().multipliedBy(STEPS_PER_ATTEMPT));
        return registry.get(groupId, deadline.step())
                .thenCompose(record -> record.state() == GroupState.ABSENT && name != null
                        ? register(groupId, name, deadline)
                        : resume(record, deadline))
                .thenCompose(record -> startMembers(record, deadline));
    }

    /**
     * Fails a creation from before a repair that no member is known to have started. Its id may belong to a group on
     * other hosts. Any group with that id makes the record active once it has a leader.
     */
    private CompletableFuture<RegistryRecord> resume(RegistryRecord record, Deadline deadline) {
        Membership members = record.members();
        if (members == null) {
            return CompletableFuture.completedFuture(record);
        }
        return registry.precedesRepair(record.groupId(), deadline.step())
                .thenCompose(doubtful -> doubtful
                        ? host.creator()
                                .probe(
                                        record.groupId(),
                                        record.groupUid(),
                                        members.voters().values(),
                                        deadline)
                                .thenCompose(answers -> failUnlessStarted(record, answers, deadline))
                        : CompletableFuture.completedFuture(record));
    }

    private CompletableFuture<RegistryRecord> failUnlessStarted(
            RegistryRecord record, GroupCreator.Answers answers, Deadline deadline) {
        return answers.count(Status.PRESENT) + answers.count(Status.LOST) + answers.count(Status.DESTROYED) > 0
                ? CompletableFuture.completedFuture(record)
                : registry.advance(record, GroupState.FAILED, deadline.step());
    }

    private CompletableFuture<RegistryRecord> register(long groupId, String name, Deadline deadline) {
        return host.groups()
                .versionSource()
                .read(groupId, deadline.step())
                .thenCompose(version -> register(groupId, name, version, deadline));
    }

    /** A named group also follows the other groups, because a bare host has no other source. */
    private CompletableFuture<RegistryRecord> register(long groupId, String name, int required, Deadline deadline) {
        HostChooser latest = requireChooser();
        int version = name.isEmpty() ? required : Math.max(required, latest.requiredVersion);
        Membership members =
                latest.choose(groupId, connectedHosts()).withFeatures(GroupFeatures.initial(name, version));
        RegistryRecord record =
                new RegistryRecord(groupId, host.creator().uidOf(groupId, members), GroupState.CREATING, members);
        return registry.change(RegistryState.CREATE, latest.configVersion(), record, deadline.step());
    }

    /** Chooses the hosts of a group that is about to be restored. The one that would lead it takes the file. */
    CompletableFuture<NameServices.Start> chooseStart(long groupId, Duration timeout) {
        return host.groups().versionSource().read(groupId, timeout).thenApply(version -> chooseStart(groupId, version));
    }

    private NameServices.Start chooseStart(long groupId, int required) {
        HostChooser latest = requireChooser();
        List<String> voters = new ArrayList<>(
                latest.choose(groupId, connectedHosts()).voters().values());
        Collections.swap(voters, 0, Math.floorMod(groupId, voters.size()));
        return new NameServices.Start(Math.max(required, latest.requiredVersion), voters);
    }

    private HostChooser requireChooser() {
        HostChooser latest = chooser;
        if (latest == null) {
            throw Deadline.notYet("the leader of the metadata group has not polled the hosts yet");
        }
        return latest;
    }

    private BiPredicate<String, Long> connectedHosts() {
        PeerIncarnations peers = host.network().incarnations();
        Map<String, Transport.ConnectionInfo> connections = host.network().connections();
        return (hostId, store) -> {
            Transport.ConnectionInfo connection = connections.get(hostId);
            return store.equals(peers.stores().of(hostId))
                    && (peers.isOwn(hostId) || (connection != null && connection.connected()));
        };
    }

    private CompletableFuture<RegistryRecord> startMembers(RegistryRecord record, Deadline deadline) {
        Membership members = record.members();
        if (members == null) {
            return CompletableFuture.completedFuture(record);
        }
        return host.creator().start(record.groupId(), members, deadline).thenCompose(answers -> {
            if (answers.count(Status.DESTROYED) > 0) {
                return registry.advance(record, GroupState.DESTROYED, deadline.step());
            }
            if (2 * (answers.count(Status.LOST) + answers.count(Status.CONFLICT))
                    >= members.voters().size()) {
                return registry.advance(record, GroupState.FAILED, deadline.step());
            }
            return host.creator()
                    .awaitLeader(record.groupId(), answers, deadline)
                    .thenCompose(elected -> catchUpOnVersion(host, record.groupId(), members, deadline.step()))
                    .thenCompose(raised -> registry.advance(record, GroupState.ACTIVE, deadline.step()));
        });
    }

    /**
     * Raises the version of a new group before it serves, because the cluster's may have risen since it was recorded.
     */
    static CompletableFuture<@Nullable Void> catchUpOnVersion(
            PlacementContext host, long groupId, Membership members, Duration timeout) {
        return host.groups()
                .versionSource()
                .read(groupId, timeout)
                .thenCompose(version -> version > members.features().applicationVersion()
                        ? host.groups().requireVersion(groupId, version, timeout)
                        : CompletableFuture.<@Nullable Void>completedFuture(null));
    }
}
