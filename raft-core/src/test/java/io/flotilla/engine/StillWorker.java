package io.flotilla.engine;

import io.flotilla.config.EngineConfig;
import io.flotilla.config.Limits;
import io.flotilla.config.SnapshotLimits;
import io.flotilla.engine.flow.PeerLinks;
import io.flotilla.engine.identity.AddressBook;
import io.flotilla.engine.identity.DestroyedGroups;
import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.engine.log.LogBudget;
import io.flotilla.engine.log.LogReader;
import io.flotilla.engine.log.LogWriter;
import io.flotilla.engine.log.StoreStall;
import io.flotilla.engine.runtime.HostThreads;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.engine.runtime.StartWatch;
import io.flotilla.engine.runtime.ThreadRunner;
import io.flotilla.engine.snapshot.SnapshotResources;
import io.flotilla.engine.worker.GroupEvents;
import io.flotilla.replica.Completions;
import io.flotilla.report.GroupLog;
import io.flotilla.request.LeaderCalls;
import io.flotilla.request.Measurements;
import io.flotilla.request.MessageLimits;
import io.flotilla.request.RequestMemory;
import io.flotilla.snapshot.HostSnapshots;
import io.flotilla.spi.Clock;
import io.flotilla.spi.StoreCapacity;
import io.flotilla.spi.Transport;
import io.flotilla.testkit.CapturedTransport;
import io.flotilla.testkit.InMemoryDisk;
import io.flotilla.testkit.SeededRandom;
import io.flotilla.testkit.SnapshotDisk;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;

/** A step worker that has no thread yet. */
final class StillWorker {
    private StillWorker() {}

    static StepWorker make() throws Exception {
        return new StepWorker(0, context(new CapturedTransport()));
    }

    /** The context of host "h1", whose callbacks run on the calling thread. */
    static EngineContext context(Transport transport) throws Exception {
        Clock clock = () -> 1;
        SeededRandom random = new SeededRandom(1);
        LogWriter writer = new LogWriter(
                new InMemoryDisk().factory().open(Path.of("in-memory")),
                clock,
                event -> {},
                LogWriter.Companion.NONE,
                Measurements.OFF);
        Completions completions = new Completions(Runnable::run);
        HostThreads threads = new HostThreads(
                EngineConfig.DEFAULT, SnapshotLimits.DEFAULT, new ThreadRunner(clock, "still"), completions, clock);
        return new EngineContext(
                EngineConfig.DEFAULT,
                InternalLimits.PRODUCTION,
                new MessageLimits(Limits.MAX_PAYLOAD_BYTES, EngineConfig.DEFAULT.maxBytesInMemory()),
                clock,
                random,
                new PeerLinks(transport, clock, 1 << 20, 1),
                writer,
                new LogReader(new InMemoryDisk().factory().open(Path.of("in-memory")), clock),
                threads,
                new StartWatch(),
                new SnapshotResources(
                        SnapshotLimits.DEFAULT,
                        1 << 20,
                        16 << 20,
                        new HostSnapshots(new SnapshotDisk().open()),
                        Path.of("in-memory"),
                        threads.files,
                        clock),
                completions,
                new StoreStall(1),
                new RequestMemory(1 << 20, clock),
                new LogBudget(EngineConfig.DEFAULT, InternalLimits.PRODUCTION, () -> StoreCapacity.UNKNOWN),
                new PeerIncarnations("h1", 1, 0),
                outbound -> {},
                host -> false,
                GroupEvents.NONE,
                new AddressBook("h1", "h1:1", new CapturedTransport(), new TreeMap<>(), new TreeMap<>()),
                new DestroyedGroups(Map.of()),
                Measurements.OFF,
                new GroupLog(clock),
                new AtomicReference<>(LeaderCalls.NONE));
    }
}
