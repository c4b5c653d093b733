package io.flotilla.engine;

import io.flotilla.codec.HostMessage;
import io.flotilla.engine.worker.Control;
import io.flotilla.engine.worker.GroupEvents;
import io.flotilla.engine.worker.LeaderCounts;
import io.flotilla.engine.worker.WorkerEvent;
import io.flotilla.request.CallerFuture;
import io.flotilla.spi.Transport;
import io.flotilla.spi.WriteBatch;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Maps groups to a host's step workers, and sends commands to all workers. Thread safe. */
public final class StepWorkers {
    private final Transport transport;
    /** Filled before the transport and the agents start. */
    private final List<StepWorker> workers = new ArrayList<>();

    private GroupEvents events = GroupEvents.NONE;
    private volatile boolean draining;

    StepWorkers(Transport transport) {
        this.transport = transport;
    }

    void create(EngineContext context) {
        events = context.events();
        for (int i = 0; i < context.config().stepWorkers(); i++) {
            workers.add(new StepWorker(i, context));
        }
    }

    List<StepWorker> all() {
        return Collections.unmodifiableList(workers);
    }

    /** The step worker that owns a group. */
    public StepWorker of(long groupId) {
        return get(numberOf(groupId));
    }

    /**
     * Starts to move leaderships to other hosts. Completes on a thread for user code, with the groups that are still
     * led here.
     */
    public CompletableFuture<List<Long>> drain(long timeoutNs) {
        return drain(timeoutNs, true);
    }

    CompletableFuture<List<Long>> drain(long timeoutNs, boolean forCaller) {
        CompletableFuture<List<Long>> all = new CallerFuture<>();
        all.complete(List.of());
        draining = true;
        LeaderCounts counts = new LeaderCounts(events.leaderCounts());
        for (StepWorker worker : workers) {
            CompletableFuture<List<Long>> done = new CompletableFuture<>();
            all = all.thenCombine(
                    forCaller ? worker.relayToCaller(done) : done,
                    (some, more) ->
                            Stream.concat(some.stream(), more.stream()).sorted().toList());
            worker.submit(new Control.Drain(timeoutNs, counts, done));
        }
        return all;
    }

    /**
     * Stores the clocks of the replicas that have a deadline. Completes when they are durable or the store has failed.
     */
    CompletableFuture<?> saveClocks() {
        List<CompletableFuture<?>> all = new ArrayList<>();
        for (StepWorker worker : workers) {
            CompletableFuture<@Nullable Void> durable = new CompletableFuture<>();
            all.add(durable.handle((saved, failure) -> true));
            worker.submit(new Control.SaveClocks(durable));
        }
        return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new));
    }

    public void undrain() {
        draining = false;
        workers.forEach(worker -> worker.submit(new Control.Undrain()));
    }

    public boolean isDraining() {
        return draining;
    }

    /** Sends a message to a host, and dials it if there is no connection. */
    public void send(String hostId, HostMessage message) {
        get(0).post(new WorkerEvent.SendHostMessage(hostId, message));
    }

    /** Sends a message to every connected host. */
    public void broadcast(HostMessage message) {
        new TreeMap<>(transport.connections()).forEach((host, connection) -> {
            if (connection.connected()) {
                send(host, message);
            }
        });
    }

    /** Makes this host and all connected hosts delete their running replicas of a destroyed group. */
    public void announceDestroyed(long groupId, long groupUid) {
        HostMessage.Destroyed message = new HostMessage.Destroyed(groupId, groupUid);
        of(groupId).post(new WorkerEvent.Destroyed(message));
        broadcast(message);
    }

    int count() {
        return workers.size();
    }

    public StepWorker get(int number) {
        return workers.get(number);
    }

    /** The number of the step worker that owns a group. */
    public int numberOf(long groupId) {
        return workers.size() == 1 ? 0 : Math.floorMod((groupId * 0x9E3779B97F4A7C15L) >>> 32, workers.size());
    }

    void postToAll(WorkerEvent event) {
        for (StepWorker worker : workers) {
            worker.post(event);
        }
    }

    /** Writes a record of a group, in order with the group's other writes. Completes on a thread for user code. */
    public CompletableFuture<@Nullable Void> saveRecord(long groupId, WriteBatch.RecordWrite write) {
        return save(groupId, write);
    }

    /** Completes on a thread for user code when the group's earlier writes are durable. */
    public CompletableFuture<@Nullable Void> awaitWrites(long groupId) {
        return save(groupId, null);
    }

    private CompletableFuture<@Nullable Void> save(long groupId, WriteBatch.@Nullable RecordWrite write) {
        StepWorker owner = of(groupId);
        CompletableFuture<@Nullable Void> durable = new CompletableFuture<>();
        CompletableFuture<@Nullable Void> done = owner.relayToCaller(durable);
        owner.submit(new Control.Save(write, durable));
        return done;
    }

    /** Writes a host-wide metadata record. On a full disk, the write waits for space. */
    void saveRecord(WriteBatch.RecordWrite write, Runnable whenDurable) {
        CompletableFuture<@Nullable Void> durable = new CompletableFuture<>();
        var unused = durable.thenRun(whenDurable);
        get(0).submit(new Control.Save(write, durable));
    }

    /** Whether a worker that has not ended has been due to run since that time. */
    public boolean isAnyOverdueSince(long timeNs) {
        for (int i = 0; i < count(); i++) {
            if (get(i).isOverdueSince(timeNs) && !get(i).hasEnded()) {
                return true;
            }
        }
        return false;
    }
}
