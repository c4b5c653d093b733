package io.flotilla.api;

import static io.flotilla.api.ListMachines.HEADER_BYTES;
import static io.flotilla.api.ListMachines.QUERY;
import static io.flotilla.api.ModelledCluster.SHORT_TIMEOUT;
import static io.flotilla.api.ModelledCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException.DeadlineExceeded;
import io.flotilla.FlotillaException.LeadershipLost;
import io.flotilla.FlotillaException.LogCompacted;
import io.flotilla.FlotillaException.LookupFailed;
import io.flotilla.FlotillaException.NoLeader;
import io.flotilla.FlotillaException.PayloadTooBig;
import io.flotilla.FlotillaException.WitnessReplica;
import io.flotilla.LogEntry;
import io.flotilla.NodeHost;
import io.flotilla.ProposalResult;
import io.flotilla.Reads;
import io.flotilla.ReplicaRole;
import io.flotilla.api.ListMachines.ByteQuery;
import io.flotilla.api.ModelledCluster.HostState;
import io.flotilla.config.Limits;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Routed queries, lease reads, reads at an index and log reads. */
final class ReadOperations {
    static final List<Operation> ALL = List.of(
            new Operation("byte query", 5, ReadOperations::byteQuery),
            new Operation("invalid byte query", 2, ReadOperations::invalidByteQuery),
            new Operation("set lease", 4, ReadOperations::setLease),
            new Operation("lease read", 4, ReadOperations::leaseRead),
            new Operation("lease read on an isolated leader", 4, ReadOperations::leaseReadWhileIsolated),
            new Operation("read at an index", 4, ReadOperations::atIndex),
            new Operation("read the log", 4, ReadOperations::log),
            new Operation("read on a witness", 3, ReadOperations::onWitness));

    /** Documented by {@code Reads.log}. */
    private static final int ENTRY_OVERHEAD_BYTES = 64;

    private ReadOperations() {}

    private static void assertCurrent(Step step, CompletableFuture<@Nullable Object> read) {
        assertThat(ListMachines.ids(step.cluster.await(read))).isEqualTo(step.group.data);
    }

    private static void byteQuery(Step step) {
        NodeHost host = step.on(step.proposer(), "read with byte queries");
        assertCurrent(step, host.read(step.group.id, ByteQuery.IDS.bytes(), TIMEOUT));
        assertThat(step.cluster.await(host.read(step.group.id, ByteQuery.NULL_ANSWER.bytes(), TIMEOUT)))
                .isNull();
    }

    private static void invalidByteQuery(Step step) {
        ModelledCluster cluster = step.cluster;
        long group = step.group.id;
        NodeHost host = step.on(
                step.pickHost(each -> cluster.routes(step.group, each) && !cluster.serves(step.group, each)),
                "invalid byte queries");
        cluster.assertRefused(
                PayloadTooBig.class, () -> host.read(group, new byte[Limits.MAX_PAYLOAD_BYTES + 1], TIMEOUT));
        cluster.assertRefused(PayloadTooBig.class, () -> host.read(group, ByteQuery.OVERSIZED_ANSWER.bytes(), TIMEOUT));
        cluster.assertRefused(LookupFailed.class, () -> host.read(group, ByteQuery.OBJECT_ANSWER.bytes(), TIMEOUT));
        cluster.assertRefused(
                LookupFailed.class, () -> host.read(group, new byte[step.pick(List.of(0, 70_000))], TIMEOUT));
    }

    private static void setLease(Step step) {
        int leaseMs = step.pick(List.of(0, 1, 800, 3_000));
        step.cluster.await(step.on(step.proposer(), "setLease " + leaseMs)
                .groups()
                .setLease(step.group.id, Duration.ofMillis(leaseMs), TIMEOUT));
        step.group.leaseMs = leaseMs;
        MembershipOperations.check(step.cluster, step.group, step.anyHost());
    }

    private static void leaseRead(Step step) {
        DataOperations.write(step.cluster, step.group, step.proposer(), HEADER_BYTES);
        assertCurrent(
                step,
                step.on(step.anyHost(), "lease read").reads().withLease(step.group.id, ByteQuery.IDS.bytes(), TIMEOUT));
    }

    /** The leader answers alone while its lease lasts, and no longer once another leader is elected. */
    private static void leaseReadWhileIsolated(Step step) {
        ModelledCluster cluster = step.cluster;
        String leader = cluster.leader(step.group);
        step.require(step.group.leaseMs > 5 * ModelledCluster.LAG_MS && HostOperations.isExpendable(cluster, leader));
        Reads reads = step.on(leader, "lease reads").reads();
        for (int i = 0; i < 5; i++) {
            assertCurrent(step, reads.withLease(step.group.id, QUERY, TIMEOUT));
            cluster.stage.runFor(ModelledCluster.LAG_MS);
        }
        cluster.setState(leader, HostState.ISOLATED);
        assertCurrent(step, reads.withLease(step.group.id, QUERY, TIMEOUT));
        cluster.awaitUntil("another leader is elected", () -> cluster.serves(step.group, cluster.leader(step.group)));
        assertThat(cluster.failure(() -> reads.withLease(step.group.id, QUERY, SHORT_TIMEOUT)))
                .isInstanceOfAny(NoLeader.class, DeadlineExceeded.class, LeadershipLost.class);
    }

