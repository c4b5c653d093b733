package io.flotilla.example.kv.api;

import io.flotilla.FlotillaException;
import io.flotilla.example.kv.store.KvBatch;
import io.flotilla.example.kv.store.KvQuery;
import java.util.List;

/** The limits on batches and scans, for HTTP and Thrift. Checks throw a {@link FlotillaException} that names the cause. */
public final class RequestLimits {
    public static final int MAX_OPS = 1000;
    public static final int MAX_BATCH_BYTES = 1_000_000;
    public static final int DEFAULT_PAGE = 100;
    public static final int MAX_PAGE = 1000;

    private RequestLimits() {}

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
