package io.flotilla;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Groups by name, such as one for each tenant. A name has one group at a time, and a group keeps its name. The cluster
 * needs the group registry.
 *
 * <pre>{@code
 * NamedGroups tenants = NamedGroups.of(client);
 * await(tenants.create("acme", timeout));
 * await(tenants.propose("acme", command, timeout));
 * }</pre>
 *
 * <p>A name has 1 to 255 bytes of UTF-8, and no control character. A new one has no U+FFFD, and no white space at its
 * ends. A name is no access boundary: a client needs the usual roles for {@link #propose} and {@link #query}, the
 * reader's for {@link #idOf}, and the administrator's for the rest.
 *
 * <p>Thread safe, and no method blocks. Arrays are copied before a call returns, and files are on the caller's side.
 * Every failure completes the future with a {@link FlotillaException}. A name without a group gives {@link
 * FlotillaException.UnknownGroup}. A change that fails with {@link Outcome#NOT_APPLIED} has changed nothing; after
 * {@link Outcome#UNKNOWN}, it may still finish. Not meant to be implemented by applications.
 */
public interface NamedGroups {
    /** The most names in a page of {@link #list}. */
    int MAX_PAGE = 1_000;

    /** @param groupId from 2<sup>52</sup> to below 2<sup>53</sup>, so that JSON tools keep it exact */
    record Entry(String name, long groupId) {}

    /**
     * Returns the named groups of a host or a client, which owns them. Each call returns the same object, which
     * remembers the groups of up to 131,072 names.
     */
    static NamedGroups of(GroupCaller caller) {
        if (caller instanceof NodeHost host) {
            return host.names();
        } else if (caller instanceof ClusterClient client) {
            return client.names();
        }
        throw new FlotillaException.InvalidRequest("named groups need a NodeHost or a ClusterClient, not a "
                + caller.getClass().getName());
    }

    /** Whether an id is in the range of named groups. A group that was created by its id may have one too. */
    static boolean isInRange(long groupId) {
        return groupId >>> 52 == 1;
    }

    /** Gives the name an empty group, unless it has one, and returns the group's id once it has a leader. */
    CompletableFuture<Long> create(String name, Duration timeout);

    /** Returns the id of the name's present group. It always asks the cluster. */
    CompletableFuture<Long> idOf(String name, Duration timeout);

    /**
     * Returns a page of names in the order of {@link String#compareTo}. It is the last one if it has fewer than {@code
     * limit} entries. After a repair, a name that several groups claim appears once for each, even beyond the limit.
     *
     * @param prefix empty for all names
     * @param after the last name of the previous page; empty for the first page
     * @param limit 1 to {@link #MAX_PAGE}
     */
    CompletableFuture<List<Entry>> list(String prefix, String after, int limit, Duration timeout);

    /**
     * Applies a command at most once, as {@link GroupCaller#propose(long, byte[], Duration)} does. If the name gets
     * another group meanwhile, a command that cannot have been applied goes there. Any other fails with {@link
     * Outcome#UNKNOWN}.
     */
    CompletableFuture<ProposalResult> propose(String name, byte[] command, Duration timeout);

    /** Performs a linearizable read, as {@link GroupCaller#query} does. */
    CompletableFuture<byte @Nullable []> query(String name, byte[] query, Duration timeout);

    /** Saves the group with every acknowledged write. After a failure, an earlier file of that name is unchanged. */
    CompletableFuture<SnapshotInfo> export(String name, Path file, Duration timeout);

    /**
     * Gives a free name a group with the state of a file, and returns its id once it has all its copies. If a restore
     * of this file has made the name's present group, it returns that id, and keeps the later writes.
     *
     * @param file an export of any group, or a group's file in a backup
     * @return fails with {@link FlotillaException.InvalidRequest} if the name has another group, and with {@link
     *     FlotillaException.BadSnapshot} if the file cannot be imported
     */
    CompletableFuture<Long> restore(String name, Path file, Duration timeout);

    /**
     * Replaces the name's group by one with the state of a file, which discards all writes since the export. The old
     * group serves until the new one has all its copies. Returns the new id. If a call with this file and {@code
     * groupId} has made the name's present group, it returns that id, and keeps the later writes.
     *
     * @param groupId the name's present group, so that a repeated call never replaces a later one
     * @param file an export of this name; otherwise the call fails with {@link FlotillaException.BadSnapshot}
     * @return fails with {@link FlotillaException.InvalidRequest} if the name has neither of those groups
     */
    CompletableFuture<Long> replace(String name, long groupId, Path file, Duration timeout);

    /** Destroys the name's present group with its data, and aborts a restore of that name. The name is then free. */
    CompletableFuture<@Nullable Void> destroy(String name, Duration timeout);

    /** Destroys only that group of the name, and succeeds if it is destroyed already. So it is safe to repeat. */
    CompletableFuture<@Nullable Void> destroy(String name, long groupId, Duration timeout);

    /**
     * As {@link #destroy(String, long, Duration)}, for a group without a quorum; see {@link Groups#forceDestroy}. It
     * also lets a {@link #replace} finish that waits for this group. Replicas that are cut off may serve until they
     * reconnect.
     */
    CompletableFuture<@Nullable Void> forceDestroy(String name, long groupId, Duration timeout);
}
