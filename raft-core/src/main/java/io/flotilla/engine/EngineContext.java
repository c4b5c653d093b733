package io.flotilla.engine;

import io.flotilla.config.EngineConfig;
import io.flotilla.model.KnownStores;
import io.flotilla.replica.Completions;
import io.flotilla.replica.ProposalLimit;
import io.flotilla.spi.Clock;
import io.flotilla.spi.RandomSource;
import io.flotilla.spi.SnapshotStorage;
import io.flotilla.spi.Transport;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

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
    /** The hosts that were met, with their stores and addresses. */
    KnownStores stores() {
        return pins.stores().at(addresses.addresses());
    }

    /** A host whose release knows no changes of members, and which is connected or one of {@code members}; null if there is none. */
    @Nullable
    String olderHost(Set<String> members) {
        if (pins.allAreNew()) {
            return null;
        }
        for (String host : pins.older()) {
            Transport.ConnectionInfo connection = transport.connections().get(host);
            if (members.contains(host) || (connection != null && connection.connected())) {
                return host;
            }
        }
        return null;
    }
}
