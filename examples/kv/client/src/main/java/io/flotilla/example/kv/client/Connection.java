package io.flotilla.example.kv.client;

import io.flotilla.example.kv.thrift.KeyValue;
import io.flotilla.example.kv.thrift.KeyValueException;
import io.flotilla.example.kv.thrift.Outcome;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import javax.net.ssl.SSLContext;
import org.apache.thrift.TApplicationException;
import org.apache.thrift.TBase;
import org.apache.thrift.TException;
import org.apache.thrift.protocol.TBinaryProtocol;
import org.apache.thrift.protocol.TMessage;
import org.apache.thrift.protocol.TMessageType;
import org.apache.thrift.protocol.TProtocol;
import org.apache.thrift.transport.TMemoryBuffer;
import org.apache.thrift.transport.TMemoryInputTransport;
import org.jspecify.annotations.Nullable;

/** A pipelined connection to one node, with a thread that writes and one that reads. Thread safe. */
final class Connection {
    /** The handshake, which also serves as a ping: a node answers it without any other work. */
    private static final String PIPELINE = "pipeline";

    private static final int CONNECT_MS = 2_000;
    private static final int BUFFER_BYTES = 64 << 10;
    private static final int MAX_REPLY_BYTES = 16 << 20;
    /** The time after which a node counts as unresponsive. It exceeds a node's default timeout for a call. */
    private static final long UNRESPONSIVE_NS = 7_000_000_000L;
    /**
     * A node that takes longer than this to answer a call or the handshake may be frozen or cut off, so other nodes are
     * preferred.
     */
    private static final long SLOW_NS = 1_500_000_000L;

    /** After a call has waited this long on a silent connection, a ping tells a busy node from a dead connection. */
    private static final long PING_AFTER_NS = SLOW_NS / 3;

    /** How long a node is avoided after its connection has failed. */
    private static final long AVOID_NS = 1_000_000_000L;

    private final String address;
    private final @Nullable SSLContext tls;
    private final BiConsumer<Call<?>, KeyValueException> onFailure;
    private final Socket socket = new Socket();
    private final Thread writer;
    private final BlockingQueue<Call<?>> unsent = new LinkedBlockingQueue<>();
    private final Map<Integer, Call<?>> sent = new ConcurrentHashMap<>();
    private final AtomicReference<@Nullable String> failure = new AtomicReference<>();
    private volatile long activeNs = System.nanoTime();
    /** When the last reply arrived. Unlike {@link #activeNs}, this counts the replies to pings. */
    private volatile long heardNs = activeNs;

    private volatile boolean established;

    /** The last ping; null before the first. Timer thread only. */
    private @Nullable Call<?> ping;

    /** Whether a call or the handshake was overdue at the last check. */
    private volatile boolean slow;

    Connection(String address, @Nullable SSLContext tls, BiConsumer<Call<?>, KeyValueException> onFailure) {
        this.address = address;
        this.tls = tls;
        this.onFailure = onFailure;
        writer = daemon("kv-client-write-" + address, this::writeLoop);
        writer.start();
    }

    static Thread daemon(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }

    static InetSocketAddress parse(String address) {
        int colon = address.lastIndexOf(':');
        if (colon < 1 || !address.substring(colon + 1).matches("[0-9]{1,5}")) {
            throw new IllegalArgumentException("an endpoint must be host:port, not \"" + address + "\"");
        }
        return InetSocketAddress.createUnresolved(
                address.substring(0, colon).replaceAll("[\\[\\]]", ""), Integer.parseInt(address.substring(colon + 1)));
    }

    boolean isUsable() {
        return failure.get() == null;
    }

    /** Whether the connection is usable and nothing is overdue. It may still be connecting. */
    boolean isUsableAndNotSlow() {
        return isUsable() && !slow;
    }

    /** Whether the node has answered the handshake, and nothing is overdue. */
    boolean isHealthy() {
        return established && isUsableAndNotSlow();
    }

    void send(Call<?> call) {
        call.node = address;
        unsent.add(call);
        if (!isUsable()) {
            failAll();
        }
    }

