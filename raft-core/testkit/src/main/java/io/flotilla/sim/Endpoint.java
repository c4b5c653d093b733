package io.flotilla.sim;

import io.flotilla.buffer.ByteView;
import io.flotilla.codec.FrameChecksum;
import io.flotilla.codec.FrameCodec;
import io.flotilla.codec.FrameType;
import io.flotilla.codec.MessageDecoder;
import io.flotilla.codec.MessageSink;
import io.flotilla.codec.RequestCodec;
import io.flotilla.engine.flow.PeerLinks;
import io.flotilla.sim.check.Invariant;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.ClientAcceptor;
import io.flotilla.spi.FrameParts;
import io.flotilla.spi.HandshakeRefusedException;
import io.flotilla.spi.Transport;
import io.flotilla.spi.TransportListener;
import io.flotilla.testkit.TestFrames;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The simulated transport of one process. */
final class Endpoint implements Transport {
    /** Longest pause before a connection is tried again. */
    private static final long RECONNECT_NS = 60_000_000;

    private static final long REFUSED_NS = 2_000_000_000;
    private static final long HOLD_POLL_NS = 20_000_000;

    private final World world;
    private final Network network;
    private final SimHost host;
    private final Lane[] lanes;
    private final ByteView scratch = new ByteView();
    private final FrameChecksum checksum = new FrameChecksum();
    private @Nullable TransportListener listener;
    private @Nullable ClientAcceptor clientAcceptor;
    private final List<SimChannel> clients = new ArrayList<>();
    private boolean closed;
    /** Whether the process has closed this endpoint, and has not just crashed. */
    private boolean closedCleanly;

    /** Whether the process has ended on a machine that still runs, and so resets and refuses its connections. */
    private boolean portClosed;
    /** The listen address. */
    private final String address;
    /** The peer addresses; null if hosts are found by number. */
    private @Nullable Map<String, List<String>> book;

    /** Creates an endpoint that finds every host, regardless of addresses. */
    Endpoint(World world, SimHost host) {
        this(world, host, host + ":1", false);
    }

    /** @param byAddress whether peers are reachable only at their listen addresses */
    Endpoint(World world, SimHost host, String address, boolean byAddress) {
        this.address = address;
        this.book = byAddress ? Map.of() : null;
        this.world = world;
        this.network = world.network();
        this.host = host;
        this.lanes = new Lane[world.hosts().size()];
        for (int i = 0; i < lanes.length; i++) {
            lanes[i] = new Lane(i);
        }
    }

    /** The arrival time of the last frame in flight on a link that is not cut. */
    long lastArrivalNs(long nowNs) {
        long last = nowNs;
        for (Lane lane : lanes) {
            if (!network.between(host.index(), lane.target).isCut(nowNs)) {
                last = Math.max(last, Math.max(nowNs, lane.lastArrivalNs) + lane.queue.backlogNs());
            }
        }
        return last;
    }

    /** An outbound connection, established or being dialled. */
    private final class Lane {
        final int target;

        @Nullable
        Endpoint connectedTo;
        /** The other end of the last connection; null once a refusal has been reported. */
        @Nullable
        Endpoint unreported;
        /** The connection's generation. Frames of an earlier one are dropped. */
        long connection;

        long lastArrivalNs;
        long sent;
        /** Frames in flight on the current connection. */
        long inFlight;

        long dropped;
        /** Data frames that wait for {@link Link#holdData} to end. */
        final ArrayDeque<byte[]> held = new ArrayDeque<>();

        String problem = ConnectionInfo.NOT_DIALLED;

        SendQueue queue;

        Lane(int target) {
            this.target = target;
            this.queue = newQueue();
        }

        SendQueue newQueue() {
            return network.newSendQueue(host.index(), target, bytes -> transmit(this, bytes));
        }
    }

    SimHost host() {
        return host;
    }

    @Override
    public void start(TransportListener ears) {
        listener = ears;
        network.listen(this);
        for (Lane lane : lanes) {
            if (lane.target != host.index()) {
                dial(lane);
            }
        }
    }

    @Override
    public boolean acceptClients(ClientAcceptor acceptor) {
        clientAcceptor = acceptor;
        return true;
    }

    @Nullable
    ClientAcceptor clientAcceptor() {
        return clientAcceptor;
    }

