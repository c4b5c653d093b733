package io.flotilla.engine.routing;

import io.flotilla.engine.routing.RequestTable.State;
import io.flotilla.engine.runtime.CallbackExecutor;
import io.flotilla.request.MemoryLimit;
import io.flotilla.request.Request;
import io.flotilla.request.RequestMemory;
import io.flotilla.request.RoutedRequest;
import java.util.List;
import java.util.function.Predicate;
import org.agrona.collections.LongHashSet;

/**
 * Takes memory back from groups without a leader. Their limits refuse new requests only once the groups count as
 * stalled, and a burst can fill the host's budget before that. Owned by the step worker.
 */
final class StalledRequests {
    private static final long INTERVAL_NS = 250_000_000L;
    private static final long URGENT_INTERVAL_NS = 50_000_000L;

    private final RequestTable table;
    private final RequestMemory memory;
    private final CallbackExecutor callbacks;
    private long checkedNs;

    StalledRequests(RequestTable table, RequestMemory memory, CallbackExecutor callbacks, long nowNs) {
        this.table = table;
        this.memory = memory;
        this.callbacks = callbacks;
        this.checkedNs = nowNs;
    }

    /** Fails waiting requests until the stalled groups are within their share. */
    void shed(long nowNs) {
        if (nowNs - checkedNs < (memory.isNearlyFull() ? URGENT_INTERVAL_NS : INTERVAL_NS)
                || !memory.isUnderPressure()) {
            return;
        }
        checkedNs = nowNs;
        // A group's last request goes last, because it finds out whether the group has recovered.
        LongHashSet seen = new LongHashSet();
        shedIf(request -> !seen.add(request.groupId()));
        shedIf(request -> true);
    }

    private void shedIf(Predicate<Request> eligible) {
        for (State state : List.of(State.WAITING_FOR_LEADER, State.LOOKING_UP_LEADER)) {
            for (RequestTable.Entry entry :
                    table.takeIf(state, each -> eligible.test(each.request()) && tryRelease(each.request(), state))) {
                callbacks.fail(
                        entry.request(), RoutingErrors.stalled(entry.request().groupId()));
            }
        }
    }

    private static boolean tryRelease(Request request, State state) {
        MemoryLimit limit = request instanceof RoutedRequest<?> routed ? routed.permit() : null;
        if (limit != null && state == State.WAITING_FOR_LEADER) {
            limit.onLeaderless();
        }
        if (limit == null || !limit.shouldShed()) {
            return false;
        }
        request.future().releasePermit();
        return true;
    }
}
