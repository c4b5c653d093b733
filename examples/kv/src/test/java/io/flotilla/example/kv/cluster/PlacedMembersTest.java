package io.flotilla.example.kv.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.example.kv.api.MemberChange;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.config.KvConfigException;
import io.flotilla.example.kv.config.KvConfigReader;
import io.flotilla.example.kv.members.AddressBook;
import io.flotilla.example.kv.members.MemberChanges;
import io.flotilla.fleet.HostCounter;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.StateMachineKind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Membership requests to a simulated host that holds the configuration. */
@Tag("slow")
class PlacedMembersTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final Stage stage = new Stage(2, 1, EngineConfig.forProcessors(2));

    @Test
    void storedJoinIsNotReportedAsFailedWhenThePollFails(@TempDir Path directory) throws KvConfigException {
        NodeHost host = startWithConfiguration();
        CompletableFuture<MemberChange> join = members(host, directory).join("h2:1", "h2", "");
        stage.setDelays(100); // the join then waits for h2 after it has stored the configuration
        assertThat(stage.runUntil(
                        () -> requireNonNull(host.placement().cached()).hosts().containsKey("h2"), 10_000))
                .isTrue();
        assertThat(join).isNotDone();

        host.close();

        MemberChange change = await(join);
        assertThat(change.state()).isEqualTo(MemberChange.State.IN_PROGRESS);
        assertThat(change.detail()).startsWith("its progress is unknown: ").contains("closed");
    }

    /** Starts h1 and h2, and returns h1, which is the only member. */
    private NodeHost startWithConfiguration() {
        stage.configure((id, config) ->
                config.placement(true).resolver(group -> new HostCounter(StateMachineKind.IN_MEMORY, 0).factory()));
        NodeHost host = stage.start("h1");
        stage.start("h2");
        host.placement().bootstrap(List.of("h1"));
        await(host.ready(Placement.METADATA_GROUP, TIMEOUT));
        await(host.placement()
                .update(
                        PlacementConfig.of(0, 1, 1, Map.of("h1", new PlacementConfig.Host("h1:1", "", false))),
                        TIMEOUT));
        return host;
    }

    private static PlacedMembers members(NodeHost host, Path directory) throws KvConfigException {
        KvConfig settings = KvConfigReader.read(
                List.of("--host.id=h1", "--data.dir=" + directory, "--members=h1=127.0.0.1:7001", "--groups=1"));
        AddressBook book = new AddressBook(host, Map.of("h1", "h1:1", "h2", "h2:1"));
        MemberChanges changes = new MemberChanges(host, "h1", 1, book, Runnable::run);
        ClusterConfig config = new ClusterConfig(
                settings,
                host,
                changes,
                new SessionWriter(host, new WritePause(TIMEOUT), new RestoredGroups(settings, host), TIMEOUT),
                Runnable::run);
        return new PlacedMembers(host, config, book, Runnable::run);
    }

    private <T> T await(CompletableFuture<T> future) {
        assertThat(stage.runUntil(future::isDone, 30_000)).isTrue();
        return future.join();
    }
}
