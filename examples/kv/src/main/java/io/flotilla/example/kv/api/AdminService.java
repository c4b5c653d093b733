package io.flotilla.example.kv.api;

import io.flotilla.ConsistencyReport;
import io.flotilla.placement.Move;
import io.flotilla.placement.PlacementConfig;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Operations on the cluster as a whole. Thread safe and non-blocking; futures fail with a {@code FlotillaException}.
 */
public interface AdminService {
    /** A configuration and the moves that it requires. */
    record Plan(PlacementConfig config, List<Move> moves) {}

    /** A group's state, held by one node for a backup. No revision in it exceeds {@code index}. */
    record BackupView(String host, long id, long index) {}

    /**
     * For each group, the Thrift address of its leader or else an empty string; and the addresses of all live nodes.
     */
    record Routes(List<String> leaders, List<String> nodes) {}

    /** Reads the configuration. Until one is stored, it has version 0 and lists the current members. */
    CompletableFuture<PlacementConfig> config();

    /**
     * Replaces the configuration if its version equals that of {@code next}. With {@code dryRun}, only returns the
     * plan.
     */
    CompletableFuture<Plan> configure(PlacementConfig next, boolean dryRun);

    /** Returns the cluster's status. It needs no quorum, and is up to a second old. */
    CompletableFuture<ClusterStatus> status();

    /** Returns the state of each group. Like {@link #status}, it needs no quorum and is up to a second old. */
    CompletableFuture<List<ClusterStatus.Group>> groupStates();

    /**
     * Returns the addresses that clients route by. Like {@link #status}, it needs no quorum and is up to a second old.
     */
    CompletableFuture<Routes> routes();

    /** Moves a node's leaderships away; {@code undo} lets it lead again. Returns the groups that it still leads. */
    CompletableFuture<List<Long>> drain(String hostId, boolean undo);

    CompletableFuture<@Nullable Void> transfer(long group, String hostId);

    CompletableFuture<ConsistencyReport> check(long group);

    /**
     * Captures all groups at one point in time, for which it pauses writes briefly. Returns their views in order. They
     * expire after a minute in which none is read.
     */
    CompletableFuture<List<BackupView>> openBackup();

    /**
     * Captures a state of the group that contains every acknowledged write. The view expires after a minute without a
     * read.
     */
    CompletableFuture<BackupView> openBackup(long group);

    /** Returns the encoded {@code KvPage} after a key. The last page releases the view. */
    CompletableFuture<byte[]> readBackup(String hostId, long id, byte[] after);

    /** Returns this node's metrics in Prometheus' text format. */
    CompletableFuture<String> metrics();

    SeedInfo seed();
}
