package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.flotilla.example.kv.api.HostPort;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/** Reads a watch over a socket, so that a test decides when bytes are read. HTTP/1.0 avoids chunked encoding. */
final class EventReader implements AutoCloseable {
    private final Socket socket;
    private final BufferedReader in;
    private String cursor = "";
    private int cursorEvents;

    /** Returns when the watch has started. */
    EventReader(String address, String query, String... headers) throws IOException {
        this(new Socket(), address, query, headers);
    }

    /** @param socket not connected yet */
    EventReader(Socket socket, String address, String query, String... headers) throws IOException {
        this.socket = socket;
        HostPort node = HostPort.parse(address);
        socket.setReceiveBufferSize(64 << 10);
        socket.connect(new InetSocketAddress(node.host(), node.port()));
        socket.setSoTimeout((int) TestNodes.TIMEOUT.toMillis());
        String fields = Arrays.stream(headers).map(header -> header + "\r\n").collect(Collectors.joining());
        socket.getOutputStream()
                .write(("GET /raft/watch?" + query + " HTTP/1.0\r\n" + fields + "\r\n").getBytes(UTF_8));
        in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
        assertThat(in.readLine()).isEqualTo("HTTP/1.1 200 OK");
        assertThat(burst()).isEmpty();
    }

    int cursorEvents() {
        return cursorEvents;
    }

    String cursor() {
        return cursor;
    }

    /** Returns the events up to the next id or error, as "put KEY=VALUE", "delete KEY" or "error CODE". */
    @SuppressWarnings("MixedMutabilityReturnType") // callers only read it
    List<String> burst() throws IOException {
        List<String> events = new ArrayList<>();
        String name = "";
        long deadlineNs = System.nanoTime() + TestNodes.TIMEOUT.toNanos();
        for (String line = in.readLine(); line != null && System.nanoTime() - deadlineNs < 0; line = in.readLine()) {
            String value = line.substring(line.indexOf(' ') + 1);
            if (line.startsWith("id: ")) {
                cursor = value;
                return events;
            } else if (line.startsWith("event: ")) {
                name = value;
            } else if (line.startsWith("data: ")) {
                JsonObject data = JsonParser.parseString(value).getAsJsonObject();
                if (name.equals("error")) {
                    return List.of("error " + data.get("code"));
                }
                if (name.equals("cursor")) {
                    cursorEvents++;
                    continue;
                }
                events.add(name + " " + data.get("key").getAsString()
                        + (name.equals("put") ? "=" + data.get("value").getAsString() : ""));
            }
        }
        throw new EOFException("the stream has ended or is idle, after " + events);
    }

    /** Reads whole bursts until there are at least this many events. */
    List<String> take(int count) throws IOException {
        List<String> events = new ArrayList<>();
        while (events.size() < count) {
            events.addAll(burst());
        }
        return events;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