    private void writeLoop() {
        try {
            Socket open = connect();
            DataOutputStream out = new DataOutputStream(new BufferedOutputStream(open.getOutputStream(), BUFFER_BYTES));
            DataInputStream in = new DataInputStream(new BufferedInputStream(open.getInputStream(), BUFFER_BYTES));
            writeFrame(out, PIPELINE, 0, new KeyValue.pipeline_args());
            out.flush();
            var unused = readFrame(in);
            open.setSoTimeout(0);
            established = true;
            daemon("kv-client-read-" + address, () -> readLoop(in)).start();
            for (int sequence = 1; isUsable(); sequence++) {
                Call<?> call = unsent.take();
                call.sentNs = System.nanoTime();
                call.slow = false;
                sent.put(sequence, call);
                writeFrame(out, call.method, sequence, call.arguments);
                if (unsent.isEmpty()) {
                    out.flush();
                }
            }
        } catch (IOException | TException | InterruptedException | RuntimeException e) {
            close(e.toString());
        } finally {
            failAll();
        }
    }

    private Socket connect() throws IOException {
        InetSocketAddress named = parse(address);
        socket.setTcpNoDelay(true);
        socket.connect(new InetSocketAddress(named.getHostString(), named.getPort()), CONNECT_MS);
        socket.setSoTimeout(2 * CONNECT_MS);
        return tls == null ? socket : TlsSockets.secure(tls, socket, named);
    }

    private static void writeFrame(DataOutputStream out, String method, int sequence, TBase<?, ?> arguments)
            throws IOException, TException {
        TMemoryBuffer buffer = new TMemoryBuffer(256);
        TProtocol protocol = new TBinaryProtocol(buffer);
        protocol.writeMessageBegin(new TMessage(method, TMessageType.CALL, sequence));
        arguments.write(protocol);
        protocol.writeMessageEnd();
        out.writeInt(buffer.length());
        out.write(buffer.getArray(), 0, buffer.length());
    }

    private static TProtocol readFrame(DataInputStream in) throws IOException, TException {
        int length = in.readInt();
        if (length < 1 || length > MAX_REPLY_BYTES) {
            throw new IOException("a reply cannot have " + length
                    + " bytes; check that this is the Thrift port, and its TLS setting");
        }
        byte[] frame = new byte[length];
        in.readFully(frame);
        return new TBinaryProtocol(new TMemoryInputTransport(frame));
    }

    private void readLoop(DataInputStream in) {
        try {
            while (isUsable()) {
                TProtocol reply = readFrame(in);
                TMessage head = reply.readMessageBegin();
                heardNs = System.nanoTime();
                Call<?> call = sent.remove(head.seqid);
                if (call == null || !call.method.equals(PIPELINE)) {
                    activeNs = heardNs;
                }
                if (call != null) {
                    deliver(call, head, reply);
                }
            }
        } catch (IOException | TException | RuntimeException e) {
            close(e.toString());
        }
    }

    private void deliver(Call<?> call, TMessage head, TProtocol reply) {
        try {
            if (head.type == TMessageType.EXCEPTION) {
                throw new KeyValueException(
                        Outcome.NOT_APPLIED,
                        String.valueOf(TApplicationException.readFrom(reply).getMessage()));
            }
            call.complete(reply);
        } catch (KeyValueException e) {
            onFailure.accept(call, e);
        } catch (TException | RuntimeException e) {
            failSent(call, "its reply is malformed: " + e);
        }
    }

    /**
     * Reports each overdue call to {@code onSlow}, until that returns true. If the handshake is overdue, fails the
     * unsent calls as retryable.
     */
    void findSlowCalls(long nowNs, Predicate<Call<?>> onSlow) {
        if (!established) {
            slow = nowNs - activeNs > SLOW_NS;
            for (Call<?> call : unsent) {
                if (slow && !call.auxiliary && unsent.remove(call)) {
                    onFailure.accept(
                            call,
                            new KeyValueException(Outcome.NOT_APPLIED, address + " has not answered the handshake")
                                    .setRetryable(true));
                }
            }
            return;
        }
        List<Call<?>> overdue = sent.values().stream()
                .filter(call -> !call.auxiliary && call.delayNs(nowNs) > SLOW_NS)
                .toList();
        slow = !overdue.isEmpty();
        for (Call<?> call : overdue) {
            if (!call.slow) {
                call.slow = onSlow.test(call);
            }
        }
    }

