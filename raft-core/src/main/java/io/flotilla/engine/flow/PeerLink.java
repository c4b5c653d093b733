package io.flotilla.engine.flow;

import io.flotilla.PeerInfo;
import io.flotilla.codec.Receipt;
import io.flotilla.config.Limits;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.FrameParts;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The credit for the data that all step workers send to one peer. Thread safe.
 *
 * <pre>
 *   reserved ── send ──▶ in flight ── receipt, or a new connection ──▶ free
 * </pre>
 *
 * <p>Receipts are cumulative, so a lost frame or receipt leaks nothing. Any credit permits a message of any size.
 * The same receipts drive the {@link ControlWindow}.
 */
public final class PeerLink {
    /** Each priority may use the window divided by this, even if the other has filled it. */
    private static final int SHARE_DIVISOR = 4;

    /** While senders wait, a receipt is requested at this interval, in case one was lost. */
    private static final long REPEAT_NS = 100_000_000;

    private static final long ROUND_TRIP_PERIOD_NS = 2_000_000_000;

    /** The bytes of one priority, and the step workers that wait with it, in order. */
    private static final class Account {
        final List<PeerSender> waiting = new ArrayList<>(0);
        long reserved;
        long sent;
        long confirmed;

        long used() {
            return reserved + sent - confirmed;
        }
    }

    private final String hostId;
    private final PeerLinks host;
    private final Account fresh = new Account();
    private final Account bulk = new Account();
    /** Holds negated values, and so the minimum. */
    private final RecentMaximum roundTrips = new RecentMaximum();

    private final ControlWindow control;

    private SendWindow window = new SendWindow();
    private long connection;
    /** The position and the time of the last request for a receipt. */
    private long requestedBytes;

    private long requestedNs;
    private boolean awaitsReceipt;
    private long awaitedSinceNs;
    /** No credit is given until this position has a receipt; negative if the window is not draining. */
    private long drainToBytes = -1;

    private long resentBytes;
    /** Whether {@link #measureControl} may have work. It spares a quiet link the lock. */
    private volatile boolean watchesControl;

    /** False until the peer's first handshake. Its credit is unlimited until then, because nothing can be sent. */
    private volatile boolean sendsReceipts;

    private volatile long roundTripNs;
    private volatile long lastRoundTripNs;

    PeerLink(String hostId, PeerLinks host, long firstConnection) {
        this.hostId = hostId;
        this.host = host;
        this.connection = firstConnection;
        this.control = new ControlWindow(host.timings(), host.nowNs());
        this.requestedNs = host.nowNs() - REPEAT_NS;
    }

    void onHandshake() {
        sendsReceipts = true;
    }

    /** The shortest recent round trip; 0 if it is unknown. */
    public long roundTripNs() {
        return roundTripNs;
    }

    /** The round trip of the last receipt, including its time in queues. */
    public long lastRoundTripNs() {
        return lastRoundTripNs;
    }

    // ---- credit -----------------------------------------------------------------------------------------------------

    /** The bytes that the sender may use now. A frame is set aside for each step worker that is ahead of it. */
    synchronized long credit(PeerSender sender, Priority priority, long nowNs) {
        if (!sendsReceipts) {
            return Long.MAX_VALUE;
        }
        if (drainToBytes >= 0) {
            return 0;
        }
        long windowBytes = window.bytes(nowNs);
        long free = windowBytes
                - fresh.used()
                - bulk.used()
                - (priority == Priority.BULK ? setAside(fresh, null, nowNs) : 0);
        Account account = account(priority);
        return Math.max(free, windowBytes / SHARE_DIVISOR - account.used()) - setAside(account, sender, nowNs);
    }

    private long setAside(Account account, @Nullable PeerSender sender, long nowNs) {
        long bytes = 0;
        for (int i = 0; i < account.waiting.size() && !account.waiting.get(i).equals(sender); i++) {
            bytes += account.waiting.get(i).isRunning(nowNs) ? window.frameBytes(nowNs) : 0;
        }
        return bytes;
    }

    synchronized boolean tryReserve(PeerSender sender, Priority priority, long bytes, long nowNs) {
        boolean granted = credit(sender, priority, nowNs) > 0;
        account(priority).reserved += granted ? bytes : 0;
        return granted;
    }

