package io.flotilla.entities;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.FlotillaException;
import io.flotilla.json.JsonCodec;
import io.flotilla.json.JsonCodecException;
import io.flotilla.json.internal.EntityJson;
import io.flotilla.json.internal.RowJson;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.PartitionReader;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.partition.OutsideLimits;
import io.flotilla.shards.partition.UnhandledReturns;
import io.flotilla.shards.recording.BuildNames;
import io.flotilla.shards.recording.HandlerThread;
import io.flotilla.shards.recording.LeaderMachine;
import io.flotilla.shards.recording.Recorder;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Decodes calls, and passes each to the handler of its key's kind. Thread safe. */
final class EntityMachine implements LeaderMachine {
    /** One kind, and the instance that has its handlers. */
    record Served(KindModel kind, Entity<?> entity, RowJson<? extends Record> state) {
        Served(KindModel kind, Entity<?> entity) {
            this(kind, entity, new RowJson<>(kind.stateType, () -> initialFields(kind, entity)));
        }

        /** An entity that rejects the ids without a state has no initial values. */
        @SuppressWarnings("unchecked") // the model has this entity's state
        static @Nullable Object initialFields(KindModel kind, Entity<?> entity) {
            try {
                Record given = entity.initialState();
                return given == null ? null : ((RowJson<Record>) kind.state).copyOf(given);
            } catch (FlotillaException.Rejected e) {
                return null;
            }
        }
    }

    /** The kind and the id of a routing key. */
    private record Target(Served served, KindModel kind, Entity<?> entity, String id) {}

    private final SortedMap<String, Served> kinds;

    EntityMachine(SortedMap<String, Served> kinds) {
        this.kinds = kinds;
    }

    @Override
    public byte[] canonicalForm(byte[] payload) {
        return EntityJson.canonicalForm(payload);
    }

    @Override
    public byte[] call(byte[] payload, Recorder partition) throws Exception {
        Target target = targetOf(partition.key());
        Object command = decode(target.kind, target.kind.requests, payload);
        Handler handler = handlerOf(target, command, Handler.Role.COMMAND);
        return handler.encodeAnswer(run(handler, target, command, partition));
    }

    @Override
    public void receive(byte[] payload, Recorder partition) throws Exception {
        Target target = targetOf(partition.key());
        Object message = decode(target.kind, target.kind.messages, payload);
        run(Objects.requireNonNull(target.kind.handlerOf(message.getClass())), target, message, partition);
    }

    @Override
    public void fire(byte[] message, Recorder partition) throws Exception {
        receive(message, partition);
    }

    @Override
    public void takeBack(byte[] payload, byte[] receiver, FlotillaException.Rejected reason, Recorder partition)
            throws Exception {
        Target sender = targetOf(partition.key());
        Target rejecter = targetOf(receiver);
        Object message = decode(rejecter.kind, rejecter.kind.messages, payload);
        Handler handler = sender.kind.handlerOfReturned(message.getClass());
        if (handler == null) {
            throw UnhandledReturns.lackOfHandler();
        }
        run(handler, sender, new Returned<>(message, rejecter.id, reason.code()), partition);
    }

    @Override
    public boolean takesBack(byte[] sender, byte[] receiver, byte[] message) {
        try {
            Class<?> type = targetOf(receiver).kind.inputNamed(EntityJson.nameOfInput(message));
            return type != null && targetOf(sender).kind.handlerOfReturned(type) != null;
        } catch (OutsideLimits | FlotillaException.Unsupported e) {
            return false; // this build lacks one of the kinds
        }
    }

    @Override
    public BuildNames names() {
        return BuildNames.union(models().stream().map(kind -> kind.names.all).toList());
    }

    @Override
    public String obstacleOf(io.flotilla.shards.Event event, Predicate<Set<String>> mustWait) {
        String kind = new EmittedEvent(event).kind();
        String name = EntityJson.nameOfEvent(event.payload());
        Served served = kinds.get(kind);
        Set<String> unknown = served == null ? Set.of(kind) : served.kind.names.unknownInEvent(name, event.payload());
        boolean waits = !unknown.isEmpty() && mustWait.test(unknown);
        if (served == null || !served.kind.names.declaresEvent(name)) {
            return "this build does not declare the event " + kind + "/" + name + "; deploy one that does, or run"
                    + " flotilla events --skip " + event.id() + " --force";
        }
        return waits ? "the event " + kind + "/" + name + " has a newer field, and waits for a newer server" : "";
    }

