package io.flotilla.example.kv.demo;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Arrays;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** A blocking HTTP client for one node. It connects on demand. Used by one thread. */
public final class NodeClient implements AutoCloseable {
    private static final int TIMEOUT_MS = 10_000;
    private static final int BUFFER_BYTES = 16 * 1024;
    private static final String HEX = "0123456789ABCDEF";
    private static final byte[] PREFIX = "val=".getBytes(ISO_8859_1);

    /** The bytes that need no percent-encoding in a form. */
    private static final boolean[] UNRESERVED = new boolean[256];

    static {
        for (byte b : "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.~".getBytes(ISO_8859_1)) {
            UNRESERVED[b] = true;
        }
    }

    private final int port;
    private final int timeoutMs;
    private @Nullable Socket socket;
    private InputStream in = InputStream.nullInputStream();

    /** An HTTP response. */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    public record Reply(int status, byte[] body) {
        public String text() {
            return new String(body, java.nio.charset.StandardCharsets.UTF_8);
        }
    }

    NodeClient(int port) {
        this(port, TIMEOUT_MS);
    }

    /** @param timeoutMs the timeout for connecting, and for each read */
    public NodeClient(int port, int timeoutMs) {
        this.port = port;
        this.timeoutMs = timeoutMs;
    }

    /**
     * Stores a value.
     *
     * @throws IOException if there is no response, so that the outcome is unknown
     */
    public Reply put(String key, byte[] value) throws IOException {
        return request("POST", "/raft/key?key=" + key, form(value));
    }

    /** Reads a value as bytes, linearizably, from the node's own replica. */
    public Reply get(String key) throws IOException {
        return request("GET", "/raft/key?raw=true&key=" + key, new byte[0]);
    }

    /** Stores a value if the key has this revision. */
    public Reply putIf(String key, byte[] value, long revision) throws IOException {
        return request("POST", "/raft/key?key=" + key + "&ifRevision=" + revision, form(value));
    }

    /** Sends a JSON body. */
    public Reply json(String method, String target, String body) throws IOException {
        return request(method, target, body.getBytes(UTF_8));
    }

    /** Returns the result of a GET. @throws IOException unless it succeeds */
    public JsonElement result(String target) throws IOException {
        Reply reply = get(target, false);
        if (reply.status() != 200) {
            throw new IOException(target + " returned " + reply.text());
        }
        return JsonParser.parseString(reply.text()).getAsJsonObject().get("result");
    }

    /**
     * Changes fields of the cluster's configuration, given as JSON without braces. @throws IOException unless that
     * succeeds
     */
    public void configure(String fields) throws IOException {
        Reply reply = json(
                "PUT",
                "/raft/config",
                "{\"version\":" + result("/raft/config").getAsJsonObject().get("version") + "," + fields + "}");
        if (reply.status() != 200) {
            throw new IOException("the configuration was refused: " + reply.text());
        }
    }

    /** Returns the sum of the series in /metrics that have the prefix {@code start}. */
    double metric(String start) throws IOException {
        return get("/metrics", false)
                .text()
                .lines()
                .filter(line -> line.startsWith(start))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                .sum();
    }

    /**
     * Deletes a key.
     *
     * @throws IOException if there is no response, so that the outcome is unknown
     */
    public Reply delete(String key) throws IOException {
        return request("DELETE", "/raft/key?key=" + key, new byte[0]);
    }

    /**
     * GET of any path.
     *
     * @param close whether to close the connection afterwards
     */
    public Reply get(String path, boolean close) throws IOException {
        try {
            return request("GET", path, new byte[0]);
        } finally {
            if (close) {
                close();
            }
        }
    }

    /** Sends a request without a body, and closes the connection. */
    Reply sendAndClose(String method, String target) throws IOException {
        try {
            return request(method, target, new byte[0]);
        } finally {
            close();
        }
    }

    @Override
    public void close() {
        Socket open = socket;
        socket = null;
        if (open != null) {
            try {
                open.close();
            } catch (IOException e) {
                return; // the socket is no longer needed
            }
        }
    }

    private Reply request(String method, String target, byte[] body) throws IOException {
        try {
            Socket connected = connectIfNeeded();
            ByteArrayOutputStream out = new ByteArrayOutputStream(body.length + 256);
            out.writeBytes((method + " " + target + " HTTP/1.1\r\nhost: 127.0.0.1\r\n").getBytes(ISO_8859_1));
            if (body.length > 0) {
                out.writeBytes(
                        ("content-type: application/x-www-form-urlencoded\r\ncontent-length: " + body.length + "\r\n")
                                .getBytes(ISO_8859_1));
            }
            out.writeBytes(new byte[] {'\r', '\n'});
            out.writeBytes(body);
            out.writeTo(connected.getOutputStream());
            return readReply();
        } catch (IOException | RuntimeException e) {
            close();
            throw e instanceof IOException io ? io : new IOException("malformed HTTP response: " + e, e);
        }
    }

    private Socket connectIfNeeded() throws IOException {
        Socket open = socket;
        if (open == null) {
            open = new Socket();
            open.setTcpNoDelay(true);
            open.setSoTimeout(timeoutMs);
            open.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), timeoutMs);
            socket = open;
            in = new BufferedInputStream(open.getInputStream(), BUFFER_BYTES);
        }
        return open;
    }

    private Reply readReply() throws IOException {
        String status = readLine();
        int length = 0;
        boolean last = false;
        for (String line = readLine(); !line.isEmpty(); line = readLine()) {
            String header = line.toLowerCase(Locale.ROOT);
            if (header.startsWith("content-length:")) {
                length = Integer.parseInt(
                        header.substring(header.indexOf(':') + 1).strip());
            } else if (header.startsWith("connection:")) {
                last = header.endsWith("close");
            }
        }
        byte[] body = in.readNBytes(length);
        if (body.length < length) {
            throw new EOFException("the response ended after " + body.length + " of " + length + " bytes");
        }
        if (last) {
            close();
        }
        return new Reply(Integer.parseInt(status.split(" ", 3)[1]), body);
    }

    private String readLine() throws IOException {
        StringBuilder line = new StringBuilder();
        for (int b = in.read(); b != '\n'; b = in.read()) {
            if (b < 0) {
                throw new EOFException("the connection closed in the middle of a response");
            }
            if (b != '\r') {
                line.append((char) b);
            }
        }
        return line.toString();
    }

    /** Builds a form body: {@code val=} followed by the percent-encoded value. */
    static byte[] form(byte[] value) {
        byte[] form = new byte[PREFIX.length + 3 * value.length];
        System.arraycopy(PREFIX, 0, form, 0, PREFIX.length);
        int length = PREFIX.length;
        for (byte b : value) {
            if (UNRESERVED[b & 0xff]) {
                form[length++] = b;
            } else {
                form[length++] = '%';
                form[length++] = (byte) HEX.charAt((b >> 4) & 0xf);
                form[length++] = (byte) HEX.charAt(b & 0xf);
            }
        }
        return Arrays.copyOf(form, length);
    }
}