    /** Reserves bytes regardless of the credit, or releases them if the number is negative. */
    synchronized void reserve(Priority priority, long bytes) {
        account(priority).reserved += bytes;
    }

    synchronized int frameBytes(long nowNs) {
        return sendsReceipts ? window.frameBytes(nowNs) : Limits.MAX_FRAME_BYTES;
    }

    /** Moves a step worker to the end of the line, or out of it. */
    synchronized void setWaiting(PeerSender sender, Priority priority, boolean waits, long nowNs) {
        account(priority).waiting.remove(sender);
        wakeSenders(nowNs);
        if (waits) {
            account(priority).waiting.add(sender);
        }
    }

    private void wakeSenders(long nowNs) {
        wakeSenders(Priority.FRESH, nowNs);
        wakeSenders(Priority.BULK, nowNs);
    }

    private void wakeSenders(Priority priority, long nowNs) {
        for (PeerSender sender : account(priority).waiting) {
            if (credit(sender, priority, nowNs) > 0) {
                sender.wake();
            }
        }
    }

    private Account account(Priority priority) {
        return priority == Priority.FRESH ? fresh : bulk;
    }

    // ---- control traffic --------------------------------------------------------------------------------------------

    /** Whether such work must wait, because control traffic congests the link. */
    public synchronized boolean refuses(Turn turn, long nowNs) {
        return sendsReceipts && control.refuses(turn, nowNs);
    }

    /** Counts work that starts now, even if the link {@link #refuses} it. */
    public synchronized void take(Turn turn, long nowNs) {
        control.take(turn, nowNs);
    }

    /** Counts a frame that was sent to the peer, or has arrived from it. */
    public synchronized void countFrame(boolean isControl, int bytes) {
        control.onFrame(isControl, bytes);
        watchesControl = sendsReceipts && (watchesControl || control.isBusy());
    }

    /** Watches for congestion. Call after an iteration's frames. If it returns true, flush the transport. */
    public boolean measureControl(long nowNs) {
        if (!watchesControl) {
            return false;
        }
        synchronized (this) {
            control.checkRound(nowNs);
            if (control.isActive(nowNs)) {
                host.onCongested(control.activeUntilNs());
            }
            watchesControl = sendsReceipts && (control.isActive(nowNs) || control.isBusy());
            return watchesControl && (control.needsRoundNow() ? requestReceipt(inFlightBytes()) : probe(nowNs));
        }
    }

    // ---- frames and receipts ----------------------------------------------------------------------------------------

    /**
     * Passes a data frame to the transport, and releases the bytes that were reserved for it. False if it was dropped.
     */
    synchronized boolean send(FrameParts frame, long freshBytes, long bulkBytes, long nowNs) {
        fresh.reserved -= freshBytes;
        bulk.reserved -= bulkBytes;
        if (!host.transport().send(hostId, frame)) {
            return false;
        }
        if (sendsReceipts) {
            bulk.sent += bulkBytes;
            fresh.sent += frame.totalLength() - bulkBytes;
            if (sentBytes() - requestedBytes >= window.frameBytes(nowNs) / 2) {
                requestReceipt(inFlightBytes());
                window.onBusy(requestedNs - nowNs, requestedNs);
            }
        }
        return true;
    }

    /** Lets the next {@link #probe} through, even if one was sent just before this connection. */
    synchronized void onConnected(long nowNs) {
        reset();
        requestedNs = nowNs - REPEAT_NS;
    }

    /** Requests a receipt, unless that has just been done. If it returns true, flush the transport. */
    synchronized boolean probe(long nowNs) {
        return sendsReceipts && nowNs - requestedNs >= REPEAT_NS && requestReceipt(inFlightBytes());
    }

    private boolean requestReceipt(long inFlightBytes) {
        requestedBytes = sentBytes();
        requestedNs = host.nowNs();
        Receipt.Request request =
                new Receipt.Request(connection, requestedBytes, bulk.sent, inFlightBytes, requestedNs);
        boolean sent = host.transport().send(hostId, request.encode());
        if (sent) {
            control.onReceiptRequested(requestedNs);
        }
        if (sent && !awaitsReceipt) {
            awaitsReceipt = true;
            awaitedSinceNs = requestedNs;
            window.onWaitStarted(requestedNs);
        }
        return sent;
    }

