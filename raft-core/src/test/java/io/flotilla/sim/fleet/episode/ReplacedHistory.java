package io.flotilla.sim.fleet.episode;

import static io.flotilla.sim.fleet.episode.Episode.TIMEOUT;

import io.flotilla.FlotillaException;
import io.flotilla.LogEntry;
import io.flotilla.LogPosition;
import io.flotilla.NodeHost;
import io.flotilla.ProposalResult;
import io.flotilla.StoppedHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.RecordingSubscriber;
import io.flotilla.sim.Stage;
import io.flotilla.sim.check.Invariant;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A repair or a restore takes back commands that subscribers have received, and reuses their indexes. Host h5 has no
 * replica, and keeps running.
 */
final class ReplacedHistory {
    enum Kind {
        SUBSCRIBERS_AFTER_REPAIR,
        SUBSCRIBERS_AFTER_RESTORE,
        SUBSCRIBERS_AFTER_SECOND_RESTORE
    }

    private static final long GROUP = 1;

    private final Episode episode;
    private final Stage stage;
    private final Path backup;

    /** The positions of the current history, as their users have stored them. */
    private final List<byte[]> stored = new ArrayList<>();

    private ReplacedHistory(Episode episode, Path backup) {
        this.episode = episode;
        this.stage = episode.stage;
        this.backup = backup;
    }

    static void run(long seed, Kind kind, Path exports) {
        try (Episode episode = new Episode(seed, Invariant.SUBSCRIPTIONS, false)) {
            new ReplacedHistory(episode, exports.resolve("replaced-" + seed)).run(kind);
        }
    }

    private void run(Kind kind) {
        Episode.HOSTS.forEach(episode::open);
        episode.create(GROUP, GROUP + 1, "h1", "h2", "h3");
        write("h1");
        stage.host("h1").exportSnapshot(GROUP, backup);
        stage.crash("h1");
        RecordingSubscriber<LogEntry> running = follow("h2");
        stage.crash("h2");
        stage.crash("h3");
        String survivor = kind == Kind.SUBSCRIBERS_AFTER_REPAIR ? repair() : restore(1);
        if (kind == Kind.SUBSCRIBERS_AFTER_SECOND_RESTORE) {
            requireRefused(running, survivor);
            running = follow(survivor);
            restore(1_001); // this id gives the same terms again
        }
        requireRefused(running, survivor);
        follow(survivor);
    }

    /** Writes, and checks and stores a position of each origin. Returns a subscription of h5 that keeps running. */
    private RecordingSubscriber<LogEntry> follow(String member) {
        NodeHost host = stage.host(episode.numbers.chance(50) ? member : "h5");
        LogPosition end = episode.await(host.endPosition(GROUP, TIMEOUT));
        RecordingSubscriber<LogEntry> running = subscribe("h5", end);
        List<ProposalResult> results = write(member);
        requireReceived(running, results);
        LogPosition afterEntry = running.items.get(0).nextPosition();
        LogPosition afterResult = episode.await(host.positionAfter(GROUP, results.get(0), TIMEOUT));
        for (LogPosition position : List.of(afterEntry, afterResult)) {
            var resumed = subscribe(member, LogPosition.fromBytes(position.toBytes()));
            requireReceived(resumed, results.subList(1, results.size()));
            resumed.subscription().cancel();
        }
        List.of(end, afterResult, running.items.get(results.size() - 1).nextPosition())
                .forEach(position -> stored.add(position.toBytes()));
        return running;
    }

    /** The new log may be shorter or longer than the one that the subscribers have read. */
    private void requireRefused(RecordingSubscriber<LogEntry> running, String member) {
        int received = running.items.size();
        for (long rounds = episode.numbers.pick(0, 1, 5); rounds > 0; rounds--) {
            write(member);
        }
        requireReplaced(running, received);
        for (byte[] position : stored) {
            requireReplaced(subscribe(episode.numbers.chance(50) ? member : "h5", LogPosition.fromBytes(position)), 0);
        }
        stored.clear();
    }

    private void requireReplaced(RecordingSubscriber<LogEntry> subscriber, int received) {
        episode.until(
                () -> subscriber.error != null || subscriber.items.size() > received,
                "a subscriber waits in a replaced history");
        episode.require(
                subscriber.items.size() == received
                        && subscriber.error instanceof FlotillaException.LogCompacted compacted
                        && compacted.firstIndex() == 0,
                () -> "a subscriber of a replaced history gets " + (subscriber.items.size() - received)
                        + " commands, and ends with " + subscriber.error);
    }

    private void requireReceived(RecordingSubscriber<LogEntry> subscriber, List<ProposalResult> results) {
        episode.until(
                () -> subscriber.error != null || subscriber.items.size() >= results.size(), "a subscriber waits");
        List<Long> indexes = subscriber.items.stream().map(LogEntry::index).toList();
        episode.require(
                indexes.equals(results.stream().map(ProposalResult::index).toList()),
                () -> "a subscriber gets " + indexes + " of " + results + ", and the error " + subscriber.error);
    }

    private String repair() {
        try (StoppedHost stopped = stage.stopped("h1")) {
            stopped.repair(stopped.plan(GROUP));
        }
        episode.open("h1");
        return "h1";
    }

    private String restore(long replicaId) {
        stage.crash("h4");
        try (StoppedHost stopped = stage.stopped("h4")) {
            stopped.plans().forEach(plan -> stopped.discard(plan.groupId()));
            stopped.importSnapshot(GroupConfig.founding(GROUP, replicaId, Map.of(replicaId, "h4")), backup);
        }
        episode.open("h4");
        return "h4";
    }

    private List<ProposalResult> write(String member) {
        List<ProposalResult> results = new ArrayList<>();
        for (long left = episode.numbers.pick(2, 5, 20); left > 0; left--) {
            results.add(episode.await(stage.host(member).sessions().propose(GROUP, new byte[1], TIMEOUT)));
        }
        return results;
    }

    private RecordingSubscriber<LogEntry> subscribe(String hostId, LogPosition from) {
        return new RecordingSubscriber<>(stage.host(hostId).subscribe(GROUP, from), Long.MAX_VALUE);
    }
}