    /** The server's end of a new connection of a client. */
    SimChannel newClientChannel() {
        SimChannel channel = new SimChannel(world, host);
        clients.removeIf(SimChannel::isClosed);
        clients.add(channel);
        return channel;
    }

    @Override
    public void setAddresses(Map<String, String> hostIdToAddress) {
        Map<String, List<String>> all = new TreeMap<>();
        hostIdToAddress.forEach((hostId, at) -> all.put(hostId, List.of(at)));
        setAllAddresses(all);
    }

    @Override
    public void setAllAddresses(Map<String, List<String>> hostIdToAddresses) {
        if (book == null) {
            return;
        }
        book = hostIdToAddresses;
        for (Lane lane : lanes) {
            Endpoint other = lane.connectedTo;
            if (other != null && !knows(other)) {
                lose(lane.target, "the address has changed");
            }
        }
    }

    private boolean knows(Endpoint other) {
        return book == null
                || book.getOrDefault(other.host.toString(), List.of()).contains(other.address);
    }

    @Override
    public boolean send(String hostId, FrameParts frame) {
        int target = SimHost.indexOf(hostId);
        if (target < 0 || target >= lanes.length) {
            return false; // a misspelled host has no connection
        }
        Lane lane = lanes[target];
        if (closed
                || lane.connectedTo == null
                || !network.between(host.index(), lane.target).hasCapacity(world.nowNs(), lane.inFlight)) {
            lane.dropped++;
            return false;
        }
        if (!lane.queue.hasCapacity(frame.totalLength(), frame.isControl())) {
            lane.dropped++;
            requireListener().onUnreachable(hostId);
            return false;
        }
        byte[] bytes = TestFrames.bytes(frame);
        lane.sent++;
        scratch.wrap(bytes);
        world.onFrameSent(host, lane.target, scratch, bytes.length);
        MessageSink observer = network.observer();
        if (observer != null && bytes[FrameCodec.TYPE_OFFSET] == FrameType.MESSAGES.code()) {
            show(bytes.length, observer);
        }
        if (bytes[FrameCodec.TYPE_OFFSET] == FrameType.REQUEST.code() && network.hasForger(host.index())) {
            forgeResponses(lane, bytes);
        }
        if (frame.isControl() || (lane.held.isEmpty() && !holdsData(lane))) {
            lane.queue.add(bytes, frame.isControl());
        } else {
            lane.held.add(bytes);
            if (lane.held.size() == 1) {
                releaseLater(lane, lane.connection);
            }
        }
        return true;
    }

    @Override
    public long sendQueueBytes(String hostId) {
        return world.shape().get(Setting.SEND_QUEUE_KB) << 10;
    }

    private boolean holdsData(Lane lane) {
        return network.between(host.index(), lane.target).holdsData(world.nowNs());
    }

    private void releaseLater(Lane lane, long connection) {
        world.after(HOLD_POLL_NS, () -> {
            if (closed || lane.connection != connection) {
                return;
            }
            if (holdsData(lane)) {
                releaseLater(lane, connection);
            } else {
                lane.held.forEach(bytes -> lane.queue.add(bytes, false));
                lane.held.clear();
            }
        });
    }

    private void show(int length, MessageSink observer) {
        try {
            new MessageDecoder().decode(scratch, 0, length, observer);
        } catch (BadFrameException e) {
            throw world.violated(Invariant.WELL_FORMED, host + " sends a bad frame", e);
        }
    }

    private void forgeResponses(Lane lane, byte[] bytes) {
        try {
            RequestCodec.decodeRequests(
                    scratch, 0, bytes.length, request -> network.onRequest(host.index(), lane.target, request));
        } catch (BadFrameException e) {
            throw world.violated(Invariant.WELL_FORMED, host + " sends a bad frame", e);
        }
    }

    /** Sends a forged frame, if there is a connection. */
    void forge(int target, FrameParts frame) {
        Lane lane = lanes[target];
        if (!closed && lane.connectedTo != null) {
            transmit(lane, TestFrames.bytes(frame));
        }
    }

