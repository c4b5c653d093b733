package io.flotilla.shards.recording;

import io.flotilla.FlotillaException;
import io.flotilla.shards.partition.CallWatch;
import io.flotilla.shards.partition.OutsideLimits;
import io.flotilla.shards.partition.PartitionView;
import io.flotilla.shards.partition.Queries;
import org.jspecify.annotations.Nullable;

/** Runs the queries of one group's entities, and logs their bugs. Thread safe. */
public final class QueryRunner implements Queries {
    private final LeaderMachine application;
    private final CallWatch watch;
    private final FailureLog failures;

    public QueryRunner(long group, LeaderMachine application, CallWatch watch) {
        this.application = application;
        this.watch = watch;
        this.failures = new FailureLog(group, watch::nowMs);
    }

    @Override
    public byte @Nullable [] lookUp(byte[] query, PartitionView partition) throws Exception {
        byte[] key = partition.key();
        HandlerThread thread = HandlerThread.enter(key);
        try {
            return watch.lookUp(application, query, partition);
        } catch (FlotillaException.Rejected | FlotillaException.Unsupported | OutsideLimits e) {
            throw e;
        } catch (Exception | Error e) {
            failures.log(CallWatch.Kind.READ, key, e);
            throw e;
        } finally {
            thread.leave();
        }
    }
}
