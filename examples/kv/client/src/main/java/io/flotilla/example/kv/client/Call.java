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
    /** Selects the node; null for any. */
    final byte @Nullable [] key;

    final boolean writes;
    final TBase<?, ?> arguments;
    final CompletableFuture<T> result = new CompletableFuture<>();
    final long startNs = System.nanoTime();
    private final ReplyReader<T> reader;

    int attempts;
    volatile long sentNs;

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

    void complete(TProtocol in) throws TException {
        result.complete(reader.read(in));
    }
}
