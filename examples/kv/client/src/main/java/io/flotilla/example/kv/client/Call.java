package io.flotilla.example.kv.client;

import io.flotilla.example.kv.thrift.KeyValueException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.thrift.TBase;
import org.apache.thrift.TException;
import org.apache.thrift.TFieldIdEnum;
import org.apache.thrift.protocol.TProtocol;
import org.jspecify.annotations.Nullable;

/** One call, across its attempts. It belongs to at most one connection at a time. */
final class Call<T extends @Nullable Object> {
    /** Reads a reply, and throws the failure that it holds. */
    interface ReplyReader<T extends @Nullable Object> {
        T read(TProtocol in) throws TException;
    }

    final String method;
    /** The key that determines which node gets the call; null if any node will do. */
    final byte @Nullable [] key;

    final boolean writes;
    final TBase<?, ?> arguments;
    final CompletableFuture<T> result = new CompletableFuture<>();
    final long startNs = System.nanoTime();
    private final ReplyReader<T> reader;

    /** How long the node may hold the call while it waits for a change. It extends all timeouts. */
    long waitNs;

    /** The node of the last attempt, or before the first, the preferred node; empty for none. */
    volatile String node = "";

    int attempts;
    volatile long sentNs;

    /**
     * Whether this is an internal call of the client, not one of the application. Such a call gets one attempt, and its
     * delay does not mark the node as slow.
     */
    boolean auxiliary;

    /** Whether this attempt was found slow, and that has been dealt with. */
    volatile boolean slow;

    Call(String method, byte @Nullable [] key, boolean writes, TBase<?, ?> arguments, ReplyReader<T> reader) {
        this.method = method;
        this.key = key;
        this.writes = writes;
        this.arguments = arguments;
        this.reader = reader;
    }

    /** Every result struct of the service has its exception in field 1. */
    static <R extends TBase<R, F>, F extends TFieldIdEnum, T extends @Nullable Object> ReplyReader<T> reader(
            Supplier<R> empty, Function<R, T> value) {
        return in -> {
            R result = empty.get();
            result.read(in);
            if (result.getFieldValue(result.fieldForId(1)) instanceof KeyValueException failure) {
                throw failure;
            }
            return value.apply(result);
        };
    }

    /** Returns a copy of this read to send to another node. The copy can complete this call, but cannot fail it. */
    Call<T> hedgedCopy() {
        Call<T> copy = new Call<>(method, key, writes, arguments, reader);
        copy.auxiliary = true;
        copy.waitNs = waitNs;
        var unused = copy.result.thenAccept(result::complete);
        return copy;
    }

    /** The time since the call was made, less its wait. */
    long ageNs(long nowNs) {
        return nowNs - startNs - waitNs;
    }

    /** The time since this attempt was sent, less its wait. */
    long delayNs(long nowNs) {
        return nowNs - sentNs - waitNs;
    }

    void complete(TProtocol in) throws TException {
        result.complete(reader.read(in));
    }
}
