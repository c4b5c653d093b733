package io.flotilla.host.placement;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.GroupState;
import io.flotilla.ProposalResult;
import io.flotilla.host.calls.Deadline;
import io.flotilla.host.calls.HostService;
import io.flotilla.host.calls.ServiceCodec;
import io.flotilla.placement.Placement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Records in the registry the groups that a host has or had, and the host's store incarnation. Thread safe. */
record HostRegistration(PlacementContext host, HostPlacement placement, RegistryRequests registry) {
    /**
     * The service that lists a host's groups. The request is the first group id. The answer is the host's store
     * incarnation and a page of records.
     */
    static final HostService<Long, Page> SERVICE = new HostService<>(
            "flotilla.registry.existing",
            ServiceCodec.LONG,
            new ServiceCodec<>(
                    page -> ServiceCodec.concat(ServiceCodec.longs(page.store), RegistryRecord.encode(page.records)),
                    in -> new Page(in.getLong(), RegistryRecord.decode(in))));

    /**
     * The pages of all hosts may take long to commit on a slow link. A timeout repeats the registration, whose
     * proposals would queue behind the earlier ones and time out too.
     */
    private static final Duration PROPOSAL_TIMEOUT = Duration.ofMinutes(1);

    record Page(long store, List<RegistryRecord> records) {}

    /** Answers only when this host can no longer bootstrap a group by itself, even after a restart. */
    CompletableFuture<Page> serve(long firstGroup) {
        return placement
                .read(host.requests().attemptTimeout())
                .thenCompose(config -> {
                    if (!RegistryClient.hasRegistry(config)) {
                        throw Deadline.notYet("the group registry is off");
                    }
                    return host.workers().awaitWrites(Placement.METADATA_GROUP);
                })
                .thenCompose(durable -> host.lifecycle().slots.startsEnded())
                .thenApplyAsync(ended -> page(firstGroup), host.threads()::runOnPool);
    }

    private Page page(long firstGroup) {
        return new Page(
                host.network().identity().storeIncarnation(),
                host
                        .catalog()
                        .groupUids(firstGroup, RegistryRecord.PAGE)
                        .headMap(Placement.METADATA_GROUP)
                        .entrySet()
                        .stream()
                        .map(group -> new RegistryRecord(
                                group.getKey(),
                                group.getValue(),
                                host.destroyedGroups().contains(group.getKey())
                                        ? GroupState.DESTROYED
                                        : GroupState.ACTIVE,
                                null))
                        .toList());
    }

    /**
     * Fetches and records the groups of a host from that group id on, and then registers the host. Their names come
     * first, because nothing would ask again for a group that has a record.
     */
    CompletableFuture<ProposalResult> register(String hostId, long firstGroup) {

        return host.hostCalls()
                .call(hostId, SERVICE, firstGroup, host.requests().attemptTimeout())
                .thenCompose(answer -> new NameRequests(host, placement, registry)
                        .register(hostId, firstGroup)
                        .thenApply(named -> answer))
                .thenCompose(answer -> {
                    List<RegistryRecord> page = answer.records;
                    return registry.propose(
                                    RegistryState.ADD_EXISTING, 0, RegistryRecord.encode(page), PROPOSAL_TIMEOUT)
                            .thenCompose(added -> page.size() < RegistryRecord.PAGE
                                    ? registry.propose(
                                            RegistryState.REGISTER_HOST,
                                            answer.store,
                                            hostId.getBytes(UTF_8),
                                            PROPOSAL_TIMEOUT)
                                    : register(hostId, page.get(page.size() - 1).groupId() + 1));
                });
    }
}
