package io.flotilla.host.gateway;

import io.flotilla.FlotillaException;
import io.flotilla.buffer.ByteView;
import io.flotilla.codec.ClientProtocol;
import io.flotilla.codec.FrameCodec;
import io.flotilla.codec.FrameType;
import io.flotilla.codec.Handshake;
import io.flotilla.codec.HandshakeCodec;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.RequestCodec;
import io.flotilla.engine.routing.PieceBuffer;
import io.flotilla.request.HeldWakes;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.ClientChannel;
import io.flotilla.spi.HandshakeRefusedException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connection of one client. The transport's thread only queues its frames. The gateway's loop serves one frame in
 * each turn, so connections share it evenly. It serves none while responses wait for the client to read, and the
 * transport stops reading while frames wait.
 */
final class GatewayConnection implements ClientChannel.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(GatewayConnection.class);
    private static final int MAX_QUEUED_BYTES = 2 * ClientProtocol.PIECE_BYTES;
    private static final int FRAME_OVERHEAD_BYTES = 64;
    /** Received bytes are answered with a keepalive if nothing was sent for this long. */
    private static final long KEEPALIVE_NS = 100_000_000L;

    private final ClientGateway gateway;
    private final ClientRequests requests;
    private final ClientChannel channel;
    private final @Nullable String certifiedName;
    private final GatewayMemory.Account memory;
    private final ClientResponses responses;
    private final Queue<byte[]> frames = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final Runnable wake = this::schedule;
    private final Runnable wakeSoon = this::scheduleSoon;
    private final AtomicBoolean timerSet = new AtomicBoolean();
    private final Runnable turn = this::takeTurn;
    /** Whether bytes have arrived since the last turn. */
    private final AtomicBoolean received = new AtomicBoolean();

    /** The actions that end running requests early. Guarded by itself. */
    private final Map<Running, Runnable> onAbandoned = new LinkedHashMap<>();

    private volatile boolean closed;
    /** Guarded by {@code this}. */
    private int queuedBytes;

    // The loop owns the remaining fields.
    /** Null until the handshake is accepted. */
    private @Nullable String client;

    /** What the last handshake has said; null before the first. */
    private @Nullable AnnouncedCluster announced;

    private @Nullable LargeRequest large;
    /** Whether the last turn has found the engine stalled. */
    private boolean postponed;

    private long sentNs;
    /** The time since bytes last arrived. */
    private long silentNs;
    /** The time for which the channel has taken nothing, although responses wait. */
    private long unreadNs;

    /** A request whose pieces are arriving. Its memory is reserved. */
    private static final class LargeRequest {
        final long requestId;
        final PieceBuffer buffer;
        long waitedNs;

        LargeRequest(long requestId, int totalBytes) {
            this.requestId = requestId;
            this.buffer = new PieceBuffer(totalBytes);
        }
    }

    /** A request that has started. It holds its memory until it ends, also after the connection has closed. */
    private final class Running implements ClientRequests.Reply {
        private final long requestId;
        private final boolean mayHaveEffect;
        private final long bytes;
        private volatile boolean abandonable;

        Running(HostRequest request, long bytes) {
            this.requestId = request.requestId();
            this.mayHaveEffect = ClientRequests.mayHaveEffect(request);
            this.bytes = bytes;
        }

        @Override
        public void succeed(HostResponse.ProposeOk response) {
            end();
            succeedPart(response);
        }

        @Override
        public void succeedPart(HostResponse response) {
            responses.add(response, mayHaveEffect);
            HeldWakes.run(wake, wakeSoon);
        }

        @Override
        public void fail(FlotillaException cause) {
            end();
            failPart(requestId, cause);
        }

        @Override
        public void failPart(long commandId, FlotillaException cause) {
            responses.refuse(commandId, cause);
            schedule();
        }

        @Override
        public boolean isAwaited() {
            return !closed;
        }

        @Override
        public void ifAbandoned(Runnable action) {
            abandonable = true;
            synchronized (onAbandoned) {
                onAbandoned.put(this, action);
            }
            if (closed) {
                abandonRequests();
            }
        }

        @Override
        public void end() {
            memory.release(bytes);
            if (abandonable) {
                synchronized (onAbandoned) {
                    onAbandoned.remove(this);
                }
            }
        }
    }

    GatewayConnection(
            ClientGateway gateway, ClientRequests requests, ClientChannel channel, @Nullable String certifiedName) {
        this.gateway = gateway;
        this.requests = requests;
        this.channel = channel;
        this.certifiedName = certifiedName;
        this.memory = gateway.memory.new Account();
        this.responses =
                new ClientResponses(memory, gateway.memory.largeResults, () -> close("it does not read its responses"));
    }

    @Override
    public void onFrame(DirectBuffer buffer, int offset, int length) {
        if (closed || length == FrameCodec.HEADER_LENGTH) {
            return;
        }
        byte[] frame = new byte[length];
        buffer.getBytes(offset, frame);
        boolean fits = memory.add(length + FRAME_OVERHEAD_BYTES);
        addQueuedBytes(length + FRAME_OVERHEAD_BYTES);
        frames.add(frame);
        if (!fits) {
            close("the memory for clients is full");
        }
        if (closed) {
            dropFrames();
        }
    }

    @Override
    public void onReceived() {
        received.set(true);
        schedule();
    }

    @Override
    public void onWritable() {
        schedule();
    }

    @Override
    public void onClosed(ClientChannel.Cause cause, String problem) {
        closed = true;
        gateway.onClosed(this);
        dropFrames();
        responses.close();
        abandonRequests();
        memory.close();
        schedule();
    }

    /** Checks the timeouts. */
    void sweep(long passedNs) {
        if (postponed) {
            schedule();
        }
        silentNs += passedNs;
        unreadNs = channel.isWritable() ? 0 : unreadNs + passedNs;
        if (large != null && (large.waitedNs += passedNs) > ClientProtocol.IDLE_TIMEOUT_NS) {
            dropLarge();
        }
        if (unreadNs > ClientProtocol.IDLE_TIMEOUT_NS) {
            close("it does not read its responses");
        } else if (silentNs > ClientProtocol.IDLE_TIMEOUT_NS) {
            close("it has fallen silent");
        }
    }

    private void schedule() {
        if (!scheduled.get() && !scheduled.getAndSet(true)) {
            gateway.loop.execute(turn);
        }
    }

    /** Sends held answers after a millisecond, even if the next lookup of their batch hangs. */
    private void scheduleSoon() {
        if (!timerSet.get() && !timerSet.getAndSet(true)) {
            gateway.loop.execute(() -> gateway.loop.schedule(1, () -> {
                timerSet.set(false);
                if (responses.hasWaiting()) {
                    schedule();
                }
            }));
        }
    }

    private void takeTurn() {
        scheduled.set(false);
        boolean heard = received.getAndSet(false);
        silentNs = heard ? 0 : silentNs;
        if (closed) {
            dropLarge();
            return;
        }
        postponed = gateway.isEngineStalled();
        if (postponed || !channel.isWritable()) {
            return;
        }
        byte[] frame = responses.isBacklogged() ? null : takeFrame();
        if (frame != null) {
            serve(frame);
        }
        gateway.writer.begin(FrameType.RESPONSE);
        responses.writeTo(gateway.writer);
        // A client learns the id before any answer that was given under it.
        if (announced != null && !announced.equals(gateway.cluster())) {
            announced = gateway.cluster();
            send(requests.handshake(announced));
        }
        long nowNs = gateway.nowNs();
        if (!gateway.writer.isEmpty() || (heard && client != null && nowNs - sentNs >= KEEPALIVE_NS)) {
            gateway.writer.finish(gateway.parts);
            channel.send(gateway.parts);
            sentNs = nowNs;
            unreadNs = 0;
            // A client that takes a backlog is alive, although its keepalives may wait unread.
            silentNs = responses.isBacklogged() ? 0 : silentNs;
        }
        if (!frames.isEmpty() || responses.hasWaiting()) {
            schedule();
        }
    }

    private void serve(byte[] frame) {
        ByteView buffer = new ByteView(frame);
        try {
            if (client == null) {
                Handshake hello = HandshakeCodec.decode(buffer, 0, frame.length);
                client = requests.accept(hello, certifiedName);
                memory.assignTo(client);
                AnnouncedCluster cluster = gateway.cluster();
                announced = cluster;
                send(requests.handshake(cluster));
                return;
            }
            if (FrameCodec.type(buffer, 0) != FrameType.REQUEST) {
                throw new BadFrameException("a client may send only requests, not " + FrameCodec.type(buffer, 0));
            }
            List<HostRequest> decoded = new ArrayList<>();
            RequestCodec.decodeRequests(buffer, 0, frame.length, decoded::add);
            if (decoded.size() > ClientProtocol.MAX_REQUESTS_PER_FRAME) {
                throw new BadFrameException("a frame has " + decoded.size() + " requests");
            }
            for (HostRequest request : decoded) {
                onRequest(client, request);
            }
        } catch (HandshakeRefusedException e) {
            send(HandshakeCodec.encodeRefusal(e.reason(), String.valueOf(e.getMessage())));
            close(String.valueOf(e.getMessage()));
        } catch (BadFrameException e) {
            close(String.valueOf(e.getMessage()));
        } catch (RuntimeException | OutOfMemoryError e) { // one client must not stop the loop of all
            LOG.error("closing the connection of client {} after an internal error", client, e);
            close(e.toString());
        }
    }

    private void onRequest(String name, HostRequest request) throws BadFrameException {
        if (request instanceof HostRequest.RequestPiece piece) {
            onPiece(name, piece);
            return;
        }
        long bytes = ClientRequests.weight(request);
        if (memory.tryAcquire(bytes)) {
            start(name, request, bytes);
        } else {
            responses.refuse(request.requestId(), requests.memoryRefusal(request));
        }
    }

    /** Starts a request whose memory is acquired. */
    private void start(String name, HostRequest request, long bytes) {
        requests.serve(name, request, new Running(request, bytes));
    }

    /** A client sends one large request at a time. The later pieces of a refused one are ignored. */
    private void onPiece(String name, HostRequest.RequestPiece next) {
        int totalBytes = next.piece().totalBytes();
        long bytes = (long) totalBytes + ClientProtocol.REQUEST_OVERHEAD_BYTES;
        if (next.piece().offset() == 0) {
            dropLarge();
            FlotillaException refusal = requests.sizeRefusal(next.content(), totalBytes);
            if (refusal != null || !memory.tryAcquire(bytes)) {
                responses.refuse(next.requestId(), refusal != null ? refusal : requests.memoryRefusal(next));
                return;
            }
            try {
                large = new LargeRequest(next.requestId(), totalBytes);
            } catch (OutOfMemoryError e) {
                memory.release(bytes);
                responses.refuse(next.requestId(), requests.memoryRefusal(next));
            }
        }
        LargeRequest current = large;
        if (current == null || current.requestId != next.requestId()) {
            return;
        }
        current.waitedNs = 0;
        // Tiny pieces would let a client hold the reserved memory at no cost.
        boolean tiny = !next.piece().isLast() && next.piece().bytes().length < ClientProtocol.PIECE_BYTES;
        if (tiny || !current.buffer.tryAdd(next.piece())) {
            dropLarge();
        } else if (current.buffer.isComplete()) {
            large = null;
            start(name, next.whole(current.buffer.bytes()), bytes);
        }
    }

    private void abandonRequests() {
        List<Runnable> actions;
        synchronized (onAbandoned) {
            actions = List.copyOf(onAbandoned.values());
            onAbandoned.clear();
        }
        actions.forEach(Runnable::run);
    }

    private void dropLarge() {
        if (large != null) {
            memory.release((long) large.buffer.bytes().length + ClientProtocol.REQUEST_OVERHEAD_BYTES);
            responses.refuse(large.requestId, new FlotillaException.Busy("the request did not arrive whole"));
            large = null;
            schedule();
        }
    }

    private byte @Nullable [] takeFrame() {
        byte[] frame = frames.poll();
        if (frame != null) {
            memory.release(frame.length + FRAME_OVERHEAD_BYTES);
            addQueuedBytes(-frame.length - FRAME_OVERHEAD_BYTES);
        }
        return frame;
    }

    private void dropFrames() {
        byte[] frame;
        do {
            frame = takeFrame();
        } while (frame != null);
    }

    private synchronized void addQueuedBytes(int bytes) {
        boolean wasReading = queuedBytes < MAX_QUEUED_BYTES;
        queuedBytes += bytes;
        if (wasReading != (queuedBytes < MAX_QUEUED_BYTES)) {
            channel.setReading(!wasReading);
        }
    }

    private void send(byte[] frame) {
        gateway.parts.reset(true);
        gateway.parts.add(frame, 0, frame.length);
        channel.send(gateway.parts);
    }

    /** Thread safe. */
    private void close(String reason) {
        if (!closed) {
            closed = true;
            LOG.debug("closing the connection of a client: {}", reason);
            channel.close();
        }
    }
}
