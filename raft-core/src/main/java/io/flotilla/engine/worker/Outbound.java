package io.flotilla.engine.worker;

import io.flotilla.codec.FrameType;
import io.flotilla.codec.FrameWriter;
import io.flotilla.codec.HostMessage;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.HostResponse;
import io.flotilla.engine.flow.PeerLinks;
import io.flotilla.engine.flow.PeerSender;
import io.flotilla.model.internal.Message;
import io.flotilla.spi.FrameParts;
import io.flotilla.spi.Transport;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.agrona.collections.LongArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Batches the outgoing messages of one event-loop iteration into a few frames per peer, with a single flush. Callers
 * take credit from the {@link #sender} before they send anything large. Owned by the step worker.
 */
public final class Outbound {
    /** The frames that are being written for one host. */
    private static final class Lane {
        final String hostId;
        final PeerSender sender;
        final FrameWriter data = new FrameWriter();
        final FrameWriter control = new FrameWriter();
        final FrameWriter requests = new FrameWriter();
        /** Ids of the requests in the frame that is being written. */
        final LongArrayList requestIds = new LongArrayList();

        final FrameWriter responses = new FrameWriter();
        final FrameWriter host = new FrameWriter();

        /** Whether the last frame was dropped. Only the first of consecutive drops is reported. */
        boolean isDropping;

        Lane(String hostId, PeerSender sender) {
            this.sender = sender;
            this.hostId = hostId;
            data.begin(FrameType.MESSAGES);
            control.begin(FrameType.CONTROL);
            requests.begin(FrameType.REQUEST);
            responses.begin(FrameType.RESPONSE);
            host.begin(FrameType.HOST);
        }
    }

    private final Transport transport;
    private final PeerLinks links;
    private final LongSupplier clock;
    private final Runnable wake;
    private final FrameParts parts = new FrameParts();
    private final List<Lane> lanes = new ArrayList<>();
    /** Hosts for which a frame was dropped in this iteration. */
    private final List<String> dropped = new ArrayList<>();
    /** Requests that were dropped in this iteration. */
    private final LongArrayList unsent = new LongArrayList();

    private long messages;
    private long sentBytes;
    private boolean flushWanted;
    /** Whether the next flush drops the lanes of forgotten peers. Lanes are empty only after a flush. */
    private boolean cleanupDue;

    /**
     * The worker's thread during an iteration, otherwise null. It need not be volatile: another thread may read a stale
     * value, but never finds itself here.
     */
    private @Nullable Thread writing;

    /**
     * Creates the output of a worker whose iteration began at the time of {@code clock}. Any thread may run
     * {@code wake}.
     */
    public Outbound(PeerLinks links, LongSupplier clock, Runnable wake) {
        this.transport = links.transport();
        this.links = links;
        this.clock = clock;
        this.wake = wake;
    }

    public PeerLinks links() {
        return links;
    }

    /** The flow control for a host. */
    public PeerSender sender(String hostId) {
        return findLane(hostId).sender;
    }

    /** Runs the work that has waited for credit and now gets it. Returns the number of waiters that ran. */
    public int serveWaiters() {
        int count = 0;
        for (int i = 0; i < lanes.size(); i++) {
            count += lanes.get(i).sender.serveWaiters();
        }
        return count;
    }

    /** Whether work waits for credit. The worker must then run every few milliseconds. */
    public boolean hasWaiters() {
        for (int i = 0; i < lanes.size(); i++) {
            if (lanes.get(i).sender.hasWaiters()) {
                return true;
            }
        }
        return false;
    }

    /** Whether work waits for the credit of a host that has been silent for an election timeout. */
    public boolean waitsForSilentHost() {
        return lanes.stream()
                .anyMatch(lane -> lane.sender.hasWaiters()
                        && links.isSilent(lane.hostId, links.timings().electionTimeoutNs(), clock.getAsLong()));
    }

    /** Also frees the buffers of forgotten peers, at the end of this iteration. */
    public void removeObsoleteWaiters() {
        lanes.forEach(lane -> lane.sender.removeObsoleteWaiters());
        cleanupDue = true;
    }

    /** Asks a host for a receipt, which shows that it is alive and measures the round trip. */
    public void probe(String hostId) {
        flushWanted |= sender(hostId).probe();
    }

    /** Messages that this thread writes from now on are sent by the next {@link #flush}. */
    public void beginIteration() {
        writing = Thread.currentThread();
    }

    /** Whether the calling thread is the worker, within an iteration. Thread safe. */
    public boolean isInIteration() {
        return writing == Thread.currentThread();
    }

    public void send(String hostId, Message message) {
        Lane lane = lane(hostId);
        // An empty append tests whether the earlier ones have arrived, so it must not overtake them.
        boolean isData = message instanceof Message.Replicate;
        FrameWriter writer = isData ? lane.data : lane.control;
        if (!writer.add(message)) {
            sendFrame(lane, writer);
            writer.add(message);
        }
        if (isData && writer.length() >= lane.sender.frameBytes()) {
            sendFrame(lane, writer);
        }
    }

    public void send(String hostId, HostRequest request) {
        Lane lane = lane(hostId);
        if (!lane.requests.add(request)) {
            finishRequests(lane);
            lane.requests.add(request);
        }
        // These are not forwarded requests, so the router need not learn that they were dropped.
        if (!(request instanceof HostRequest.Sleep
                || request instanceof HostRequest.Echo
                || request instanceof HostRequest.QueryCheck)) {
            lane.requestIds.addLong(request.requestId());
        }
        if (lane.requests.length() >= lane.sender.frameBytes()) {
            sendFrame(lane, lane.data); // an Echo must stay behind the appends
            finishRequests(lane);
        }
    }

    public void send(String hostId, HostResponse response) {
        Lane lane = lane(hostId);
        if (!lane.responses.add(response)) {
            sendFrame(lane, lane.responses);
            lane.responses.add(response);
        }
        if (lane.responses.length() >= lane.sender.frameBytes()) {
            sendFrame(lane, lane.responses);
        }
    }

    public void send(String hostId, HostMessage message) {
        Lane lane = lane(hostId);
        if (!lane.host.add(message)) {
            sendFrame(lane, lane.host);
            lane.host.add(message);
        }
    }

    /** Ends the iteration, and passes all frames to the transport. */
    public void flush() {
        writing = null;
        for (int i = 0; i < lanes.size(); i++) {
            Lane lane = lanes.get(i);
            sendFrame(lane, lane.control);
            sendFrame(lane, lane.data);
            sendFrame(lane, lane.responses);
            finishRequests(lane);
            sendFrame(lane, lane.host);
            lane.sender.endIteration();
            flushWanted |= lane.sender.hasWaiters() && lane.sender.probe();
            flushWanted |= lane.sender.link().measureControl(clock.getAsLong());
        }
        if (cleanupDue) {
            cleanupDue = false;
            lanes.removeIf(lane -> !lane.sender.hasWaiters() && links.releaseIfForgotten(lane.hostId));
        }
        if (flushWanted) {
            flushWanted = false;
            transport.flush();
        }
    }

    /**
     * The hosts for which frames have started to be dropped since the last {@link #clearDropped}. A host that stays
     * down is listed once.
     */
    public List<String> hostsWithDrops() {
        return dropped;
    }

    /** Ids of the requests that were dropped since the last {@link #clearDropped}. */
    public LongArrayList unsentRequestIds() {
        return unsent;
    }

    /** Clears {@link #dropped} and {@link #unsent}. */
    public void clearDropped() {
        dropped.clear();
        unsent.clear();
    }

    private void finishRequests(Lane lane) {
        if (!sendFrame(lane, lane.requests)) {
            unsent.addAll(lane.requestIds);
        }
        lane.requestIds.clear();
    }

    /**
     * Sends the frame of {@code writer}, unless it is empty, and begins the next frame. Returns false if the frame was
     * dropped.
     */
    private boolean sendFrame(Lane lane, FrameWriter writer) {
        if (writer.isEmpty()) {
            return true;
        }
        writer.finish(parts);
        int length = parts.totalLength();
        boolean sent = parts.isControl() ? transport.send(lane.hostId, parts) : lane.sender.send(parts);
        sentBytes += sent ? length : 0;
        writer.begin(writer.type());
        if (sent) {
            flushWanted = true;
            lane.sender.link().countFrame(writer.type().isControl(), length);
        } else if (!lane.isDropping && !dropped.contains(lane.hostId)) {
            dropped.add(lane.hostId);
        }
        lane.isDropping = !sent;
        return sent;
    }

    /** The total length of the frames that the transport has accepted. */
    public long sentBytes() {
        return sentBytes;
    }

    /** The number of messages that were passed to {@code send}. */
    public long messageCount() {
        return messages;
    }

    /** Counts a message, and returns the outgoing frames for its host. */
    private Lane lane(String hostId) {
        messages++;
        return findLane(hostId);
    }

    /** There are few hosts, so a scan is faster than a map. */
    private Lane findLane(String hostId) {
        for (int i = 0; i < lanes.size(); i++) {
            if (lanes.get(i).hostId.equals(hostId)) {
                return lanes.get(i);
            }
        }
        Lane lane = new Lane(hostId, new PeerSender(links.acquire(hostId), clock, wake));
        lanes.add(lane);
        return lane;
    }
}
