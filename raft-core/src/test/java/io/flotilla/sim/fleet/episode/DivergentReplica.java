package io.flotilla.sim.fleet.episode;

import static io.flotilla.sim.fleet.episode.Episode.TIMEOUT;

import io.flotilla.ConsistencyReport;
import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.fleet.SkewedCounter;
import io.flotilla.sim.check.Invariant;
import io.flotilla.statemachine.StateMachineFactory;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** One replica counts wrongly for a while. Once a check has found that, its state reaches nobody. */
final class DivergentReplica {
    private static final long GROUP = 1;
    private static final List<String> MEMBERS = List.of("h1", "h2", "h3");

    private final Episode episode;
    private final String wrong;
    private boolean miscounts = true;
    private long count;

    private DivergentReplica(Episode episode) {
        this.episode = episode;
        this.wrong = anyMember();
    }

    static void run(long seed) {
        try (Episode episode = new Episode(seed, Invariant.MINORITY_IS_SILENT, false)) {
            new DivergentReplica(episode).run();
        }
    }

    private void run() {
        episode.machines = hostId -> StateMachineFactory.inMemory(
                (group, replica) -> new SkewedCounter(() -> miscounts && hostId.equals(wrong)));
        Episode.HOSTS.forEach(episode::open);
        episode.create(GROUP, GROUP + 1, "h1", "h2", "h3");
        episode.await(host("h1")
                .groups()
                .transferLeadership(GROUP, episode.numbers.chance(60) ? wrong : anyMember(), TIMEOUT));
        write();
        requireCountOn(MEMBERS.stream().filter(member -> !member.equals(wrong)).toList());
        episode.await(host(wrong).query(GROUP, new byte[0], TIMEOUT));
        miscounts = false;
        MEMBERS.forEach(member -> episode.await(host(member).snapshot(GROUP, TIMEOUT)));
        episode.stage.runFor(episode.numbers.pick(0, 20_000));

        ConsistencyReport report = episode.await(host(anyMember()).groups().checkConsistency(GROUP, TIMEOUT));
        episode.require(report.divergent().equals(List.of(wrong)), () -> "the check reports " + report);
        requireCountOn(Episode.HOSTS);
        requireNoStaleRead();
        if (episode.numbers.chance(60)) {
            restartTheWrongHost();
        }
        if (episode.numbers.chance(50)) {
            crashTheLeader();
        }
        if (episode.numbers.chance(50)) {
            episode.await(host("h4").groups().addMember(GROUP, "h4", "", TIMEOUT));
            write();
            requireCountOn(Episode.HOSTS);
        }

        episode.await(host(wrong).groups().rebuild(GROUP, TIMEOUT));
        ConsistencyReport last = episode.await(host("h5").groups().checkConsistency(GROUP, TIMEOUT));
        episode.require(last.isConsistent(), () -> "after the rebuild, the check reports " + last);
        requireCount(wrong, host(wrong).staleRead(GROUP, new byte[0]));
        episode.stage.crash(wrong);
        episode.await(episode.open(wrong).ready(GROUP, TIMEOUT));
        episode.require(!host(wrong).health().has(ProblemKind.REPLICAS_DIFFER), () -> "the mark outlasts the rebuild");
    }

    /** Its snapshot has the wrong count. */
    private void restartTheWrongHost() {
        episode.stage.crash(wrong);
        episode.stage.runFor(episode.numbers.pick(0, 5_000));
        episode.await(episode.open(wrong).ready(GROUP, TIMEOUT));
        episode.require(host(wrong).health().has(ProblemKind.REPLICAS_DIFFER), () -> "the restart clears the mark");
        requireNoStaleRead();
        requireCountOn(Episode.HOSTS);
        episode.stage.runFor(5_000); // it may have won an election, and must hand over
    }

    /** The wrong replica's vote is needed then, and it may win the election. */
    private void crashTheLeader() {
        String leader =
                episode.await(host("h5").groups().findLeader(GROUP, TIMEOUT)).hostId();
        episode.require(!leader.equals(wrong), () -> wrong + " still leads");
        episode.stage.crash(leader);
        write();
        requireCountOn(List.of(wrong, "h5"));
        episode.open(leader);
        requireCountOn(Episode.HOSTS);
    }

    private void write() {
        for (long left = episode.numbers.pick(1, 3, 20); left > 0; left--) {
            episode.await(host("h5").sessions().propose(GROUP, new byte[1], TIMEOUT));
            count++;
        }
    }

    private void requireCountOn(List<String> hostIds) {
        hostIds.forEach(hostId ->
                requireCount(hostId, episode.await(host(hostId).query(GROUP, new byte[0], TIMEOUT))));
    }

    private void requireCount(String hostId, @Nullable Object answer) {
        long found = ByteBuffer.wrap((byte[]) Objects.requireNonNull(answer)).getLong();
        episode.require(found == count, () -> "a read on " + hostId + " gives " + found + ", not " + count);
    }

    private void requireNoStaleRead() {
        try {
            requireCount(wrong, host(wrong).staleRead(GROUP, new byte[0]));
        } catch (FlotillaException.Unavailable refused) {
            // as it should
        }
    }

    private String anyMember() {
        return "h" + episode.numbers.pick(1, 2, 3);
    }

    private NodeHost host(String hostId) {
        return episode.stage.host(hostId);
    }
}
