package io.flotilla.sim.fleet;

import io.flotilla.GroupInfo;
import io.flotilla.LogEntry;
import io.flotilla.LogPosition;
import io.flotilla.fleet.RecordingSubscriber;
import io.flotilla.sim.check.Invariant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Checks {@link Invariant#RUNNING_CLIENTS}. Its client is idle during the fault, so its routes are outdated. */
final class RunningClient {
    private static final long BOUND_MS = 5_000;
    private static final long PAUSE_MS = 200;

    private final Cluster cluster;
    private final Clients clients;
    private final FleetHost machine;
    private final List<GroupModel> groups;
    private final FleetClient old;
    private final Map<Long, RecordingSubscriber<LogEntry>> subscriptions;

    /** Blocks while the client uses the groups. Call it before the fault. */
    RunningClient(Cluster cluster, Clients clients, FleetHost machine, List<GroupModel> groups) {
        this.cluster = cluster;
        this.clients = clients;
        this.machine = machine;
        this.groups = groups;
        this.old = open("running");
        this.subscriptions = subscribe(old);
        var unused = use(old, calls -> calls.size() == 2 * groups.size());
    }

    /** Blocks, and closes the client. Call it during the fault, after the elections. */
    void compareWithNewClient() {
        FleetClient fresh = open("new");
        Map<Long, RecordingSubscriber<LogEntry>> freshSubscriptions = subscribe(fresh);
        Set<String> possible = use(fresh, calls -> calls.size() == 2 * groups.size());
        fresh.close();

        Set<String> done = use(
                old,
                calls -> calls.containsAll(possible)
                        && behind(freshSubscriptions).isEmpty());
        cluster.require(
                done.containsAll(possible),
                Invariant.RUNNING_CLIENTS,
                () -> "a new client can " + possible + ", but the running one only " + done);
        if (cluster.settings.cutsCommands()) {
            behind(freshSubscriptions).forEach(group -> awaitBacklog(group, freshSubscriptions));
        }
        cluster.require(
                behind(freshSubscriptions).isEmpty(),
                Invariant.RUNNING_CLIENTS,
                () -> "the subscriptions to the groups " + behind(freshSubscriptions) + " neither deliver nor fail");
        if (freshSubscriptions.values().stream().anyMatch(each -> !each.items.isEmpty())) {
            cluster.reach("running client compared");
        }
        old.close();
    }

    /**
     * A fetch brings at most one command that was cut into parts, so a steady load can outrun a distant subscriber.
     * Waits only while its index keeps rising. A command takes a round trip for its size, and one for its bytes.
     */
    private void awaitBacklog(long group, Map<Long, RecordingSubscriber<LogEntry>> others) {
        RecordingSubscriber<LogEntry> own = subscriptions.get(group);
        boolean advances = true;
        while (advances && behind(others).contains(group)) {
            long last = lastIndex(own);
            advances = cluster.stage.runUntil(() -> lastIndex(own) > last, 3 * cluster.settings.roundTripMs());
        }
    }

    private FleetClient open(String name) {
        FleetClient client = new FleetClient(cluster, name);
        client.open(machine, cluster.hosts.stream().map(host -> host + ":1").toList());
        return client;
    }

    private Map<Long, RecordingSubscriber<LogEntry>> subscribe(FleetClient client) {
        Map<Long, RecordingSubscriber<LogEntry>> started = new TreeMap<>();
        for (GroupModel group : groups) {
            GroupInfo leader = cluster.leaderInfo(group);
            if (leader != null) {
                started.put(
                        group.id,
                        new RecordingSubscriber<>(
                                Objects.requireNonNull(client.node())
                                        .subscribe(group.id, LogPosition.ofIndex(leader.commitIndex() + 1)),
                                Long.MAX_VALUE));
            }
        }
        return started;
    }

    /** Writes and reads until that is enough, or the bound has passed. Returns the calls that have succeeded. */
    private Set<String> use(FleetClient client, Predicate<Set<String>> enough) {
        Set<String> done = new TreeSet<>();
        long timeoutMs = BOUND_MS + cluster.settings.partsMs();
        long deadlineMs = cluster.nowMs() + timeoutMs + 2L * cluster.settings.longestElectionMs();
        while (!enough.test(done) && cluster.nowMs() < deadlineMs) {
            for (GroupModel group : groups) {
                String write = "write " + group.id;
                String read = "read " + group.id;
                if (!done.contains(write)) {
                    clients.write(group, client, timeoutMs, failure -> {
                        if (failure == null) {
                            done.add(write);
                        }
                    });
                }
                if (!done.contains(read)) {
                    clients.query(group, client, timeoutMs, () -> done.add(read));
                }
            }
            cluster.stage.runFor(PAUSE_MS);
        }
        return new TreeSet<>(done);
    }

    private List<Long> behind(Map<Long, RecordingSubscriber<LogEntry>> others) {
        return subscriptions.entrySet().stream()
                .filter(own ->
                        own.getValue().error == null && lastIndex(own.getValue()) < lastIndex(others.get(own.getKey())))
                .map(Map.Entry::getKey)
                .toList();
    }

    private static long lastIndex(@Nullable RecordingSubscriber<LogEntry> subscriber) {
        return subscriber == null || subscriber.items.isEmpty()
                ? 0
                : subscriber.items.get(subscriber.items.size() - 1).index();
    }
}
