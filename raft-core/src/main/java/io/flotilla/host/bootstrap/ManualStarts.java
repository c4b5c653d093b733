package io.flotilla.host.bootstrap;

import io.flotilla.FlotillaException;
import io.flotilla.config.GroupConfig;
import io.flotilla.engine.HostNetwork;
import io.flotilla.engine.runtime.HostThreads;
import io.flotilla.host.replicas.ReplicaLifecycle;
import io.flotilla.host.replicas.SnapshotImport;
import io.flotilla.host.replicas.StartRule;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.placement.Placement;
import io.flotilla.statemachine.StateMachineFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Checks the application's own starts and imports against the group registry. Methods block. Thread safe. */
public final class ManualStarts {
    private static final Duration REGISTRY_TIMEOUT = Duration.ofSeconds(10);
    /** How long the result of a search for the registry is used, so that a bulk start waits only once. */
    private static final long SEARCH_VALID_NS = 10_000_000_000L;

    private final HostNetwork network;
    private final HostThreads threads;
    private final ReplicaLifecycle lifecycle;
    /** Returns null on a host without placement. */
    private final Supplier<@Nullable GroupRegistry> registry;

    private volatile long nextSearchNs;

    public ManualStarts(
            HostNetwork network,
            HostThreads threads,
            ReplicaLifecycle lifecycle,
            Supplier<@Nullable GroupRegistry> registry) {
        this.network = network;
        this.threads = threads;
        this.lifecycle = lifecycle;
        this.registry = registry;
        this.nextSearchNs = network.clock().nanoTime();
    }

    public void start(GroupConfig group, StateMachineFactory factory) {
        searchRegistry(group);
        lifecycle.start(group, factory);
    }

    /**
     * Initial members wait only for each other, so on wiped hosts they would acknowledge writes for a registered id. No
     * search is needed if all known hosts are initial members: one that knows of the registry blocks the group.
     */
    private void searchRegistry(GroupConfig group) {
        GroupRegistry found = registry.get();
        if (found == null
                || group.groupId() == Placement.METADATA_GROUP
                || group.founders() == null
                || lifecycle.hasReplicaOrTombstone(group.groupId())
                || network.clock().nanoTime() - nextSearchNs < 0
                || group.founders()
                        .values()
                        .containsAll(network.addresses().addresses().keySet())) {
            return;
        }
        if (threads.await(found.isEnabled(attemptTimeout()), REGISTRY_TIMEOUT)) {
            lifecycle.checks.onRegistryEnabled();
        }
        nextSearchNs = network.clock().nanoTime() + SEARCH_VALID_NS;
    }

    public void importSnapshot(GroupConfig group, Path path, StateMachineFactory factory) {
        SnapshotImport.Source file = SnapshotImport.Source.of(path);
        searchRegistry(group);
        long groupId = group.groupId();
        GroupRegistry found = registry.get();
        if (found == null || !lifecycle.checks.needsRegistry(groupId)) {
            lifecycle.start(group, factory, file, null);
            return;
        }
        lifecycle.requireOpen();
        lifecycle.starter.validate(group);
        if (!lifecycle.slots.isVacant(groupId)
                || lifecycle.checks.decide(StartRule.Origin.ASSIGNED, groupId, group.replicaId(), 0)
                        != StartRule.Decision.START) {
            throw new FlotillaException.InvalidRequest(
                    "group " + groupId + " has or had a replica on this host; import under another group id");
        }
        Membership members = soleMember(group);
        long groupUid = SnapshotImport.uidOf(
                file,
                factory.kind(),
                network.applicationVersion(),
                network.identity().deployment(),
                groupId,
                members);
        threads.await(found.recordImport(groupId, groupUid, REGISTRY_TIMEOUT), REGISTRY_TIMEOUT.plus(attemptTimeout()));
        lifecycle.start(group, factory, file, members);
    }

    private Membership soleMember(GroupConfig group) {
        String hostId = network.hostId();
        Map<Long, String> voters = group.foundingMembership().voters();
        if (voters.size() != 1 || !voters.containsValue(hostId)) {
            throw new FlotillaException.InvalidRequest("group " + group.groupId() + " cannot be imported on "
                    + voters.values() + ", because the group registry is on; name only host " + hostId
                    + ", and placement adds the other replicas");
        }
        return soleMember(network, group.replicaId());
    }

    /** The membership names this store, so the group uid does too, and a wiped host cannot repeat the import. */
    public static Membership soleMember(HostNetwork network, long replicaId) {
        SortedMap<Long, Member> members = new TreeMap<>();
        members.put(
                replicaId,
                Member.of(network.hostId(), MemberRole.VOTER)
                        .withStore(network.identity().storeIncarnation()));
        return Membership.of(members, new TreeSet<>(), replicaId);
    }

    private Duration attemptTimeout() {
        return Duration.ofNanos(network.links().timings().attemptTimeoutNs());
    }
}
