package io.flotilla.host.replicas;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.engine.identity.DestroyedGroups;
import io.flotilla.placement.Placement;

/** Decides from this host's records whether a replica may start. Thread safe. */
public final class StartChecks {
    private final DestroyedGroups destroyedGroups;
    private final ReplicaCatalog catalog;
    private volatile boolean registryEnabled;

    StartChecks(DestroyedGroups destroyedGroups, ReplicaCatalog catalog) {
        this.destroyedGroups = destroyedGroups;
        this.catalog = catalog;
    }

    /** From now on, refuses to bootstrap groups that the registry has not created. */
    public void onRegistryEnabled() {
        registryEnabled = true;
    }

    public boolean isRegistryEnabled() {
        return registryEnabled;
    }

    public void requireBootstrapAllowed(long groupId) {
        if (needsRegistry(groupId)) {
            throw registryEnabledError(groupId);
        }
    }

    public boolean needsRegistry(long groupId) {
        return registryEnabled && groupId != Placement.METADATA_GROUP;
    }

    /** Applies {@link StartRule} to this host's records. {@code groupUid} is 0 if it is not known yet. */
    public StartRule.Decision decide(StartRule.Origin origin, long groupId, long replicaId, long groupUid) {
        StartRule.Records records = destroyedGroups.contains(groupId)
                ? StartRule.Records.DESTROYED
                : catalog.recordsOf(groupId, replicaId, groupUid);
        return StartRule.decide(origin, records, needsRegistry(groupId));
    }

    void throwIfRefused(StartRule.Decision decision, long groupId) {
        switch (decision) {
            case START, AWAIT_INVITATION -> {}
            case REFUSE_DESTROYED -> throw new FlotillaException.GroupDestroyed(Outcome.NOT_APPLIED, groupId);
            case REFUSE_EXISTING ->
                throw new FlotillaException.InvalidRequest(
                        "group " + groupId + " already has a replica on this host; import under another group id");
            case REFUSE_REMOVED ->
                throw new FlotillaException.InvalidRequest(
                        "replica " + catalog.highestRemovedReplicaId(groupId) + " of group " + groupId
                                + " was removed from this host; rejoin with GroupConfig.joining, and call addMember on a member");
            case REFUSE_UNKNOWN -> throw ReplicaStarter.neverStarted(groupId);
            case REFUSE_UNREGISTERED -> throw registryEnabledError(groupId);
        }
    }

    public static FlotillaException registryEnabledError(long groupId) {
        return new FlotillaException.InvalidRequest(
                "group " + groupId
                        + " cannot be bootstrapped with chosen members, because the group registry is on; use Groups.create(groupId, timeout)");
    }
}
