package io.flotilla.fleet.requests;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.Routing;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.HostCounter;
import io.flotilla.model.Compression;
import io.flotilla.model.DamagedBlocks;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.MemberSpec;
import io.flotilla.spi.LogDb;
import io.flotilla.statemachine.StateMachineKind;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compression of log entries and snapshots, through the public API. */
class CompressionTest {
    private final Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY).create(1, 3);

    @Test
    void compressedEntriesSurviveARestartAndReachALaggingHost() {
        byte[] command = new byte[100_000];
        fleet.crash(3);
        fleet.await(fleet.host(4).groups().setCompression(1, Compression.LZ4, TIMEOUT));
        long index = fleet.await(fleet.host(1).sessions().propose(1, command, TIMEOUT))
                .index();
        fleet.restart(1);
        fleet.restart(2);
        fleet.start(3);
        assertThat(fleet.count(3)).isEqualTo(1L);
        assertThat(fleet.host(3).reads().log(1, index, 1).get(0).command()).isEqualTo(command);
        fleet.await(fleet.host(3).propose(1, command, TIMEOUT, Routing.FORWARD));
        assertThat(fleet.count(3)).isEqualTo(2L);
        assertThat(fleet.host(3).info().counters().get("log_bytes")).isLessThan(5_000);

        fleet.await(fleet.host(3).groups().setCompression(1, Compression.NONE, TIMEOUT));
        fleet.await(fleet.host(3).propose(1, command, TIMEOUT, Routing.FORWARD));
        assertThat(fleet.count(3)).isEqualTo(3L);
        assertThat(fleet.host(3).info().counters().get("log_bytes")).isGreaterThan(100_000);
    }

    private CompletableFuture<?> set(int host, Compression compression) {
        return fleet.host(host).groups().setCompression(1, compression, TIMEOUT);
    }

    private GroupFeatures features(int host) {
        fleet.count(host);
        return fleet.host(host).info(1).membership().features();
    }

    @Test
    void otherFeaturesDoNotRecordCompression() {
        fleet.await(fleet.host(1).openSession(1, TIMEOUT));
        assertThat(features(1).supports(GroupFeatures.COMPRESSION)).isFalse();
    }

    @Test
    void idleGroupAcceptsAndKeepsTheSetting() {
        awaitAsleep();
        fleet.await(set(4, Compression.LZ4));
        awaitAsleep();
        fleet.await(fleet.host(2).propose(1, new byte[100_000], TIMEOUT, Routing.FORWARD));
        assertThat(fleet.count(3)).isEqualTo(1L);
        assertThat(fleet.host(3).info().counters().get("log_bytes")).isLessThan(5_000);
    }

    private void awaitAsleep() {
        fleet.stage.runFor(60_000);
        assertThat(fleet.host(1).info().counters()).containsEntry("replicas_asleep", 1L);
    }

    @Test
    void concurrentCallsCompleteAndKeepOtherSettings() {
        fleet.await(CompletableFuture.allOf(
                set(1, Compression.LZ4),
                set(2, Compression.LZ4),
                fleet.host(3).groups().setLease(1, Fleet.SHORT, TIMEOUT),
                fleet.host(1).groups().setMember(1, "h4", MemberSpec.witness(""), TIMEOUT)));
        assertThat(features(1).compression()).isEqualTo(Compression.LZ4);

        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            calls.add(fleet.host(1 + i % 3).propose(1, new byte[1_000], TIMEOUT, Routing.FORWARD));
            calls.add(set(1 + i % 3, i % 2 == 0 ? Compression.NONE : Compression.LZ4));
        }
        calls.forEach(fleet::await);
        assertThat(features(1)).isEqualTo(features(2)).isEqualTo(features(3));
        assertThat(features(1).leaseMs()).isEqualTo(Fleet.SHORT.toMillis());
        assertThat(fleet.count(3)).isEqualTo(6L);
    }

    @Test
    void corruptBlockFailsALogReadWithATypedError() {
        long index = fleet.write(1).index();
        damageReadsOfLeader();
        assertThatThrownBy(() -> fleet.host(1).reads().log(1, index, 1))
                .isInstanceOf(FlotillaException.Unavailable.class)
                .hasMessageContaining("cannot read its log");
    }

    @Test
    void slicingACorruptBlockFailsOnlyThatReplica() {
        fleet.create(2, 1).write(3);
        fleet.crash(3);
        fleet.write(1);
        damageReadsOfLeader();
        fleet.start(3);
        assertThat(fleet.count(3)).isEqualTo(2L);
        assertThat(fleet.host(1).health().toString()).contains("cannot be decompressed");
        fleet.await(fleet.host(1).propose(2, Fleet.COMMAND, TIMEOUT, Routing.FORWARD));
    }

    /** Restarts h1 as the leader. Each later read of its log returns a corrupt block that starts one entry early. */
    private void damageReadsOfLeader() {
        AtomicBoolean damaged = new AtomicBoolean();
        restartWithDamagedReads(damaged, 1);
        fleet.count(1);
        fleet.await(fleet.host(1).transferLeadership(1, 1, TIMEOUT));
        fleet.count(1);
        damaged.set(true);
    }

    private void restartWithDamagedReads(AtomicBoolean damaged, int entriesEarly) {
        fleet.stage.wrapStores((host, factory) -> directory -> {
            LogDb store = factory.open(directory);
            InvocationHandler handler = (proxy, method, arguments) -> {
                Object result = method.invoke(store, arguments);
                if (damaged.get()
                        && host.equals("h1")
                        && method.getName().equals("read")
                        && result instanceof List<?> blocks
                        && blocks.get(0) instanceof EntryBlock first) {
                    return List.of(DamagedBlocks.compressed(first.firstIndex() - entriesEarly, first.term()));
                }
                return result;
            };
            return (LogDb) Proxy.newProxyInstance(LogDb.class.getClassLoader(), new Class<?>[] {LogDb.class}, handler);
        });
        fleet.restart(1);
    }

    @Test
    void applyingACorruptBlockReportsTheLogAndTheRemedy() {
        fleet.write(1);
        restartWithDamagedReads(new AtomicBoolean(true), 0);
        fleet.stage.runFor(5_000);
        assertThat(fleet.host(1).health().toString())
                .contains("the log is corrupt", "Groups.rebuild")
                .doesNotContain("state machine failed");
    }

    @Test
    void compressedSnapshotIsTransferredAndImported(@TempDir Path directory) {
        Fleet large = new Fleet(StateMachineKind.IN_MEMORY);
        large.machines = (host, group) -> new HostCounter(StateMachineKind.IN_MEMORY, 3_000_000).factory();
        large.create(1, 3);
        large.await(large.host(1).groups().setCompression(1, Compression.LZ4, TIMEOUT));
        large.write(1);
        large.compact(1, 2, 3);
        large.rebuild(3);
        assertThat(large.count(3)).isEqualTo(1L);
        Path file = directory.resolve("export");
        large.host(3).exportSnapshot(1, file);
        assertThat(file.toFile().length()).isLessThan(30_000);
        large.host(4)
                .groups()
                .importSnapshot(GroupConfig.founding(2, 1, Map.of(1L, "h4")), file, large.factory("h4", 2));
        assertThat(large.await(large.host(4).read(2, "count", TIMEOUT))).isEqualTo(1L);
    }
}
