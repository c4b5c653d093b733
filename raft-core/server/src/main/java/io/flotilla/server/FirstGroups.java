package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.NodeHost;
import io.flotilla.placement.PlacementConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Creates the servers' own group and the first groups of a new cluster. Any server can repeat that. Owned by the {@link
 * ServerAgent}'s thread.
 */
final class FirstGroups {
    private static final Duration ASK = Duration.ofSeconds(2);
    private static final Duration CREATE = Duration.ofSeconds(30);
    private static final int GROUPS_AT_ONCE = 256;

    private final ServerParts server;
    private final NodeHost host;
    private final int count;
    /** The last answer of each server. */
    private final Map<String, Hello> known = new TreeMap<>();

    FirstGroups(ServerParts server, int count) {
        this.server = server;
        this.host = server.host();
        this.count = count;
    }

    /** Returns the state afterwards, or throws a {@link FlotillaException} that says what it waits for. */
    ServiceState create(PlacementConfig config) {
        requireTurn(config);
        Await.get(host.groups().create(ReservedGroups.SERVERS, CREATE));
        ServerRecord record = server.identity().record();
        boolean hasGroups = known.values().stream().anyMatch(Hello::hasGroups);
        ServerRecord.Restore restore = record.restore();
        int version = restore == null ? agreedVersion() : restore.requiredVersion();
        ServiceState state =
                Await.get(new ServiceState(hasGroups ? 0 : count, false, record.backupId(), version, List.of())
                        .withCluster(record.clusterId())
                        .store(host, ASK));
        SortedMap<Long, GroupState> existing = Await.get(host.hooks().listAll(CREATE));
        inBatches(
                LongStream.rangeClosed(1, state.firstGroups())
                        .filter(id -> existing.getOrDefault(id, GroupState.CREATING) == GroupState.CREATING),
                id -> host.groups()
                        .create(id, CREATE)
                        .thenCompose(created -> version == 0
                                ? CompletableFuture.completedFuture(null)
                                : host.groups().requireVersion(id, version, CREATE)));
        // Release 0.7 creates the destroyed groups of a backup in order to destroy them, and may have been interrupted.
        inBatches(
                (restore == null ? List.<Long>of() : restore.destroyedGroups())
                        .stream()
                                .mapToLong(id -> id)
                                .filter(id -> existing.getOrDefault(id, GroupState.DESTROYED) != GroupState.DESTROYED),
                id -> host.groups().destroy(id, CREATE));
        return Await.get(new ServiceState(-1, true, "", 0, List.of()).store(host, ASK));
    }

    private void requireTurn(PlacementConfig config) {
        List<String> ids = new ArrayList<>(config.hosts().keySet());
        ids.removeIf(id -> !id.equals(server.id())
                && Objects.requireNonNull(config.hosts().get(id)).leaving());
        SortedMap<String, Hello> answers = Await.get(Hello.ask(server, ids));
        known.putAll(answers);
        // A bare host would run the application's state machine for the servers' own group.
        List<String> silent = ids.stream().filter(id -> !known.containsKey(id)).toList();
        if (!silent.isEmpty()) {
            throw new FlotillaException.Busy(
                    "hosts " + silent + " have not answered as servers; start or upgrade them");
        }
        // Only a restored server knows the rest of the backup.
        boolean restored =
                known.values().stream().anyMatch(hello -> !hello.backupId().isEmpty());
        answers.values().removeIf(hello -> restored && hello.backupId().isEmpty());
        if (answers.isEmpty() || !answers.firstKey().equals(server.id())) {
            throw new FlotillaException.Busy("the first groups are being created");
        }
    }

    private int agreedVersion() {
        return known.values().stream()
                .flatMap(hello -> Stream.ofNullable(hello.details()))
                .flatMap(details -> Stream.ofNullable(details.bootstrapStores()))
                .mapToInt(ServerRecord.BootstrapStores::requiredVersion)
                .max()
                .orElse(0);
    }

    private static void inBatches(LongStream ids, LongFunction<CompletableFuture<?>> step) {
        List<CompletableFuture<?>> running = new ArrayList<>();
        for (long id : ids.toArray()) {
            if (running.size() == GROUPS_AT_ONCE) {
                Await.get(running.remove(0));
            }
            running.add(step.apply(id));
        }
        running.forEach(Await::get);
    }
}
