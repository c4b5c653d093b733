package io.flotilla.example.kv.thrift;

import io.flotilla.FlotillaException;
import io.flotilla.example.kv.api.Failure;
import io.flotilla.example.kv.api.KvService;
import io.flotilla.example.kv.store.KvCommand;
import io.flotilla.example.kv.store.KvValue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.thrift.TApplicationException;
import org.apache.thrift.TBase;
import org.apache.thrift.TConfiguration;
import org.apache.thrift.TException;
import org.apache.thrift.protocol.TBinaryProtocol;
import org.apache.thrift.protocol.TMessage;
import org.apache.thrift.protocol.TMessageType;
import org.apache.thrift.protocol.TProtocol;
import org.apache.thrift.transport.TMemoryInputTransport;
import org.apache.thrift.transport.TTransportException;

/** What each call does. Thread safe. */
final class Calls {
    private static final int MAX_NAME = 64;

    private final KvService service;
    private final TConfiguration configuration;

    Calls(KvService service, ThriftLimits limits) {
        this.service = service;
        this.configuration = new TConfiguration(limits.frameBytes(), limits.frameBytes(), limits.depth());
    }

    /** Answers the message of a frame; never throws, and the future never fails. */
    CompletableFuture<Reply> answer(byte[] frame) {
        TProtocol in;
        TMessage call;
        try {
            in = new TBinaryProtocol(new TMemoryInputTransport(configuration, frame), true, true);
            call = in.readMessageBegin();
        } catch (TException e) {
            String message = "the message is not in Thrift's strict binary protocol: " + reason(e);
            return CompletableFuture.completedFuture(Reply.last(TApplicationException.PROTOCOL_ERROR, message));
        }
        try {
            return serve(call, in);
        } catch (TApplicationException e) {
            return CompletableFuture.completedFuture(Reply.refusal(call, e.getType(), String.valueOf(e.getMessage())));
        } catch (TException e) {
            String message = "the arguments of " + call.name + " cannot be read: " + reason(e);
            return CompletableFuture.completedFuture(
                    Reply.refusal(call, TApplicationException.PROTOCOL_ERROR, message));
        }
    }

    private CompletableFuture<Reply> serve(TMessage call, TProtocol in) throws TException {
        if (call.type != TMessageType.CALL) {
            throw new TApplicationException(
                    TApplicationException.INVALID_MESSAGE_TYPE,
                    "message type " + call.type + " is not supported; expected CALL");
        }
        return switch (call.name) {
            case "get" -> get(call, read(new KeyValue.get_args(), in));
            case "put" -> put(call, read(new KeyValue.put_args(), in));
            case "remove" -> remove(call, read(new KeyValue.remove_args(), in));
            default -> {
                String name = call.name.length() > MAX_NAME ? call.name.substring(0, MAX_NAME) + "…" : call.name;
                throw new TApplicationException(
                        TApplicationException.UNKNOWN_METHOD,
                        "there is no method \"" + name + "\"; valid methods: get, put, remove");
            }
        };
    }

    private CompletableFuture<Reply> get(TMessage call, KeyValue.get_args arguments) {
        return begun(() -> service.get(key(arguments.isSetKey(), arguments.getKey()), arguments.isLinearizable()))
                .handle((found, thrown) -> {
                    KeyValue.get_result result = new KeyValue.get_result();
                    if (thrown != null) {
                        return failed(call, result.setFailure(exception(Failure.ofRead(thrown))));
                    }
                    byte[] bytes = found.value();
                    return Reply.result(call, result.setSuccess(value(found)), bytes == null ? 0 : bytes.length);
                });
    }

    private CompletableFuture<Reply> put(TMessage call, KeyValue.put_args arguments) {
        return begun(() -> {
                    byte[] key = key(arguments.isSetKey(), arguments.getKey());
                    return service.put(key, value(arguments.isSetValue(), arguments.getValue()));
                })
                .handle((revision, thrown) -> {
                    KeyValue.put_result result = new KeyValue.put_result();
                    return thrown == null
                            ? Reply.result(call, result.setSuccess(revision), 0)
                            : failed(call, result.setFailure(exception(Failure.ofWrite(thrown))));
                });
    }

    private CompletableFuture<Reply> remove(TMessage call, KeyValue.remove_args arguments) {
        return begun(() -> service.delete(key(arguments.isSetKey(), arguments.getKey())))
                .handle((revision, thrown) -> {
                    KeyValue.remove_result result = new KeyValue.remove_result();
                    if (thrown != null) {
                        Failure failure = Failure.ofWrite(thrown);
                        if (failure.outcome() != io.flotilla.Outcome.APPLIED) {
                            return failed(call, result.setFailure(exception(failure)));
                        }
                    }
                    return Reply.result(call, result, 0);
                });
    }

    /** What throws before it begins fails like what fails later. */
    private static <T> CompletableFuture<T> begun(Supplier<CompletableFuture<T>> call) {
        try {
            return call.get();
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private static byte[] key(boolean given, byte[] key) {
        if (!given) {
            throw new FlotillaException.InvalidRequest("the key is missing");
        }
        KvService.checkKey(key);
        return key;
    }

    private static byte[] value(boolean given, byte[] value) {
        if (!given) {
            throw new FlotillaException.InvalidRequest("the value is missing (an empty value is allowed)");
        }
        if (value.length > KvCommand.MAX_VALUE_BYTES) {
            throw new FlotillaException.InvalidRequest("a value of " + value.length + " bytes is too long; at most "
                    + KvCommand.MAX_VALUE_BYTES + " are allowed");
        }
        return value;
    }

    private static Value value(KvValue found) {
        Value value = new Value().setRevision(found.revision());
        byte[] bytes = found.value();
        return bytes == null ? value : value.setValue(bytes);
    }

    private static Reply failed(TMessage call, TBase<?, ?> result) {
        return Reply.result(call, result, 0);
    }

    private static KeyValueException exception(Failure failure) {
        return new KeyValueException(Outcome.valueOf(failure.outcome().name()), failure.message());
    }

    private static <T extends TBase<?, ?>> T read(T arguments, TProtocol in) throws TException {
        arguments.read(in);
        int left = in.getTransport().getBytesRemainingInBuffer();
        if (left > 0) {
            throw new TException(left + " trailing bytes; a frame must hold exactly one call");
        }
        return arguments;
    }

    private static String reason(TException e) {
        return e instanceof TTransportException
                ? "the data is truncated or has an invalid field type"
                : String.valueOf(e.getMessage());
    }
}
