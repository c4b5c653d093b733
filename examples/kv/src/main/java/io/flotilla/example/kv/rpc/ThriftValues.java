package io.flotilla.example.kv.rpc;

import io.flotilla.FlotillaException;
import io.flotilla.example.kv.api.BatchFailure;
import io.flotilla.example.kv.api.Failure;
import io.flotilla.example.kv.api.HistoryGoneException;
import io.flotilla.example.kv.api.KvService;
import io.flotilla.example.kv.api.OpResult;
import io.flotilla.example.kv.api.RequestLimits;
import io.flotilla.example.kv.api.ScanResult;
import io.flotilla.example.kv.api.TxnResult;
import io.flotilla.example.kv.api.Watch;
import io.flotilla.example.kv.store.Change;
import io.flotilla.example.kv.store.KvBatch;
import io.flotilla.example.kv.store.KvCommand;
import io.flotilla.example.kv.store.KvPage;
import io.flotilla.example.kv.store.KvTxn;
import io.flotilla.example.kv.store.KvValue;
import io.flotilla.example.kv.thrift.Comparison;
import io.flotilla.example.kv.thrift.Event;
import io.flotilla.example.kv.thrift.Events;
import io.flotilla.example.kv.thrift.Item;
import io.flotilla.example.kv.thrift.KeyValue;
import io.flotilla.example.kv.thrift.KeyValueException;
import io.flotilla.example.kv.thrift.Op;
import io.flotilla.example.kv.thrift.OpKind;
import io.flotilla.example.kv.thrift.OpReply;
import io.flotilla.example.kv.thrift.Outcome;
import io.flotilla.example.kv.thrift.Page;
import io.flotilla.example.kv.thrift.TxnReply;
import io.flotilla.example.kv.thrift.Value;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Validates Thrift arguments, and converts between Thrift's types and the service's. */
final class ThriftValues {
    private ThriftValues() {}

    static long requireRevision(boolean given, long ifRevision) {
        if (!given) {
            throw new FlotillaException.InvalidRequest("ifRevision is missing");
        }
        return RequestLimits.checkedRevision(ifRevision);
    }

    static KvBatch.Op toBatchOp(Op op) {
        byte[] key = requireKey(op.isSetKey(), op.getKey());
        boolean expires = op.getKind() == OpKind.PUT_WITH_TTL;
        if (expires != op.isSetTtlMs()) {
            throw new FlotillaException.InvalidRequest(
                    "ttlMs is required for the kind PUT_WITH_TTL, and not allowed for others");
        }
        if (!op.isSetKind() || (op.getKind() != OpKind.PUT && !expires && op.isSetValue())) {
            throw new FlotillaException.InvalidRequest("an operation needs a known kind, and only a put has a value");
        }
        return switch (op.getKind()) {
            case PUT -> new KvBatch.Op(KvBatch.Kind.PUT, key, value(op.isSetValue(), op.getValue()));
            case PUT_WITH_TTL ->
                new KvBatch.Op(
                        KvBatch.Kind.PUT,
                        key,
                        value(op.isSetValue(), op.getValue()),
                        RequestLimits.checkedTtl(op.getTtlMs()));
            case REMOVE -> new KvBatch.Op(KvBatch.Kind.DELETE, key);
            case GET -> new KvBatch.Op(KvBatch.Kind.GET, key);
        };
    }

    static OpReply toOpReply(OpResult result) {
        OpReply reply = new OpReply(result.value().revision());
        if (result.value().hasTtl()) {
            reply.setTtlMs(result.value().expiresMs());
        }
        byte[] value = result.value().value();
        Failure failure = result.failure();
        if (failure != null) {
            return reply.setFailure(toThriftException(failure));
        }
        reply.value = withoutCopy(value);
        return reply;
    }

    static Page toThriftPage(ScanResult scanned) {
        KvPage found = scanned.page();
        Page page = new Page(convert(found.items(), ThriftValues::toItem)).setCursor(scanned.cursor());
        return found.more() ? page.setNextAfter(found.lastKey()) : page;
    }

    private static Item toItem(KvPage.Item found) {
        KvValue value = found.value();
        Item item = new Item().setKey(found.key()).setRevision(value.revision());
        item.value = withoutCopy(value.value());
        return value.hasTtl() ? item.setTtlMs(value.expiresMs()) : item;
    }

    static byte[] requireKey(boolean given, byte[] key) {
        if (!given) {
            throw new FlotillaException.InvalidRequest("the key is missing");
        }
        KvService.checkKey(key);
        return key;
    }

    static byte[] value(boolean given, byte[] value) {
        if (!given) {
            throw new FlotillaException.InvalidRequest("the value is missing (an empty value is allowed)");
        }
        if (value.length > KvCommand.MAX_VALUE_BYTES) {
            throw new FlotillaException.InvalidRequest("a value of " + value.length + " bytes is too long; at most "
                    + KvCommand.MAX_VALUE_BYTES + " are allowed");
        }
        return value;
    }

    static Value value(KvValue found) {
        Value value = new Value().setRevision(found.revision());
        if (found.hasTtl()) {
            value.setTtlMs(found.expiresMs());
        }
        value.value = withoutCopy(found.value());
        return value;
    }

    static KeyValueException toThriftException(Failure failure) {
        KeyValueException exception = new KeyValueException(
                        Outcome.valueOf(failure.outcome().name()), failure.message())
                .setRetryable(failure.isRetryable());
        return failure.cause() instanceof HistoryGoneException ? exception.setHistoryGone(true) : exception;
    }

    static KeyValueException toThriftException(BatchFailure failed, List<OpReply> replies) {
        return new KeyValueException(
                        Outcome.valueOf(failed.outcome().name()),
                        failed.summary() + ", the first with: "
                                + failed.failures().getFirst().message() + "; see replies for each result")
                .setRetryable(failed.isRetryable())
                .setReplies(replies);
    }

    static KvTxn toTxn(KeyValue.txn_args arguments) {
        return RequestLimits.checkedTxn(new KvTxn(
                convert(arguments.getComparisons(), ThriftValues::toComparison),
                convert(arguments.getThenOps(), ThriftValues::toBatchOp),
                convert(arguments.getElseOps(), ThriftValues::toBatchOp)));
    }

    private static KvTxn.Comparison toComparison(Comparison given) {
        if (!given.isSetRevision() || given.getRevision() < 0) {
            throw new FlotillaException.InvalidRequest("a comparison needs a revision of at least 0");
        }
        return new KvTxn.Comparison(requireKey(given.isSetKey(), given.getKey()), given.getRevision());
    }

    static TxnReply toTxnReply(TxnResult result) {
        return new TxnReply(result.succeeded(), convert(result.results(), ThriftValues::toOpReply));
    }

    static Events toEvents(Watch.Burst burst) {
        return new Events(convert(burst.changes(), ThriftValues::toEvent), burst.cursor());
    }

    private static Event toEvent(Change change) {
        Event event = new Event().setKey(change.key()).setRevision(change.revision());
        event.value = withoutCopy(change.value());
        return event;
    }

    /** The generated setters copy their argument, which would double the memory of a reply. */
    private static @Nullable ByteBuffer withoutCopy(byte @Nullable [] value) {
        return value == null ? null : ByteBuffer.wrap(value);
    }

    private static <A, B> List<B> convert(@Nullable List<A> list, Function<A, B> each) {
        return list == null ? List.of() : list.stream().map(each).toList();
    }
}