    /**
     * Without TCP semantics, only Raft messages are lost, duplicated or reordered. Requests arrive at most once, as on
     * a real connection.
     */
    private void transmit(Lane lane, byte[] bytes) {
        Link link = network.between(host.index(), lane.target);
        long now = world.nowNs();
        SeededNumbers numbers = world.numbers();
        link.carriedBytes += bytes.length;
        if (link.isBlackHole(now)) {
            return;
        }
        boolean single = !world.shape().is(Setting.TCP);
        boolean raft = isRaft(bytes);
        if (single && (raft || isFlowControl(bytes) || world.isScripted()) && link.losesNow(now, numbers)) {
            return;
        }
        boolean torn = link.takeCut();
        if (torn) {
            bytes = Arrays.copyOf(bytes, (int) numbers.below(bytes.length));
        }
        if (!torn && link.takeFlip()) {
            bytes[(int) numbers.below(bytes.length)] ^= (byte) (1 << numbers.below(Byte.SIZE));
        }
        long meanNs = world.shape().get(Setting.NET_US) * 1000;
        long arrivalNs = Math.max(now + meanNs / 2 + numbers.below(meanNs), link.clogUntilNs) + link.extraDelayNs(now);
        arrivalNs += world.shape().get(Setting.ROUND_TRIP_US) * 1000 / 2;
        if (!single || !raft || !link.isDisordered(now)) {
            arrivalNs = Math.max(arrivalNs, lane.lastArrivalNs);
            lane.lastArrivalNs = arrivalNs;
        } else {
            arrivalNs += numbers.below(meanNs * 10);
        }
        deliverAt(arrivalNs, lane, bytes);
        if (single && raft && !torn && link.repeatsNow(now, numbers)) {
            deliverAt(arrivalNs + numbers.below(meanNs * 20), lane, bytes.clone());
        }
    }

    private void deliverAt(long arrivalNs, Lane lane, byte[] bytes) {
        lane.inFlight++;
        lane.queue.onTransmitted(bytes.length);
        world.at(arrivalNs, new Delivery(lane, lane.connection, bytes));
    }

    private static boolean isFlowControl(byte[] bytes) {
        int type = bytes[FrameCodec.TYPE_OFFSET];
        return type == FrameType.RECEIPT_REQUEST.code() || type == FrameType.RECEIPT.code();
    }

    private static boolean isRaft(byte[] bytes) {
        int type = bytes[FrameCodec.TYPE_OFFSET];
        return type == FrameType.MESSAGES.code() || type == FrameType.CONTROL.code();
    }

    @Override
    public void flush() {
        // frames are transmitted when they are sent
    }

    @Override
    public @Nullable AgentRunner eventLoopRunner() {
        return null;
    }

    @Override
    public String localAddress() {
        return address;
    }

    @Override
    public Map<String, ConnectionInfo> connections() {
        Map<String, ConnectionInfo> all = new TreeMap<>();
        for (Lane lane : lanes) {
            if (lane.target != host.index() && (book == null || book.containsKey(SimHost.nameOf(lane.target)))) {
                boolean up = lane.connectedTo != null;
                all.put(
                        SimHost.nameOf(lane.target),
                        new ConnectionInfo(up, lane.sent, lane.dropped, up ? "" : lane.problem));
            }
        }
        return all;
    }

    @Override
    public void close() {
        closedCleanly |= !closed;
        kill();
    }

    /** As {@link #vanish}, but the machine still runs, so peers find the port closed. */
    void kill() {
        portClosed |= !closed;
        vanish();
    }

    /** Closes at once, with no further calls to the listener. */
    void vanish() {
        if (!closed) {
            closed = true;
            for (Lane lane : lanes) {
                lane.queue.close();
            }
            clients.forEach(
                    client -> client.vanish(closedCleanly || world.numbers().chance(70)));
            network.gone(this);
        }
    }

    /** Breaks the connection to a host, and redials after a pause. Returns false if there was none. */
    boolean lose(int target, String problem) {
        Lane lane = lanes[target];
        boolean connected = !closed && lane.connectedTo != null;
        if (connected) {
            failed(lane, problem);
        }
        return connected;
    }

