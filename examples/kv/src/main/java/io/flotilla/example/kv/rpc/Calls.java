package io.flotilla.example.kv.rpc;

import static io.flotilla.example.kv.rpc.ThriftValues.requireKey;
import static io.flotilla.example.kv.rpc.ThriftValues.requireRevision;
import static io.flotilla.example.kv.rpc.ThriftValues.toThriftException;
import static io.flotilla.example.kv.rpc.ThriftValues.toThriftPage;
import static io.flotilla.example.kv.rpc.ThriftValues.value;
import static java.util.Objects.requireNonNullElse;

import io.flotilla.FlotillaException;
import io.flotilla.example.kv.api.BatchFailure;
import io.flotilla.example.kv.api.Caller;
import io.flotilla.example.kv.api.Failure;
import io.flotilla.example.kv.api.KeyWait;
import io.flotilla.example.kv.api.KvService;
import io.flotilla.example.kv.api.OpResult;
import io.flotilla.example.kv.api.RequestLimits;
import io.flotilla.example.kv.api.ResponseMemory;
import io.flotilla.example.kv.api.Role;
import io.flotilla.example.kv.api.Swap;
import io.flotilla.example.kv.api.TxnResult;
import io.flotilla.example.kv.api.Watch;
import io.flotilla.example.kv.api.WatchCursor;
import io.flotilla.example.kv.security.AccessControl;
import io.flotilla.example.kv.store.KvBatch;
import io.flotilla.example.kv.store.KvQuery;
import io.flotilla.example.kv.store.KvTxn;
import io.flotilla.example.kv.thrift.KeyValue;
import io.flotilla.example.kv.thrift.KeyValueException;
import io.flotilla.example.kv.thrift.Leaders;
import io.flotilla.example.kv.thrift.Op;
import io.flotilla.example.kv.thrift.OpKind;
import io.flotilla.example.kv.thrift.OpReply;
import io.flotilla.example.kv.thrift.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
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
import org.jspecify.annotations.Nullable;

/** Decodes Thrift calls and dispatches them to the service. Thread safe. */
final class Calls {
    static final String PIPELINE = "pipeline";

    private static final int MAX_NAME = 64;

    private static final long NO_LIMIT = -1;
    /**
     * The maximum number of elements in a Thrift container. It exceeds the batch limit, so that a slightly oversized
     * batch gets the specific error instead of a protocol error.
     */
    private static final long MAX_ELEMENTS = 10L * RequestLimits.MAX_OPS;

    private final KvService service;
    private final TConfiguration configuration;

    private final AccessControl access;
    private final AtomicLong pipelineBudget =
            new AtomicLong(Runtime.getRuntime().maxMemory() / 4);

    Calls(KvService service, ThriftLimits limits) {
        this(service, limits, AccessControl.OPEN);
    }

    Calls(KvService service, ThriftLimits limits, AccessControl access) {
        this.access = access;
        this.service = service;
        this.configuration = new TConfiguration(limits.frameBytes(), limits.frameBytes(), limits.depth());
    }

    /** The memory that the pipelined calls of all connections may take, in bytes. */
    AtomicLong pipelineBudget() {
        return pipelineBudget;
    }

    AccessControl access() {
        return access;
    }

    /**
     * Handles the call in a frame. Never throws, and the future never fails. {@code watchOwner} takes ownership of a
     * watch that the call opens.
     */
    CompletableFuture<Reply> handle(byte[] frame, Caller caller, Consumer<Watch> watchOwner) {
        TProtocol in;
        TMessage call;
        try {
            in = new TBinaryProtocol(
                    new TMemoryInputTransport(configuration, frame), NO_LIMIT, MAX_ELEMENTS, true, true);
            call = in.readMessageBegin();
        } catch (TException e) {
            String message = "the message is not in Thrift's strict binary protocol: " + reason(e);
            return CompletableFuture.completedFuture(Reply.fatalError(TApplicationException.PROTOCOL_ERROR, message));
        }
        try {
            return serve(call, in, caller, watchOwner);
        } catch (TApplicationException e) {
            return CompletableFuture.completedFuture(Reply.refusal(call, e.getType(), String.valueOf(e.getMessage())));
        } catch (TException e) {
            String message = "the arguments of " + call.name + " cannot be read: " + reason(e);
            return CompletableFuture.completedFuture(
                    Reply.refusal(call, TApplicationException.PROTOCOL_ERROR, message));
        }
    }