    /** The kinds of the service. */
    List<KindModel> models() {
        return kinds.values().stream().map(Served::kind).toList();
    }

    /** An export reaches the keys of all kinds, so its query starts with its own kind and a slash. */
    @Override
    public boolean skips(byte[] query, byte[] key) {
        int start = kindLength(query);
        return start > 0 && !Arrays.equals(query, 0, start, key, 0, Math.min(start, key.length));
    }

    @Override
    public byte @Nullable [] lookup(byte[] payload, ReadView partition) throws Exception {
        byte[] key = PartitionReader.of(partition).key();
        int start = kindLength(payload);

        Target target = targetOf(key);
        Object query = decode(target.kind, target.kind.requests, Arrays.copyOfRange(payload, start, payload.length));
        Handler handler = handlerOf(target, query, Handler.Role.QUERY);
        StoredView<?> view = new StoredView<>(target.served, target.id, partition);
        view.checkState(view.storedState());
        Object answer = handler.call(target.entity, query, view);
        return answer == null ? null : handler.encodeAnswer(answer);
    }

    /** The length of the kind and the slash that precede a query's JSON; 0 if it has none. */
    private static int kindLength(byte[] query) {
        for (int i = 0; i < query.length && query[i] != '{'; i++) {
            if (query[i] == '/') {
                return i + 1;
            }
        }
        return 0;
    }

    private @Nullable Object run(Handler handler, Target target, Object input, Recorder partition) throws Exception {
        RecordedContext<?> context = new RecordedContext<>(target.served, target.id, partition, this::serves);
        context.checkState(partition.peek(StoredView.STATE));
        Object answer = handler.call(target.entity, input, context);
        context.end();
        return answer;
    }

    private boolean serves(KindModel kind) {
        Served served = kinds.get(kind.name);
        return served != null && kind.type.isInstance(served.entity);
    }

    private Target targetOf(byte[] key) {
        String text = new String(key, UTF_8);
        int slash = text.indexOf('/');
        if (slash < 0 || slash == text.length() - 1 || !Arrays.equals(text.getBytes(UTF_8), key)) {
            throw new OutsideLimits("key " + RowKeys.describe(key) + " is not that of an entity; use one of the kinds "
                    + kinds.keySet() + ", a slash and an id, in UTF-8");
        }
        Served served = kinds.get(text.substring(0, slash));
        if (served == null) {
            HandlerThread.onUnknown(Set.of(text.substring(0, slash)));
            throw new FlotillaException.Unsupported("key " + RowKeys.describe(key) + " has an unknown kind; use one of "
                    + kinds.keySet() + ", or deploy the build that has it");
        }
        return new Target(served, served.kind, served.entity, text.substring(slash + 1));
    }

    private static Object decode(KindModel kind, JsonCodec<Object> codec, byte[] json) {
        try {
            return codec.decode(json);
        } catch (JsonCodecException e) {
            if (e.getCause() instanceof FlotillaException.Rejected fromConstructor) {
                throw fromConstructor;
            }
            String reason = String.valueOf(e.getMessage());
            if (!EntityJson.isFromLaterBuild(e)) {
                throw new OutsideLimits(reason);
            }
            HandlerThread.onUnknown(kind.names.inputs.unknownIn(json));
            throw new FlotillaException.Unsupported(reason);
        }
    }

    private static Handler handlerOf(Target target, Object input, Handler.Role wanted) {
        Handler handler = Objects.requireNonNull(target.kind.handlerOf(input.getClass()));
        if (handler.role() != wanted) {
            throw new OutsideLimits(EntityJson.nameOf(input.getClass()) + " is a "
                    + handler.role().text()
                    + (handler.role() == Handler.Role.MESSAGE
                            ? ", which only entities may send"
                            : ", not a " + wanted.text()));
        }
        return handler;
    }
}
