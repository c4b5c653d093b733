package io.flotilla.engine;

import io.flotilla.config.EngineConfig;
import io.flotilla.replica.Completions;
import io.flotilla.replica.ProposalLimit;
import io.flotilla.spi.Clock;
import io.flotilla.spi.RandomSource;
import io.flotilla.spi.SnapshotStorage;
import io.flotilla.spi.Transport;
import java.util.function.Consumer;

/**
 * What the step workers of a host share.
 *
 * @param distantProposals limit of those whose groups have no replica here
 * @param hostNews tells other hosts now and then what concerns this whole host; called by one worker
 */
record EngineContext(
        EngineConfig config,
        Clock clock,
        RandomSource random,
        Transport transport,
        LogWriter logWriter,
        LogReader logReader,
        ApplyPool applyPool,
        ApplyPool readPool,
        SaveThreads saveThreads,
        SnapshotStorage snapshotStorage,
        Transfers transfers,
        Completions completions,
        StoreSilence storeSilence,
        ProposalLimit distantProposals,
        Pins pins,
        Consumer<Outbound> hostNews,
        GroupEvents events,
        AddressBook addresses) {
    Peers peers() {
        return new Peers(pins, addresses, transport);
    }
}
