package io.flotilla.example.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import io.flotilla.example.kv.demo.NodeClient;
import io.flotilla.history.Event;
import io.flotilla.history.EventType;
import io.flotilla.history.Function;
import java.io.IOException;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A client of the key-value nodes, over HTTP. Each node is an endpoint. */
final class KvClient implements Client {
    /** Longer than the nodes' request timeout of 2 s. */
    private static final int TIMEOUT_MS = 3_000;

    private static final String NOT_APPLIED = "\"outcome\":\"not_applied\"";
    private static final int OK = 200;
    private static final int NOT_FOUND = 404;
    private static final int MISMATCH = 412;

    private final long process;
    private final Recorder recorder;
    private final List<NodeClient> nodes = new ArrayList<>();

    KvClient(long process, Deployment deployment, Recorder recorder) {
        this.process = process;
        this.recorder = recorder;
        for (int i = 0; i < deployment.size(); i++) {
            nodes.add(new NodeClient(deployment.node(i).httpPort(), TIMEOUT_MS));
        }
    }

    @Override
    public EventType run(int node, Function function, String key, @Nullable String value) {
        recorder.record(process, EventType.INVOKE, function, key, value);
        EventType type = EventType.INFO;
        String found = null;
        try {
            NodeClient.Reply reply = send(nodes.get(node), function, key, value);
            boolean absent = function == Function.READ && reply.status() == NOT_FOUND;
            if (reply.status() == OK || absent) {
                type = EventType.OK;
                found = function == Function.READ && !absent ? reply.text() : null;
            } else if (reply.text().contains(NOT_APPLIED)) {
                type = EventType.FAIL;
            }
        } catch (ConnectException e) {
            type = EventType.FAIL; // nothing was sent
        } catch (IOException e) {
            type = EventType.INFO; // no complete response
        }
        recorder.record(process, type, function, key, function == Function.READ ? found : value);
        return type;
    }

    /**
     * Reads a key, and replaces the value if its revision is unchanged. Values are unique, so comparing revisions is
     * equivalent to comparing values.
     */
    @Override
    public boolean replace(int node, String key, String value) {
        JsonObject read;
        // The read may be stale, so it is not part of the history.
        try {
            read = nodes.get(node).result("/raft/key?sync=false&key=" + key).getAsJsonObject();
        } catch (IOException e) {
            return false;
        }
        Event.Swap change = new Event.Swap(
                read.get("value").isJsonNull() ? null : read.get("value").getAsString(), value);
        recorder.record(process, EventType.INVOKE, Function.CAS, key, change);
        EventType type;
        try {
            int status = nodes.get(node)
                    .putIf(key, value.getBytes(UTF_8), read.get("revision").getAsLong())
                    .status();
            // In a history, a failed compare-and-set asserts that the value differed, so other errors are recorded as
            // INFO.
            type = status == OK ? EventType.OK : status == MISMATCH ? EventType.FAIL : EventType.INFO;
        } catch (IOException e) {
            type = EventType.INFO;
        }
        recorder.record(process, type, Function.CAS, key, change);
        return type != EventType.INFO;
    }

    @Override
    public void close() {
        nodes.forEach(NodeClient::close);
    }

    private static NodeClient.Reply send(NodeClient node, Function function, String key, @Nullable String value)
            throws IOException {
        return switch (function) {
            case READ -> node.get(key);
            case WRITE -> node.put(key, String.valueOf(value).getBytes(UTF_8));
            case DELETE -> node.delete(key);
            case CAS, APPEND -> throw new IllegalArgumentException("unsupported operation: " + function.word());
        };
    }
}