    /** The peer's process has ended. This end notices after {@code noticeNs}, unless the connection breaks earlier. */
    void loseLater(Endpoint gone, long noticeNs) {
        Lane lane = lanes[gone.host.index()];
        if (lane.connectedTo != gone) {
            return;
        }
        long connection = lane.connection;
        // A machine that runs sends a FIN, so only a power failure or a cut link leaves the connection half open.
        boolean announced =
                gone.portClosed && !network.between(lane.target, host.index()).isCut(world.nowNs());
        world.after(announced ? 0 : noticeNs, () -> {
            if (lane.connection == connection) {
                lose(lane.target, "closed by the other side");
            }
        });
    }

    /** Whether it is connected to that host's current process. */
    boolean reaches(SimHost other) {
        Endpoint end = lanes[other.index()].connectedTo;
        return end != null && !end.closed;
    }

    private void failed(Lane lane, String problem) {
        lane.connectedTo = null;
        lane.connection++;
        lane.inFlight = 0;
        lane.queue.close();
        lane.queue = lane.newQueue();
        lane.held.clear();
        lane.lastArrivalNs = 0;
        lane.problem = problem;
        dial(lane);
        requireListener().onUnreachable(SimHost.nameOf(lane.target));
    }

    private void dial(Lane lane) {
        dial(lane, RECONNECT_NS);
    }

    private void dial(Lane lane, long maxPauseNs) {
        long pauseNs = world.isScripted() ? maxPauseNs : 1 + world.numbers().below(maxPauseNs);
        world.after(pauseNs, () -> connect(lane));
    }

    private void connect(Lane lane) {
        if (closed || lane.connectedTo != null) {
            return;
        }
        boolean stray = network.between(host.index(), lane.target).takeStray();
        Endpoint other = network.listening(stray ? (lane.target + 1) % lanes.length : lane.target);
        long now = world.nowNs();
        boolean refused = network.between(host.index(), lane.target).refuses(now);
        reportRefusal(lane, refused);
        if (other == null
                || refused
                || !knows(other)
                || network.between(host.index(), lane.target).isCut(now)
                || network.between(lane.target, host.index()).isCut(now)
                || host.pausedUntilNs() > now
                || other.host.pausedUntilNs() > now) {
            dial(lane);
            if (lane.problem.equals(ConnectionInfo.NOT_DIALLED)) {
                lane.problem = "cannot connect";
            }
            return;
        }
        String target = SimHost.nameOf(lane.target);
        boolean wrongHost = other.host.index() != lane.target;
        HandshakeRefusedException refusal =
                other.checkHandshake(this, requireListener().handshake(target), null, wrongHost);
        if (refusal == null || wrongHost) {
            refusal = checkHandshake(other, other.requireListener().handshake(host.toString()), target, wrongHost);
        }
        if (refusal != null) {
            lane.problem = String.valueOf(refusal.getMessage());
            world.note(refusal.reason().code());
            dial(lane, REFUSED_NS);
            return;
        }
        lane.connectedTo = other;
        lane.unreported = other;
        requireListener().onConnected(target);
    }

    /** Follows the contract of {@link TransportListener#onConnectionRefused}. */
    private void reportRefusal(Lane lane, boolean linkRefuses) {
        Endpoint former = lane.unreported;
        long now = world.nowNs();
        if (former == null
                || !knows(former)
                || host.pausedUntilNs() > now
                || network.between(host.index(), lane.target).isCut(now)
                || network.between(lane.target, host.index()).isCut(now)) {
            return;
        }
        Endpoint present = network.listening(lane.target);
        if (present == null ? former.portClosed : linkRefuses && !present.reaches(host)) {
            lane.unreported = null;
            requireListener().onConnectionRefused(SimHost.nameOf(lane.target));
        }
    }

    /**
     * Passes a handshake to the engine. Each side must by itself refuse a wrong host, or a known host with another
     * store.
     *
     * @return null if the engine accepts it
     */
    private @Nullable HandshakeRefusedException checkHandshake(
            Endpoint from, byte[] handshake, @Nullable String called, boolean wrongHost) {
        ByteView frame = new ByteView(handshake);
        try {
            requireListener().accept(frame, 0, handshake.length, called, null);
        } catch (HandshakeRefusedException e) {
            return e;
        }
        world.expect(!wrongHost, Invariant.ISOLATION, host + " takes " + from.host + " for another");
        world.expect(
                host.disk().mayAcceptHandshake(from.host, frame),
                Invariant.ISOLATION,
                host + " takes back " + from.host + " with another store");
        return null;
    }

