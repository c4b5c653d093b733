package io.flotilla.example.kv.api;

import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.example.kv.store.KvBatch;
import io.flotilla.example.kv.store.KvCommand;
import io.flotilla.example.kv.store.KvPage;
import io.flotilla.example.kv.store.KvQuery;
import io.flotilla.example.kv.store.KvValue;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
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
     * @param linearizable true to see every write that was acknowledged before; false for what is applied here, however old
     */
    CompletableFuture<KvValue> get(byte[] key, boolean linearizable);

    /** Stores a value. Completes with the log index of the write when it is durable on a majority and applied by the leader. */
    CompletableFuture<Long> put(byte[] key, byte[] value);

    /** Removes a key; completes as {@link #put} does, also when there was none. */
    CompletableFuture<Long> delete(byte[] key);

    /** Puts a value, or deletes the key if it is null, provided that the key has this revision; 0 means absent. */
    CompletableFuture<Swap> compareAndSet(byte[] key, byte @Nullable [] value, long ifRevision);

    /** Runs operations, atomically within each group. Fails only if none was started; otherwise each has its own result. */
    CompletableFuture<List<OpResult>> batch(List<KvBatch.Op> ops);

    /** Lists keys of all groups in unsigned byte order. Fails if any group cannot be read. */
    CompletableFuture<KvPage> scan(KvQuery.Scan scan, boolean linearizable);

    /** Returns the operations on the cluster as a whole. */
    AdminService admin();

    /** This host's replicas, by group. */
    List<GroupInfo> groups();

    /** Where each host of the deployment is reached by the others: hostId to {@code host:port}. */
    Map<String, String> addresses();

    /**
     * What a new host has to know to join.
     *
     * @throws FlotillaException.Unavailable if this host is not a member itself
     */
    Deployment deployment();

    /**
     * Makes a host a voter of every group, and waits a moment for it. To ask again is to wait on.
     *
     * @param address where the others reach it, as {@code host:port}
     * @param hostId its name; null for the host that is known to answer there
     * @param store incarnation of the log store that it comes with; 0 for any
     */
    CompletableFuture<MemberChange> join(String address, @Nullable String hostId, long store);

    /** As {@link #join(String, String, long)}, for a host in a zone. */
    default CompletableFuture<MemberChange> join(String address, @Nullable String hostId, long store, String zone) {
        return join(address, hostId, store);
    }

    /**
     * Removes a host from every group, or withdraws that it was to join.
     *
     * @param address where it is; null if {@code hostId} says who
     * @param hostId its name; null if {@code address} says who
     */
    CompletableFuture<MemberChange> remove(@Nullable String address, @Nullable String hostId);

    /** Cancels all pending membership changes, unless one has entered joint consensus. */
    CompletableFuture<MemberChange> cancel();

    /** Lets this host's replica of a group take part again that failed, once what caused it is mended. Completes when it has started. */
    CompletableFuture<@Nullable Void> resume(long group);

    /**
     * Checks a key that a client names. The store takes any bytes; front ends take UTF-8 text alone, so that each of them can name every key.
     *
     * @throws FlotillaException.InvalidRequest in words, if the key is empty, too long or not UTF-8
     */
    static void checkKey(byte[] key) {
        KvCommand.checkKey(key);
        if (isAscii(key)) {
            return;
        }
        try {
            StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(key));
        } catch (CharacterCodingException e) {
            throw new FlotillaException.InvalidRequest("the key is not UTF-8");
        }
    }

    private static boolean isAscii(byte[] text) {
        for (byte b : text) {
            if (b < 0) {
                return false;
            }
        }
        return true;
    }

    /** Why requests cannot be served now, in words; empty when they can. */
    String notReady();

    /** What an operator has to do in time though requests are served, in words, such as to renew a certificate; empty if nothing. */
    default List<String> warnings() {
        return List.of();
    }
}
