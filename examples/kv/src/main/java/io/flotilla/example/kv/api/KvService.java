package io.flotilla.example.kv.api;

import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.example.kv.store.KeyFilter;
import io.flotilla.example.kv.store.KvBatch;
import io.flotilla.example.kv.store.KvCommand;
import io.flotilla.example.kv.store.KvQuery;
import io.flotilla.example.kv.store.KvTxn;
import io.flotilla.example.kv.store.KvValue;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The operations behind the HTTP and Thrift servers. Thread safe and non-blocking. Each future completes by the
 * service's deadline, with a value or a {@link io.flotilla.FlotillaException}; callbacks must not block.
 */
public interface KvService {
    /**
     * Reads a key from this host's replica, or from the leader if it has none.
     *
     * @param key 1 to {@link io.flotilla.example.kv.store.KvCommand#MAX_KEY_BYTES} bytes
     * @param linearizable true to see every write that was acknowledged before; false for the locally applied state,
     *     which may be stale
     */
    CompletableFuture<KvValue> get(byte[] key, boolean linearizable);

    /** As {@link #get}, but the result is empty if the value may be longer than {@code maxBytes}. */
    CompletableFuture<Optional<KvValue>> getIfSmall(byte[] key, boolean linearizable, int maxBytes);

    /** The limit that the servers share for responses with values. */
    ResponseMemory responseMemory();

    /**
     * Stores a value. Completes with the revision of the write when it is durable on a majority and applied by the
     * leader.
     */
    CompletableFuture<Long> put(byte[] key, byte[] value);

    /** Deletes a key. Completes like {@link #put}, even if the key was absent. */
    CompletableFuture<Long> delete(byte[] key);

    /** Writes a key only if its revision is {@code ifRevision}, where 0 means absent. A null value deletes the key. */
    CompletableFuture<Swap> compareAndSet(byte[] key, byte @Nullable [] value, long ifRevision);

    /**
     * Runs operations, atomically within each group. The future fails only if no operation was started; otherwise each
     * operation has its own result.
     *
     * @param permit reserves the memory for the results before any operation starts
     */
    CompletableFuture<List<OpResult>> batch(List<KvBatch.Op> ops, ResponseMemory.Permit permit);

    /** Lists keys of all groups in unsigned byte order. Fails if any group cannot be read. */
    CompletableFuture<ScanResult> scan(KvQuery.Scan scan, boolean linearizable, ResponseMemory.Permit permit);

    /**
     * Stores a value that expires. {@code ifRevision} is as in {@link #compareAndSet}, or {@link KvBatch#ANY_REVISION}.
     */
    CompletableFuture<Swap> putWithTtl(byte[] key, byte[] value, long ttlMs, long ifRevision);

    /** Runs a transaction atomically and linearizably. Its keys must belong to one group. */
    CompletableFuture<TxnResult> transact(KvTxn txn, ResponseMemory.Permit permit);

    /**
     * Opens a watch, which the caller must close.
     *
     * @param cursor null to start now
     * @throws FlotillaException if there are too many watchers, the cursor does not fit, or a node is not upgraded
     */
    Watch watch(KeyFilter filter, @Nullable WatchCursor cursor);

    /** Whether the cluster uses key tags. */
    default boolean keyTags() {
        return false;
    }

    AdminService admin();

    /** This host's replicas, by group. */
    List<GroupInfo> groups();

    /** Returns the Raft address ({@code host:port}) of each host, by host id. */
    Map<String, String> addresses();

    /**
     * Returns the cluster description that a joining host needs.
     *
     * @throws FlotillaException.Unavailable if this host is not a member
     */
    Deployment deployment();

    /**
     * Starts to make a host a voter of every group, and waits briefly. Repeat the call to poll.
     *
     * @param address its Raft address, as {@code host:port}
     * @param hostId its id; null for the host that is known at {@code address}
     * @param store the incarnation of its log store; 0 for any
     */
    CompletableFuture<MemberChange> join(String address, @Nullable String hostId, long store);

    /** As {@link #join(String, String, long)}, for a host in a zone. */
    default CompletableFuture<MemberChange> join(String address, @Nullable String hostId, long store, String zone) {
        return join(address, hostId, store);
    }

    /**
     * Removes a host from every group, or cancels its pending addition.
     *
     * @param address its Raft address; null if {@code hostId} is given
     * @param hostId its id; null if {@code address} is given
     */
    CompletableFuture<MemberChange> remove(@Nullable String address, @Nullable String hostId);

    /** Cancels all pending membership changes, unless one has entered joint consensus. */
    CompletableFuture<MemberChange> cancel();

    /** Restarts this host's quarantined replica of a group, after the cause is fixed. Completes when it has started. */
    CompletableFuture<@Nullable Void> resume(long group);

    /**
     * Validates a client's key. The store accepts any bytes, but the servers accept only UTF-8, so that every API can
     * address every key.
     *
     * @throws FlotillaException.InvalidRequest if the key is empty, too long or not UTF-8
     */
    static void checkKey(byte[] key) {
        KvCommand.checkKey(key);
        if (!Json.isUtf8(key)) {
            throw new FlotillaException.InvalidRequest("the key is not UTF-8");
        }
    }

    /** Returns why this node cannot serve requests; empty if it is ready. */
    String notReady();

    /** Returns problems that do not stop requests yet, such as a certificate that expires soon. */
    default List<String> warnings() {
        return List.of();
    }
}