    private TransportListener requireListener() {
        TransportListener present = listener;
        if (present == null) {
            throw new IllegalStateException(host + " was not started");
        }
        return present;
    }

    /** A frame in flight. */
    private final class Delivery extends SimEvent {
        private final Lane lane;
        private final long connection;
        private final byte[] bytes;

        Delivery(Lane lane, long connection, byte[] bytes) {
            this.lane = lane;
            this.connection = connection;
            this.bytes = bytes;
        }

        @Override
        protected void happen() {
            Endpoint other = lane.connectedTo;
            if ((closed && !outlivesClose()) || other == null || other.closed || lane.connection != connection) {
                return;
            }
            long now = world.nowNs();
            Link link = network.between(host.index(), lane.target);
            if (link.isCut(now)) {
                whileCut(link, now);
            } else if (other.host.pausedUntilNs() > now) {
                whilePaused(other.host.pausedUntilNs(), now);
            } else {
                leaveWire();
                arrive(other);
            }
        }

        /** The last announcements of a process still arrive, unless its successor is already running. */
        private boolean outlivesClose() {
            return closedCleanly
                    && network.listening(host.index()) == null
                    && bytes.length > FrameCodec.TYPE_OFFSET
                    && bytes[FrameCodec.TYPE_OFFSET] == FrameType.HOST.code();
        }

        /** With TCP semantics, frames wait until the connection times out. Otherwise Raft messages are lost. */
        private void whileCut(Link link, long now) {
            if (!world.shape().is(Setting.TCP)) {
                if (bytes.length <= FrameCodec.TYPE_OFFSET || !(isRaft(bytes) || isFlowControl(bytes))) {
                    lose(lane.target, "cut"); // other frames are lost only with their connection
                } else {
                    leaveWire();
                }
                return;
            }
            waitOrTimeOut(link.cutUntilNs, now);
        }

        /** On a limited line, a running sender closes a connection that is not read, as the real transport does. */
        private void whilePaused(long untilNs, long now) {
            if (lane.queue.isLimited() && host.pausedUntilNs() <= now) {
                waitOrTimeOut(untilNs, now);
            } else {
                again(untilNs);
            }
        }

        private void leaveWire() {
            lane.inFlight--;
            lane.queue.onDelivered(bytes.length);
        }

        private void waitOrTimeOut(long untilNs, long now) {
            long timeoutNs = world.shape().get(Setting.CONNECTION_TIMEOUT_MS) * 1_000_000;
            if (untilNs - now <= timeoutNs) {
                again(untilNs);
                return;
            }
            world.after(timeoutNs, () -> {
                if (lane.connection == connection) {
                    lose(lane.target, "timed out");
                }
            });
        }

        private void again(long atNs) {
            lane.lastArrivalNs = Math.max(lane.lastArrivalNs, atNs);
            world.postpone(atNs, this); // later frames of the connection must not pass it
        }

        private void arrive(Endpoint other) {
            world.count(World.FRAME, lane.target);
            scratch.wrap(bytes);
            try {
                FrameCodec.checkFrame(scratch, 0, bytes.length, checksum);
            } catch (BadFrameException e) {
                lose(lane.target, "closed by the other side");
                return;
            }
            world.note(scratch.getInt(FrameCodec.CRC_OFFSET));
            other.host.heard(host);
            boolean early = !world.isScripted()
                    && isRaft(bytes)
                    && other.host.isUp()
                    && !other.host.disk().knowsIncarnationOf(host);
            long droppedBefore = early ? other.host.droppedFrames() : 0;
            try {
                other.requireListener().onFrame(host.toString(), scratch, 0, bytes.length);
            } catch (BadFrameException e) {
                if (PeerLinks.FORGOTTEN.equals(e.getMessage())) {
                    lose(lane.target, "closed by the other side");
                    return;
                }
                throw world.violated(Invariant.WELL_FORMED, "a frame of our own making is refused", e);
            }
            world.expect(
                    !early || other.host.droppedFrames() > droppedBefore,
                    Invariant.ISOLATION,
                    other.host + " hears " + host + " before it has noted which store it met");
            other.requireListener().onFramesEnd();
        }
    }
}
