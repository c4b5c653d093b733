package io.flotilla.fleet.hosts;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.HostListener;
import io.flotilla.HostMetrics;
import io.flotilla.Outcome;
import io.flotilla.Routing;
import io.flotilla.SnapshotInfo;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MembershipEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Events and metrics of h1. */
class ObservationTest implements HostListener, HostMetrics {
    private final List<String> events = new ArrayList<>();
    private final List<String> requests = new ArrayList<>();
    private final Map<Sample, Long> samples = new TreeMap<>();
    private final Fleet fleet = new Fleet(IN_MEMORY, (host, config) -> {
                if (host.equals("h1")) {
                    config.listener(this).metrics(this);
                }
            })
            .create(1, 3);

    @Override
    public void onMembershipChanged(long groupId, MembershipEntry entry) {
        events.add(entry.membership().voters().size() + " voters");
    }

    @Override
    public void onSnapshot(SnapshotInfo snapshot) {
        events.add("snapshot");
    }

    @Override
    public void onLogCompacted(long groupId, long firstIndex) {
        events.add("compacted");
    }

    @Override
    public void onGroupDestroyed(long groupId) {
        events.add("destroyed");
    }

    @Override
    public void onRequest(Operation operation, @Nullable FlotillaException failure) {
        requests.add(operation + " " + (failure == null ? "ok" : failure.outcome()));
    }

    @Override
    public void onSample(Sample sample, long value) {
        samples.put(sample, value);
        throw new IllegalStateException("a broken receiver harms nobody");
    }

    @Test
    void listenerFollowsAGroupThroughItsLife() {
        fleet.stage.runFor(500);
        fleet.await(fleet.host(1).addMember(1, "h4", "", TIMEOUT));
        fleet.compact(1);
        fleet.stage.runFor(500);
        fleet.await(fleet.host(1).groups().destroy(1, TIMEOUT));
        fleet.stage.runFor(500);

        assertThat(events).containsSubsequence("3 voters", "4 voters", "snapshot", "compacted", "destroyed");
    }

    @Test
    void eachRequestIsCountedOnceOnTheHostOfItsCaller() {
        fleet.stage.setDelays(5);
        fleet.write(2);
        fleet.count(1);
        fleet.await(fleet.await(fleet.host(1).openSession(1, TIMEOUT)).propose(COMMAND, TIMEOUT));
        fleet.assertFails(
                fleet.host(1).propose(1, COMMAND, Duration.ZERO, Routing.FORWARD),
                FlotillaException.DeadlineExceeded.class,
                Outcome.NOT_APPLIED);

        assertThat(requests).containsExactly("READ ok", "PROPOSAL ok", "PROPOSAL NOT_APPLIED");
        assertThat(samples).containsOnlyKeys(Sample.values());
        assertThat(samples.get(Sample.REPLICATION_NS)).isBetween(5_000_000L, 15_000_000L);
    }

    @Test
    void queueTimeExcludesTheWaitOfEarlierBatches() {
        fleet.stage.setDelays(50);
        var first = fleet.host(1).propose(1, COMMAND, TIMEOUT, Routing.FORWARD);
        fleet.stage.runFor(30);
        assertThat(first).isNotDone();
        samples.clear();
        fleet.write(1);

        assertThat(samples.get(Sample.QUEUE_NS)).isBetween(0L, 10_000_000L);
    }
}