    /**
     * Pings the node if a call is late and nothing arrives. Returns whether nothing has arrived for long after a ping.
     */
    boolean seemsDead(long nowNs) {
        if (!established || !isUsable()) {
            return false;
        }
        if (ping != null && heardNs - ping.startNs < 0) {
            return ping.ageNs(nowNs) > SLOW_NS;
        }
        if (nowNs - heardNs > PING_AFTER_NS
                && sent.values().stream().anyMatch(call -> call.delayNs(nowNs) > PING_AFTER_NS)) {
            ping = new Call<>(PIPELINE, null, false, new KeyValue.pipeline_args(), in -> true);
            ping.auxiliary = true;
            send(ping);
        }
        return false;
    }

    /**
     * Fails the unsent calls as retryable, so that they use another connection. The sent ones may still be answered.
     */
    void releaseUnsent() {
        for (Call<?> call = unsent.poll(); call != null; call = unsent.poll()) {
            onFailure.accept(
                    call,
                    new KeyValueException(Outcome.NOT_APPLIED, address + " has not answered a ping")
                            .setRetryable(true));
        }
    }

    /** Whether any call is waiting for its reply, or to be sent. */
    boolean hasCalls() {
        return !sent.isEmpty() || !unsent.isEmpty();
    }

    /**
     * Fails calls that are late, and closes the connection of a node that hangs. Returns whether to discard this
     * object.
     */
    @SuppressWarnings("TimeUnitConversionChecker") // the constant is a whole number of the larger unit
    boolean expire(long nowNs, long timeoutNs) {
        if (!isUsable()) {
            return nowNs - activeNs > AVOID_NS;
        }
        for (Call<?> call : unsent) {
            if (call.ageNs(nowNs) >= timeoutNs && unsent.remove(call)) {
                onFailure.accept(
                        call,
                        new KeyValueException(Outcome.NOT_APPLIED, "timed out before it was sent to " + address)
                                .setRetryable(true));
            }
        }
        sent.forEach((sequence, call) -> {
            if (call.delayNs(nowNs) > UNRESPONSIVE_NS && nowNs - activeNs > UNRESPONSIVE_NS) {
                close("no reply for " + TimeUnit.NANOSECONDS.toSeconds(UNRESPONSIVE_NS) + " s");
            } else if (call.ageNs(nowNs) >= timeoutNs && sent.remove(sequence) != null) {
                failSent(call, "no reply before the timeout");
            }
        });
        return false;
    }

    void close(String reason) {
        if (isUsable()) {
            activeNs = System.nanoTime();
        }
        if (failure.compareAndSet(null, reason)) {
            writer.interrupt();
            try {
                socket.close();
            } catch (IOException e) {
                failure.set(reason + "; " + e);
            }
        }
        failAll();
    }

    private void failAll() {
        for (Call<?> call = unsent.poll(); call != null; call = unsent.poll()) {
            onFailure.accept(
                    call,
                    new KeyValueException(Outcome.NOT_APPLIED, address + " is unreachable: " + failure.get())
                            .setRetryable(true));
        }
        for (Integer sequence : List.copyOf(sent.keySet())) {
            Call<?> call = sent.remove(sequence);
            if (call != null) {
                failSent(call, String.valueOf(failure.get()));
            }
        }
    }

    /** Fails a call that was already sent. It may be retried only if it is a read. */
    private void failSent(Call<?> call, String reason) {
        onFailure.accept(
                call,
                new KeyValueException(
                                call.writes ? Outcome.UNKNOWN : Outcome.NOT_APPLIED,
                                address + " did not answer: " + reason)
                        .setRetryable(!call.writes));
    }
}