    private CompletableFuture<Reply> serve(TMessage call, TProtocol in, Caller caller, Consumer<Watch> watchOwner)
            throws TException {
        if (call.type != TMessageType.CALL) {
            throw new TApplicationException(
                    TApplicationException.INVALID_MESSAGE_TYPE,
                    "message type " + call.type + " is not supported; expected CALL");
        }
        return switch (call.name) {
            case "get" -> get(call, read(new KeyValue.get_args(), in), caller);
            case "put" -> put(call, read(new KeyValue.put_args(), in), caller);
            case "remove" -> remove(call, read(new KeyValue.remove_args(), in), caller);
            case "putIf" -> putIf(call, read(new KeyValue.putIf_args(), in), caller);
            case "removeIf" -> removeIf(call, read(new KeyValue.removeIf_args(), in), caller);
            case "batch" -> batch(call, read(new KeyValue.batch_args(), in), caller);
            case "scan" -> scan(call, read(new KeyValue.scan_args(), in), caller);
            case "putWithTtl" -> putWithTtl(call, read(new KeyValue.putWithTtl_args(), in), caller);
            case "txn" -> txn(call, read(new KeyValue.txn_args(), in), caller);
            case "awaitChange" -> awaitChange(call, read(new KeyValue.awaitChange_args(), in), caller, watchOwner);
            case "watch" -> watch(call, read(new KeyValue.watch_args(), in), caller, watchOwner);
            case "leaders" -> leaders(call, caller);
            case PIPELINE -> CompletableFuture.completedFuture(Reply.result(call, new KeyValue.pipeline_result(), 0));
            default -> {
                String name = call.name.length() > MAX_NAME ? call.name.substring(0, MAX_NAME) + "…" : call.name;
                throw new TApplicationException(
                        TApplicationException.UNKNOWN_METHOD,
                        "there is no method \"" + name
                                + "\"; valid methods: get, put, remove, putIf, removeIf, batch, scan, putWithTtl, txn, awaitChange, watch, leaders, pipeline");
            }
        };
    }

    private CompletableFuture<Reply> get(TMessage call, KeyValue.get_args arguments, Caller caller) {
        return startAuthorized(
                        caller,
                        Role.READ,
                        () -> service.responseMemory()
                                .<Reply>get(
                                        service,
                                        requireKey(arguments.isSetKey(), arguments.getKey()),
                                        arguments.isLinearizable(),
                                        found -> Reply.result(
                                                call,
                                                new KeyValue.get_result().setSuccess(value(found)),
                                                found.valueBytes())))
                .exceptionally(thrown ->
                        failed(call, new KeyValue.get_result().setFailure(toThriftException(Failure.ofRead(thrown)))));
    }

    private CompletableFuture<Reply> put(TMessage call, KeyValue.put_args arguments, Caller caller) {
        return startAuthorized(caller, Role.WRITE, () -> {
                    byte[] key = requireKey(arguments.isSetKey(), arguments.getKey());
                    return service.put(key, value(arguments.isSetValue(), arguments.getValue()));
                })
                .handle((revision, thrown) -> {
                    KeyValue.put_result result = new KeyValue.put_result();
                    return thrown == null
                            ? Reply.result(call, result.setSuccess(revision), 0)
                            : failed(call, result.setFailure(toThriftException(Failure.ofWrite(thrown))));
                });
    }

    private CompletableFuture<Reply> remove(TMessage call, KeyValue.remove_args arguments, Caller caller) {
        return startAuthorized(
                        caller, Role.WRITE, () -> service.delete(requireKey(arguments.isSetKey(), arguments.getKey())))
                .handle((revision, thrown) -> {
                    KeyValue.remove_result result = new KeyValue.remove_result();
                    if (thrown != null) {
                        Failure failure = Failure.ofWrite(thrown);
                        if (failure.outcome() != io.flotilla.Outcome.APPLIED) {
                            return failed(call, result.setFailure(toThriftException(failure)));
                        }
                    }
                    return Reply.result(call, result, 0);
                });
    }

    private CompletableFuture<Reply> putIf(TMessage call, KeyValue.putIf_args arguments, Caller caller) {
        KeyValue.putIf_result result = new KeyValue.putIf_result();
        return startAuthorized(
                        caller,
                        Role.WRITE,
                        () -> service.compareAndSet(
                                requireKey(arguments.isSetKey(), arguments.getKey()),
                                value(arguments.isSetValue(), arguments.getValue()),
                                requireRevision(arguments.isSetIfRevision(), arguments.getIfRevision())))
                .handle((swap, thrown) -> {
                    KeyValueException failure = failure(swap, thrown, arguments.getIfRevision());
                    return Reply.result(
                            call, failure == null ? result.setSuccess(swap.revision()) : result.setFailure(failure), 0);
                });
    }

