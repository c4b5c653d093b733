package io.flotilla.example.kv.api;

import io.flotilla.FlotillaException;
import io.flotilla.example.kv.store.KeyFilter;
import io.flotilla.example.kv.store.KvBatch;
import io.flotilla.example.kv.store.KvQuery;
import io.flotilla.example.kv.store.KvTxn;
import java.time.Duration;
import java.util.List;

/** The limits on requests, for HTTP and Thrift. Checks throw a {@link FlotillaException} that names the cause. */
public final class RequestLimits {
    public static final int MAX_OPS = 1000;
    public static final int MAX_BATCH_BYTES = 1_000_000;
    public static final int DEFAULT_PAGE = 100;
    public static final int MAX_PAGE = 1000;
    public static final int MAX_COMPARISONS = 128;
    private static final Duration MAX_TTL = Duration.ofDays(365);
    private static final Duration MAX_WAIT = Duration.ofMinutes(10);

    private RequestLimits() {}

    /**
     * The size up to which a request or response needs no reserved memory, because the limit on connections bounds
     * them.
     */
    public static int smallBytes(long heapBytes) {
        return (int) Math.min(1 << 20, heapBytes / 16_384);
    }

    /** Checks the number of operations, their keys, and the total size of keys and values. */
    public static List<KvBatch.Op> checkedBatch(List<KvBatch.Op> ops) {
        checkOpCount(ops.size());
        long bytes = 0;
        for (KvBatch.Op op : ops) {
            KvService.checkKey(op.key());
            bytes += (long) op.key().length + op.value().length;
        }
        if (bytes > MAX_BATCH_BYTES) {
            throw new FlotillaException.PayloadTooBig("the batch has " + bytes
                    + " bytes of keys and values, but at most " + MAX_BATCH_BYTES + " are allowed; split it");
        }
        return ops;
    }

    public static void checkOpCount(int count) {
        if (count > MAX_OPS) {
            throw new FlotillaException.PayloadTooBig("the batch has more than " + MAX_OPS + " operations; split it");
        }
    }

    /** Checks the arguments of a scan. An empty prefix or cursor does not restrict it. */
    public static KvQuery.Scan checkedScan(byte[] prefix, byte[] after, long limit) {
        checkBound("prefix", prefix);
        checkBound("after", after);
        if (limit < 1 || limit > MAX_PAGE) {
            throw new FlotillaException.InvalidRequest("limit must be within 1.." + MAX_PAGE + ", not " + limit);
        }
        return KvQuery.Scan.of(prefix, after, (int) limit);
    }

    public static long checkedRevision(long ifRevision) {
        if (ifRevision < 0) {
            throw new FlotillaException.InvalidRequest("ifRevision must be at least 0, not " + ifRevision);
        }
        return ifRevision;
    }

    /** Checks a transaction. Its comparisons and both branches together have the size limit of a batch. */
    public static KvTxn checkedTxn(KvTxn txn) {
        if (txn.comparisons().size() > MAX_COMPARISONS) {
            throw new FlotillaException.PayloadTooBig("the transaction has "
                    + txn.comparisons().size() + " comparisons, but at most " + MAX_COMPARISONS + " are allowed");
        }
        List<byte[]> keys = txn.keys();
        if (keys.isEmpty()) {
            throw new FlotillaException.InvalidRequest("the transaction is empty; give a comparison or an operation");
        }
        keys.forEach(KvService::checkKey);
        List<KvBatch.Op> ops = txn.allOps();
        long bytes = keys.stream().mapToLong(key -> key.length).sum()
                + ops.stream().mapToLong(op -> op.value().length).sum();
        if (ops.size() > MAX_OPS || bytes > MAX_BATCH_BYTES) {
            throw new FlotillaException.PayloadTooBig("the transaction has " + ops.size() + " operations and " + bytes
                    + " bytes of keys and values, but at most " + MAX_OPS + " and " + MAX_BATCH_BYTES + " are allowed");
        }
        return txn;
    }

    public static long checkedTtl(long ttlMs) {
        if (ttlMs < 1 || ttlMs > MAX_TTL.toMillis()) {
            throw new FlotillaException.InvalidRequest(
                    "ttl must be within 1ms..365d, not " + ttlMs + "ms; omit it for a key that does not expire");
        }
        return ttlMs;
    }

    /** Parses a TTL such as 30s, and returns it in milliseconds. */
    public static long parseTtl(String text) {
        return checkedTtl(Durations.parse("ttl", text).toMillis());
    }

    public static Duration checkedWait(Duration wait) {
        if (wait.isNegative() || wait.compareTo(MAX_WAIT) > 0) {
            throw new FlotillaException.InvalidRequest("wait must be within 0s..10m, not " + wait.toMillis() + "ms");
        }
        return wait;
    }

    public static KeyFilter checkedPrefix(byte[] prefix) {
        checkBound("prefix", prefix);
        return new KeyFilter(prefix, false);
    }

    private static void checkBound(String name, byte[] key) {
        try {
            if (key.length > 0) {
                KvService.checkKey(key);
            }
        } catch (FlotillaException.InvalidRequest e) {
            throw new FlotillaException.InvalidRequest("\"" + name + "\" is invalid: " + e.getMessage());
        }
    }
}
