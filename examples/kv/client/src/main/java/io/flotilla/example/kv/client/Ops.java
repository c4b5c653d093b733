package io.flotilla.example.kv.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.kv.thrift.Comparison;
import io.flotilla.example.kv.thrift.Op;
import io.flotilla.example.kv.thrift.OpKind;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Builds the parts of batches and transactions. Thread safe. Each method throws {@link IllegalArgumentException} if the
 * key has an unpaired surrogate.
 */
public final class Ops {
    private Ops() {}

    public static Op get(String key) {
        return new Op().setKind(OpKind.GET).setKey(utf8(key));
    }

    public static Op put(String key, byte[] value) {
        return new Op().setKind(OpKind.PUT).setKey(utf8(key)).setValue(value);
    }

    /** @param ttl 1 ms to 365 days */
    public static Op put(String key, byte[] value, Duration ttl) {
        return put(key, value).setKind(OpKind.PUT_WITH_TTL).setTtlMs(millis(ttl));
    }

    public static Op remove(String key) {
        return new Op().setKind(OpKind.REMOVE).setKey(utf8(key));
    }

    /** @param revision 0 for an absent key */
    public static Comparison hasRevision(String key, long revision) {
        return new Comparison().setKey(utf8(key)).setRevision(revision);
    }

    /**
     * Rounds up, so that a key does not expire early. Saturates, so that the node reports a value that is out of range.
     */
    static long millis(Duration time) {
        long ms = TimeUnit.MILLISECONDS.convert(time);
        return ms < Long.MAX_VALUE && time.compareTo(Duration.ofMillis(ms)) > 0 ? ms + 1 : ms;
    }

    /** Refuses an unpaired surrogate, which would be encoded as a question mark and so name another key. */
    static byte[] utf8(String key) {
        for (int i = 0; i < key.length(); i += Character.charCount(key.codePointAt(i))) {
            if (Character.getType(key.codePointAt(i)) == Character.SURROGATE) {
                throw new IllegalArgumentException(
                        "the key or prefix has an unpaired surrogate at index " + i + "; use valid Unicode");
            }
        }
        return key.getBytes(UTF_8);
    }
}
