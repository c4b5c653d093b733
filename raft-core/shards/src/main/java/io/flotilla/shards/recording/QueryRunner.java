package io.flotilla.shards.recording;

import io.flotilla.FlotillaException;
import io.flotilla.shards.partition.CallWatch;
import io.flotilla.shards.partition.MustWait;
import io.flotilla.shards.partition.OutsideLimits;
import io.flotilla.shards.partition.PartitionView;
import io.flotilla.shards.partition.Queries;
import io.flotilla.statemachine.NotYet;
import io.flotilla.statemachine.StopSignal;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Runs the queries of one group's entities, and logs their bugs. While a query of a key is slow, the key's further
 * queries throw {@link MustWait}, so that their callers repeat them. Thread safe.
 */
public final class QueryRunner implements Queries {
    private final long group;
    private final LeaderMachine application;
    private final CallWatch watch;
    private final HandlerHost host;
    private final SlowCalls slowCalls;
    private final FailureLog failures;

    public QueryRunner(long group, LeaderMachine application, CallWatch watch, HandlerHost host) {
        this.group = group;
        this.application = application;
        this.watch = watch;
        this.host = host;
        this.slowCalls = host.slowCalls();
        this.failures = new FailureLog(group, watch::nowMs);
    }

    @Override
    public byte @Nullable [] lookUp(byte[] query, PartitionView partition) throws Exception {
        byte[] key = partition.key();
        if (application.skips(query, key)) {
            return null;
        }
        SlowCalls.Turn turn = slowCalls.turnOf(key, true);
        if (turn instanceof SlowCalls.Turn.Waits) {
            throw new MustWait("an earlier query of the key is slow");
        } else if (turn instanceof SlowCalls.Turn.Fails hung) {
            throw new IllegalStateException(hung.reason());
        }
        RevocableView view = new RevocableView(partition.store());
        RunningCall running = new RunningCall(group, CallWatch.Kind.READ, key, watch.nowMs(), view, () -> {});
        HandlerThread thread = HandlerThread.enter(key, host.reachesOwnService(), host.mustWait());
        try {
            slowCalls.add(running);
            thread.requireOwnCall(Set.of());
            byte[] answer = application.lookup(query, partition.in(view));
            requireAnswerable(thread);
            return answer;
        } catch (FlotillaException.Rejected | FlotillaException.Unsupported | OutsideLimits | NotYet e) {
            requireAnswerable(thread);
            throw e;
        } catch (Exception | Error e) {
            requireAnswerable(thread);
            StopSignal.ofLookup().throwIfStopped(); // a scan that has ended early is no bug of the handler
            failures.log(CallWatch.Kind.READ, key, e);
            throw e;
        } finally {
            thread.leave();
            boolean isDetached = running.end();
            slowCalls.remove(running);
            if (!isDetached) {
                watch.end(CallWatch.Kind.READ, key, running.startMs);
            }
        }
    }

    private static void requireAnswerable(HandlerThread thread) {
        if (thread.mustWait()) {
            throw new MustWait("the query is left to a newer build");
        }
    }
}