    private static void atIndex(Step step) {
        long index = DataOperations.write(step.cluster, step.group, step.proposer(), HEADER_BYTES)
                .index();
        Reads reads = step.on(step.member(), "read at index " + index).reads();
        CompletableFuture<@Nullable Object> unreached =
                reads.atIndex(step.group.id, index + 1_000, QUERY, Duration.ofMillis(300));
        assertCurrent(step, reads.atIndex(step.group.id, index, QUERY, TIMEOUT));
        assertCurrent(step, reads.atIndex(step.group.id, 0, QUERY, TIMEOUT));
        step.cluster.assertRefused(DeadlineExceeded.class, () -> unreached);
    }

    private static void log(Step step) {
        long group = step.group.id;
        ProposalResult last = DataOperations.write(step.cluster, step.group, step.proposer(), HEADER_BYTES);
        int maxBytes = step.pick(List.of(1, 300, 64 << 20));
        NodeHost host = step.on(step.member(), "read the log in pages of " + maxBytes + " bytes");
        assertCurrent(step, host.read(group, QUERY, TIMEOUT));
        long first = host.info(group).firstIndex();
        if (first > 1) {
            step.cluster.covered.add("compacted log");
            assertThat(step.cluster.failure(() -> host.reads().log(group, first - 1, maxBytes)))
                    .isInstanceOfSatisfying(
                            LogCompacted.class, e -> assertThat(e.firstIndex()).isEqualTo(first));
        }
        List<LogEntry> entries = new ArrayList<>();
        while (first + entries.size() <= last.index()) {
            List<LogEntry> page = host.reads().log(group, first + entries.size(), maxBytes);
            assertThat(page).isNotEmpty();
            if (page.size() > 1) {
                assertThat(page.stream()
                                .mapToInt(entry -> ENTRY_OVERHEAD_BYTES + entry.command().length)
                                .sum())
                        .isLessThanOrEqualTo(maxBytes);
            }
            for (LogEntry entry : page) {
                assertThat(entry.index()).isEqualTo(first + entries.size());
                entries.add(entry);
            }
        }
        assertThat(host.reads().log(group, last.index() + 1_000, maxBytes)).isEmpty();
        if (first <= last.index()) {
            LogEntry entry = entries.get((int) (last.index() - first));
            assertThat(entry.term()).isEqualTo(last.term());
            assertThat(entry.command())
                    .isEqualTo(ListMachines.command(step.group.data.get(step.group.data.size() - 1), HEADER_BYTES, 0));
        }
        checkCommands(step.group, entries, first == 1);
    }

    /** The plain commands must be the end of the model's. Session commands may include skipped attempts. */
    private static void checkCommands(GroupModel group, List<LogEntry> entries, boolean wholeLog) {
        Map<Integer, Long> sequences = new TreeMap<>();
        group.sessions.forEach(session -> sequences.putAll(session.sequences));
        Predicate<Integer> inSession = id -> sequences.containsKey(id) || group.managed.contains(id);
        List<Integer> ids = new ArrayList<>();
        for (LogEntry entry : entries) {
            if (entry.type() == LogEntry.Type.COMMAND || entry.type() == LogEntry.Type.SESSION_COMMAND) {
                int id = ByteBuffer.wrap(entry.command()).getInt();
                assertThat(entry.type() == LogEntry.Type.SESSION_COMMAND).isEqualTo(inSession.test(id));
                if (group.managed.contains(id)) {
                    assertThat(entry.sequence()).isPositive();
                } else {
                    assertThat(entry.sequence()).isEqualTo(sequences.getOrDefault(id, 0L));
                }
                ids.add(id);
            } else {
                assertThat(entry.command()).isEmpty();
            }
        }
        if (wholeLog) {
            assertThat(ids.stream().distinct().filter(group.data::contains).toList())
                    .isEqualTo(group.data);
        }
        ids.removeIf(inSession);
        assertThat(group.data.stream().filter(inSession.negate()).toList()).endsWith(ids.toArray(Integer[]::new));
    }

    private static void onWitness(Step step) {
        ModelledCluster cluster = step.cluster;
        long group = step.group.id;
        String witness = step.pickHost(host -> cluster.isActive(step.group, host) && step.group.isWitness(host));
        NodeHost host = step.on(witness, "calls that need data");
        assertThat(host.info(group).replicaRole()).isEqualTo(ReplicaRole.WITNESS);
        assertThat(cluster.machines(step.group, witness).isOpen())
                .as("a witness has a state machine")
                .isFalse();
        cluster.assertRefused(WitnessReplica.class, () -> host.read(group, QUERY, TIMEOUT));
        cluster.assertRefused(WitnessReplica.class, () -> host.staleRead(group, QUERY));
        cluster.assertRefused(WitnessReplica.class, () -> host.reads().withLease(group, QUERY, TIMEOUT));
        cluster.assertRefused(WitnessReplica.class, () -> host.reads().atIndex(group, 0, QUERY, TIMEOUT));
        cluster.assertRefused(WitnessReplica.class, () -> host.reads().log(group, 1, 1));
        cluster.assertRefused(
                WitnessReplica.class, () -> host.exportSnapshot(group, Path.of("target", "never-exported")));
        assertCurrent(step, host.read(group, ByteQuery.IDS.bytes(), TIMEOUT));
    }
}
