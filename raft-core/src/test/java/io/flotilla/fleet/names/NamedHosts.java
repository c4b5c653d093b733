package io.flotilla.fleet.names;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ClientAccess;
import io.flotilla.FlotillaException;
import io.flotilla.NamedGroups;
import io.flotilla.RecordedReplica;
import io.flotilla.config.EngineConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.CounterHosts;
import io.flotilla.placement.Placement;
import io.flotilla.request.Futures;
import io.flotilla.sim.ClientProcess;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.Stage;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Simulated hosts with the registry and {@link Tenant}s, and a client. The metadata group is on h1 to h3. */
final class NamedHosts extends CounterHosts {
    static final Duration TIMEOUT = Duration.ofSeconds(30);

    final Catalog catalog = new Catalog(this);
    final NamedGroups tenants;
    ClientAccess access = ClientAccess.admins(ClientAccess.ANY_CLIENT);

    NamedHosts(int hostCount, int replicas) {
        this(new Stage(6, 1, EngineConfig.DEFAULT), hostCount, replicas);
    }

    /** Three hosts whose state machines may call {@link Stage#block}. */
    static NamedHosts withSlowCalls() {
        Shape shape =
                Shape.plain().with(Setting.HOSTS, 6).with(Setting.CPU_US, 0).with(Setting.UPDATE_US, 1);
        return new NamedHosts(new Stage(shape, 1, EngineConfig.DEFAULT, InternalLimits.PRODUCTION), 3, 3);
    }

    private NamedHosts(Stage stage, int hostCount, int replicas) {
        super(stage, true, 2 * TIMEOUT.toMillis());
        machines = host -> Tenant.FACTORY;
        settings = config -> config.clients(request -> access.check(request));
        List<String> ids = List.of("h1", "h2", "h3", "h4", "h5").subList(0, hostCount);
        ids.forEach(this::open);
        await(catalog.found(ids, replicas));
        tenants = NamedGroups.of(newClient().client());
    }

    ClientProcess newClient() {
        return stage.startClient("h6", List.of("h1:1", "h2:1", "h3:1"), config -> {});
    }

    /** Returns the id of the new group. */
    long create(String name, String... words) {
        long groupId = await(tenants.create(name, TIMEOUT));
        for (String word : words) {
            await(tenants.propose(name, Tenant.word(word), TIMEOUT));
        }
        return groupId;
    }

    List<String> words(String name) {
        return Tenant.State.of(await(tenants.query(name, new byte[0], TIMEOUT))).words();
    }

    /** The application's groups of which a running host has a replica. */
    List<Long> storedGroups() {
        return stage.hosts().values().stream()
                .flatMap(host -> host.groups().recorded().stream())
                .map(RecordedReplica::groupId)
                .filter(id -> id != Placement.METADATA_GROUP)
                .distinct()
                .toList();
    }

    List<String> hostsOf(long groupId) {
        return stage.hosts().keySet().stream()
                .filter(id -> stage.host(id).groups().uid(groupId) != 0)
                .toList();
    }

    String statuses() {
        return stage.hosts().values().stream().map(host -> host.status()).collect(Collectors.joining("\n"));
    }

    FlotillaException failure(CompletableFuture<?> call) {
        until(call::isDone);
        assertThat(call).isCompletedExceptionally();
        return Futures.toFlotillaException(Objects.requireNonNull(
                call.<@Nullable Throwable>handle((result, cause) -> cause).join()));
    }
}
