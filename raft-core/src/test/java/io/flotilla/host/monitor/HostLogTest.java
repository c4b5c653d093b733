package io.flotilla.host.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.flotilla.LeaderInfo;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.model.Membership;
import io.flotilla.placement.Placement;
import io.flotilla.replica.ReplicaPhase;
import io.flotilla.replica.ReplicaStatus;
import io.flotilla.replica.Symptom;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** The log names every group that changed, and no other. */
class HostLogTest {
    private final Logger logger = (Logger) LoggerFactory.getLogger(NodeHost.class);
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();

    @BeforeEach
    void listen() {
        lines.start();
        logger.setLevel(Level.INFO);
        logger.addAppender(lines);
    }

    @AfterEach
    void leave() {
        logger.detachAppender(lines);
        logger.setLevel(null);
    }

    @Test
    void logsTheStartAndEndOfAnOutage() {
        HostLog log = new HostLog("h1", Long::toString, 0);
        groups(0).forEach((group, status) -> log.onStatus(group, status, TimeUnit.SECONDS.toNanos(1)));
        log.logChangesIfDue(TimeUnit.SECONDS.toNanos(1), groups(0));
        log.logChangesIfDue(TimeUnit.SECONDS.toNanos(5), groups(0));
        groups(2).forEach((group, status) -> log.onStatus(group, status, TimeUnit.SECONDS.toNanos(6)));
        log.logChangesIfDue(TimeUnit.SECONDS.toNanos(7), groups(2));
        assertThat(lines.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .containsExactly(
                        "cannot serve 5 groups: 1, 2, 3, 4, 5; status of the first: without a leader",
                        "service restored for 4 groups: 2, 3, 4, 5");
    }

    @Test
    void firstElectionsGetNoWarningWhileTheyProgress() {
        HostLog log = new HostLog("h1", Long::toString, 0);
        groups(0).forEach((group, status) -> log.onStatus(group, status, 0));
        for (long group = 2; group <= 5; group++) {
            long nowNs = TimeUnit.SECONDS.toNanos(2 * group);
            log.onStatus(group, groups(2).values().stream().toList().get(1), nowNs);
            log.logChangesIfDue(nowNs, groups(0));
        }
        assertThat(lines.list).isEmpty();

        log.logChangesIfDue(TimeUnit.SECONDS.toNanos(14), groups(2));

        assertThat(lines.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .containsExactly("cannot serve group 1; without a leader");
    }

    @Test
    void onlyTheLossOfAStableLeaderIsAnOutageWhileFirstElectionsProgress() {
        HostLog log = new HostLog("h1", Long::toString, 0);
        ReplicaStatus leaderless = groups(0).values().iterator().next();
        ReplicaStatus led = groups(2).values().stream().toList().get(1);
        log.onStatus(1, led, 0);
        log.onStatus(2, led, 0);
        log.onStatus(1, leaderless, TimeUnit.SECONDS.toNanos(2));
        log.onStatus(2, leaderless, TimeUnit.SECONDS.toNanos(6));
        log.onStatus(3, led, TimeUnit.SECONDS.toNanos(9));

        log.logChangesIfDue(TimeUnit.SECONDS.toNanos(10), groups(0));
        log.logChangesIfDue(TimeUnit.SECONDS.toNanos(13), groups(0));

        assertThat(lines.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .containsExactly("cannot serve group 2; without a leader", "cannot serve group 1; without a leader");
    }

    @Test
    void startOfManyGroupsMayPauseForLonger() {
        HostLog log = new HostLog("h1", Long::toString, 0);
        ReplicaStatus leaderless = groups(0).values().iterator().next();
        for (long group = 1; group <= 50_000; group++) {
            log.onStatus(group, leaderless, 0);
        }
        log.logChangesIfDue(TimeUnit.SECONDS.toNanos(10), groups(0));
        assertThat(lines.list).isEmpty();

        log.logChangesIfDue(TimeUnit.SECONDS.toNanos(14), groups(0));

        assertThat(lines.list).singleElement().asString().contains("cannot serve 50000 groups");
    }

    @Test
    void metadataGroupIsNamed() {
        HostLog log = new HostLog("h1", Long::toString, 0);
        log.onReplicaRemoved(1, 1);
        log.onReplicaRemoved(Placement.METADATA_GROUP, 1);

        log.logChangesIfDue(TimeUnit.SECONDS.toNanos(1), Map.of());

        assertThat(lines.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .containsExactly("this host was removed from 2 groups: 1, metadata");
    }

    /** Group 1 has no leader, the others have this one; 0 for none. */
    private static Map<Long, ReplicaStatus> groups(long others) {
        Map<Long, ReplicaStatus> groups = new TreeMap<>();
        for (long group = 1; group <= 5; group++) {
            long leader = group == 1 ? 0 : others;
            LeaderInfo led = new LeaderInfo(group, leader, leader == 0 ? "" : "h" + leader, 1);
            Membership members = Membership.ofVoters(new TreeMap<>(Map.of(1L, "h1", 2L, "h2")));
            groups.put(
                    group,
                    new ReplicaStatus(
                            members,
                            0,
                            led,
                            ReplicaPhase.RUNNING,
                            ReplicaRole.FOLLOWER,
                            List.of(new Symptom(ProblemKind.NO_LEADER, "without a leader")),
                            false));
        }
        return groups;
    }
}
