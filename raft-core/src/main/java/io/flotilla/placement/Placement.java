package io.flotilla.placement;

import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Keeps groups spread over a changing set of hosts; from {@link io.flotilla.NodeHost#placement}.
 *
 * <p>A metadata group stores the {@link PlacementConfig}. Its leader polls all hosts, asks the {@link Planner} for
 * moves and starts a few at a time. Reads and writes of the application's groups do not depend on the
 * metadata group. Thread safe. Not meant to be implemented by applications.
 */
public interface Placement {
    /** The id of the metadata group. The host starts, creates and deletes its replicas by itself. */
    long METADATA_GROUP = Long.MAX_VALUE;

    /**
     * Creates the metadata group. Call it with the same ids on each of these hosts. Does nothing on other hosts, or if
     * this host has or had a replica of it. It is safe on a host that has replaced a lost disk, unless that host is the
     * only one in the list: its new replica is rejected and deleted, and placement rebuilds the host. Blocks briefly.
     * The group later adjusts itself to three or five voters.
     */
    void bootstrap(Collection<String> hostIds);

    /**
     * Returns the last configuration that this host has learned, or null if there is none. The value survives restarts.
     */
    @Nullable
    PlacementConfig cached();

    /** Reads the configuration linearizably. Completes with null before the first {@link #update}. */
    CompletableFuture<@Nullable PlacementConfig> read(Duration timeout);

    /**
     * Replaces the configuration whose version is {@code next.version()}, which is 0 at first. Hosts that {@code next}
     * omits are kept as leaving until they have no replicas.
     *
     * @return the stored configuration, with its new version. Fails with
     *     {@link io.flotilla.FlotillaException.ConfigChanged} if the version is stale, and with
     *     {@link io.flotilla.FlotillaException.Unsupported} if the group registry is on and a host runs an older
     *     release
     */
    CompletableFuture<PlacementConfig> update(PlacementConfig next, Duration timeout);

    /**
     * Asks the configured hosts, and all members of their groups, where replicas are. Needs no quorum and no
     * configuration.
     *
     * @param timeout for each request; a host that does not answer in time is reported as down
     */
    CompletableFuture<ClusterView> observe(Duration timeout);
}