    private CompletableFuture<Reply> removeIf(TMessage call, KeyValue.removeIf_args arguments, Caller caller) {
        KeyValue.removeIf_result result = new KeyValue.removeIf_result();
        return startAuthorized(
                        caller,
                        Role.WRITE,
                        () -> service.compareAndSet(
                                requireKey(arguments.isSetKey(), arguments.getKey()),
                                null,
                                requireRevision(arguments.isSetIfRevision(), arguments.getIfRevision())))
                .handle((swap, thrown) -> {
                    KeyValueException failure = failure(swap, thrown, arguments.getIfRevision());
                    return Reply.result(
                            call, failure == null ? result.setSuccess(swap.revision()) : result.setFailure(failure), 0);
                });
    }

    private static @Nullable KeyValueException failure(Swap swap, @Nullable Throwable thrown, long ifRevision) {
        if (thrown != null) {
            return toThriftException(Failure.ofWrite(thrown));
        }
        return swap.applied()
                ? null
                : new KeyValueException(Outcome.NOT_APPLIED, swap.mismatchMessage(ifRevision))
                        .setRevision(swap.revision());
    }

    private CompletableFuture<Reply> batch(TMessage call, KeyValue.batch_args arguments, Caller caller) {
        List<Op> ops = requireNonNullElse(arguments.getOps(), List.of());
        Role role = ops.stream().allMatch(op -> op.getKind() == OpKind.GET) ? Role.READ : Role.WRITE;
        return startAuthorized(caller, role, () -> {
                    List<KvBatch.Op> checked = RequestLimits.checkedBatch(
                            ops.stream().map(ThriftValues::toBatchOp).toList());
                    return respond(
                            permit -> service.batch(checked, permit), results -> batchReply(call, checked, results));
                })
                .exceptionally(thrown -> failed(
                        call, new KeyValue.batch_result().setFailure(toThriftException(Failure.ofWrite(thrown)))));
    }

    private static Reply batchReply(TMessage call, List<KvBatch.Op> ops, List<OpResult> results) {
        List<OpReply> replies = results.stream().map(ThriftValues::toOpReply).toList();
        BatchFailure failed = BatchFailure.of(ops, results);
        KeyValue.batch_result result = new KeyValue.batch_result();
        return Reply.result(
                call,
                failed == null ? result.setSuccess(replies) : result.setFailure(toThriftException(failed, replies)),
                ReplySizes.of(results));
    }

    private CompletableFuture<Reply> scan(TMessage call, KeyValue.scan_args arguments, Caller caller) {
        byte[] none = {};
        boolean linearizable = arguments.isLinearizable();
        return startAuthorized(caller, Role.READ, () -> {
                    KvQuery.Scan scan = RequestLimits.checkedScan(
                            requireNonNullElse(arguments.getPrefix(), none),
                            requireNonNullElse(arguments.getAfter(), none),
                            arguments.getLimit() == 0 ? RequestLimits.DEFAULT_PAGE : arguments.getLimit());
                    return respond(
                            permit -> service.scan(scan, linearizable, permit),
                            scanned -> Reply.result(
                                    call,
                                    new KeyValue.scan_result().setSuccess(toThriftPage(scanned)),
                                    ReplySizes.of(scanned)));
                })
                .exceptionally(thrown ->
                        failed(call, new KeyValue.scan_result().setFailure(toThriftException(Failure.ofRead(thrown)))));
    }

    private CompletableFuture<Reply> putWithTtl(TMessage call, KeyValue.putWithTtl_args arguments, Caller caller) {
        KeyValue.putWithTtl_result result = new KeyValue.putWithTtl_result();
        long ifRevision = arguments.getIfRevision();
        return startAuthorized(
                        caller,
                        Role.WRITE,
                        () -> service.putWithTtl(
                                requireKey(arguments.isSetKey(), arguments.getKey()),
                                value(arguments.isSetValue(), arguments.getValue()),
                                RequestLimits.checkedTtl(arguments.getTtlMs()),
                                ifRevision == KvBatch.ANY_REVISION
                                        ? ifRevision
                                        : RequestLimits.checkedRevision(ifRevision)))
                .handle((swap, thrown) -> {
                    KeyValueException failure = failure(swap, thrown, ifRevision);
                    return Reply.result(
                            call, failure == null ? result.setSuccess(swap.revision()) : result.setFailure(failure), 0);
                });
    }

