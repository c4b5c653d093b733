package io.flotilla.shards.move;

import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.machine.LeaderTask;
import io.flotilla.shards.machine.Step;
import java.util.HashMap;
import java.util.Map;

/**
 * Ends the holds of a group whose backup has died. A new leader starts each wait again. Used by one round at a time.
 */
public final class HoldExpiry {
    private final ShardScheduler scheduler;
    private final long limitMs;
    /** When this replica first saw each renewal. */
    private final Map<ShardState.Hold, Long> seenMs = new HashMap<>();

    public HoldExpiry(ShardScheduler scheduler, long limitMs) {
        this.scheduler = scheduler;
        this.limitMs = limitMs;
    }

    /** Returns the pause until the next check. */
    long endExpired(ShardCalls calls, long group, ShardState state) {
        seenMs.keySet().retainAll(state.holds);
        for (ShardState.Hold hold : state.holds) {
            if (scheduler.nowMs() - seenMs.computeIfAbsent(hold, any -> scheduler.nowMs()) >= limitMs) {
                seenMs.remove(hold);
                var unused =
                        calls.step(group, new Step.Hold(hold.id(), Step.Hold.Action.EXPIRE, hold.renewed()).encode());
            }
        }
        return state.isHeld() ? limitMs / 8 : LeaderTask.IDLE;
    }
}