    /** Returns credit. If it returns true, flush the transport. */
    synchronized boolean onReceipt(Receipt receipt) throws BadFrameException {
        Receipt.Request request = receipt.request();
        if (request.connection() != connection) {
            return false;
        }
        long freshBytes = request.sentBytes() - request.bulkBytes();
        if (freshBytes > fresh.sent
                || request.bulkBytes() > bulk.sent
                || request.inFlightBytes() > request.sentBytes()
                || request.sentNs() - requestedNs > 0) {
            throw new BadFrameException("confirmed data that was never sent (" + request.sentBytes() + " bytes; "
                    + sentBytes() + " were sent)");
        }
        if (freshBytes < fresh.confirmed || request.bulkBytes() < bulk.confirmed) {
            return false;
        }
        long nowNs = host.nowNs();
        fresh.confirmed = freshBytes;
        bulk.confirmed = request.bulkBytes();
        awaitsReceipt = request.sentNs() != requestedNs;
        awaitedSinceNs = nowNs;
        lastRoundTripNs = Math.max(1, nowNs - request.sentNs());
        roundTrips.add(-lastRoundTripNs, ROUND_TRIP_PERIOD_NS, nowNs);
        roundTripNs = -roundTrips.get(nowNs);
        control.onReceipt(request.sentNs(), roundTripNs, nowNs);
        window.onReceipt(receipt, host.maxWindowBytes(hostId), host.timings().maxQueueingDelayNs(), nowNs);
        window.onWaitStarted(nowNs);
        boolean requested = advanceDrain(request.sentBytes(), nowNs);
        wakeSenders(nowNs);
        return requested;
    }

    private boolean advanceDrain(long confirmedBytes, long nowNs) {
        boolean starts =
                drainToBytes < 0 && !(fresh.waiting.isEmpty() && bulk.waiting.isEmpty()) && window.tryStartDrain(nowNs);
        drainToBytes = starts ? sentBytes() : drainToBytes;
        if (drainToBytes >= 0 && confirmedBytes >= drainToBytes) {
            drainToBytes = -1;
            return requestReceipt(0);
        }
        return starts && requestReceipt(inFlightBytes());
    }

    /** Forgets the data in flight, because the connection has broken or is new. */
    synchronized void reset() {
        connection++;
        control.onConnectionChanged();
        window = new SendWindow();
        for (Account account : List.of(fresh, bulk)) {
            account.sent = 0;
            account.confirmed = 0;
        }
        requestedBytes = 0;
        awaitsReceipt = false;
        drainToBytes = -1;
        wakeSenders(host.nowNs());
    }

    private long sentBytes() {
        return fresh.sent + bulk.sent;
    }

    private long inFlightBytes() {
        return sentBytes() - fresh.confirmed - bulk.confirmed;
    }

    // ---- monitoring -------------------------------------------------------------------------------------------------

    /** Counts the bytes of entries that are sent a second time. */
    public synchronized void onResent(long bytes) {
        resentBytes += bytes;
    }

    /** How long a receipt has been outstanding without any arriving; 0 if none is. */
    synchronized long unconfirmedNs(long nowNs) {
        return awaitsReceipt ? nowNs - awaitedSinceNs : 0;
    }

    /** The credit that is reserved and, if the peer can answer, the credit whose receipt is due. */
    synchronized long heldBytes(boolean isResponsive) {
        return fresh.reserved + bulk.reserved + (isResponsive ? requestedBytes - fresh.confirmed - bulk.confirmed : 0);
    }

    synchronized PeerInfo info(long nowNs) {
        int waiting = Stream.concat(fresh.waiting.stream(), bulk.waiting.stream())
                .distinct()
                .mapToInt(PeerSender::waitingCount)
                .sum();
        return sendsReceipts
                ? new PeerInfo(roundTripNs, window.bytes(nowNs), fresh.used() + bulk.used(), waiting, resentBytes)
                : new PeerInfo(0, 0, 0, 0, resentBytes);
    }
}