    private CompletableFuture<Reply> txn(TMessage call, KeyValue.txn_args arguments, Caller caller) {
        return startAuthorized(caller, Role.READ, () -> {
                    KvTxn txn = ThriftValues.toTxn(arguments);
                    Role role = Role.neededFor(txn.allOps());
                    return startAuthorized(
                            caller,
                            role,
                            () -> respond(permit -> service.transact(txn, permit), done -> txnReply(call, done)));
                })
                .exceptionally(thrown ->
                        failed(call, new KeyValue.txn_result().setFailure(toThriftException(Failure.ofWrite(thrown)))));
    }

    private static Reply txnReply(TMessage call, TxnResult done) {
        return Reply.result(
                call,
                new KeyValue.txn_result().setSuccess(ThriftValues.toTxnReply(done)),
                ReplySizes.of(done.results()));
    }

    private CompletableFuture<Reply> awaitChange(
            TMessage call, KeyValue.awaitChange_args arguments, Caller caller, Consumer<Watch> watchOwner) {
        KeyValue.awaitChange_result result = new KeyValue.awaitChange_result();
        return startAuthorized(caller, Role.READ, () -> {
                    if (arguments.getAfterRevision() < 0) {
                        throw new FlotillaException.InvalidRequest(
                                "afterRevision must be at least 0, not " + arguments.getAfterRevision());
                    }
                    Duration wait = RequestLimits.checkedWait(Duration.ofMillis(arguments.getWaitMs()));
                    return KeyWait.start(
                            service,
                            watchOwner,
                            requireKey(arguments.isSetKey(), arguments.getKey()),
                            arguments.getAfterRevision(),
                            wait);
                })
                .handle((found, thrown) -> thrown != null
                        ? failed(call, result.setFailure(toThriftException(Failure.ofRead(thrown))))
                        : Reply.result(call, result.setSuccess(value(found)), found.valueBytes()));
    }

    private CompletableFuture<Reply> watch(
            TMessage call, KeyValue.watch_args arguments, Caller caller, Consumer<Watch> watchOwner) {
        KeyValue.watch_result result = new KeyValue.watch_result();
        return startAuthorized(caller, Role.READ, () -> {
                    Duration wait = RequestLimits.checkedWait(Duration.ofMillis(arguments.getWaitMs()));
                    String cursor = requireNonNullElse(arguments.getCursor(), "");
                    Watch watch = service.watch(
                            RequestLimits.checkedPrefix(requireNonNullElse(arguments.getPrefix(), new byte[0])),
                            cursor.isEmpty() ? null : WatchCursor.parse(cursor));
                    watchOwner.accept(watch);
                    return cursor.isEmpty() ? watch.start() : watch.next(wait);
                })
                .handle((burst, thrown) -> thrown != null
                        ? failed(call, result.setFailure(toThriftException(Failure.ofRead(thrown))))
                        : Reply.result(call, result.setSuccess(ThriftValues.toEvents(burst)), ReplySizes.of(burst)));
    }

    private CompletableFuture<Reply> leaders(TMessage call, Caller caller) {
        KeyValue.leaders_result result = new KeyValue.leaders_result();
        return startAuthorized(caller, Role.READ, () -> service.admin().routes())
                .handle((routes, thrown) -> Reply.result(
                        call,
                        thrown != null
                                ? result.setFailure(toThriftException(Failure.ofRead(thrown)))
                                : result.setSuccess(
                                        new Leaders(routes.leaders(), routes.nodes()).setKeyTags(service.keyTags())),
                        0));
    }

    private <T> CompletableFuture<Reply> respond(
            Function<ResponseMemory.Permit, CompletableFuture<T>> request, Function<T, Reply> encode) {
        return service.responseMemory().respond(request, encode);
    }

    /** Checks the caller's role and starts the call. An exception becomes a failed future. */
    private static <T> CompletableFuture<T> startAuthorized(
            Caller caller, Role needed, Supplier<CompletableFuture<T>> call) {
        try {
            if (!caller.role().includes(needed)) {
                throw new FlotillaException.InvalidRequest(caller.denial(needed));
            }
            return call.get();
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private static Reply failed(TMessage call, TBase<?, ?> result) {
        return Reply.result(call, result, 0);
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
