package io.flotilla.replica;

import io.flotilla.report.GroupLog;
import io.flotilla.request.LeaderCalls;
import io.flotilla.request.Measurements;
import io.flotilla.request.WaitingRoom;
import io.flotilla.snapshot.DiskSpace;
import io.flotilla.spi.LogDb;
import java.util.function.Supplier;

/**
 * The settings and parts of a host that all its replicas share. Thread safe.
 *
 * @param store the log store, for an apply task that joins a large command
 * @param maxPartBytes commands above this size are cut into parts of this size; only the simulator has a limit here
 * @param appliesOnStepWorker whether state machines run on the step worker's thread
 * @param leaderCalls the calls to other systems for which a planned transfer waits
 */
public record HostResources(
        String hostId,
        LogDb store,
        int maxPartBytes,
        boolean appliesOnStepWorker,
        Completions completions,
        Supplier<LeaderCalls> leaderCalls,
        DiskSpace diskSpace,
        WaitingRoom waitingRoom,
        Measurements metrics,
        GroupLog groupLog) {}
