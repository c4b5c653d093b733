package io.flotilla.report;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SummariesTest {
    private final AtomicLong nowNs = new AtomicLong();
    private final GroupLog log = new GroupLog(nowNs::get);
    private final Logger logger = new LoggerContext().getLogger("groups");
    private final ListAppender<ILoggingEvent> logged = new ListAppender<>();

    SummariesTest() {
        logged.start();
        logger.addAppender(logged);
        logger.setLevel(Level.INFO);
    }

    /** A text that differs in every group, and not only in its numbers. */
    private static String unique(int group) {
        return "[" + group + ":1] failed: "
                + Integer.toBinaryString(group).replace('0', 'a').replace('1', 'b');
    }

    private List<String> takeLogged(long afterSeconds) {
        nowNs.addAndGet(TimeUnit.SECONDS.toNanos(afterSeconds));
        log.logSummaries();
        List<String> lines =
                logged.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
        logged.list.clear();
        return lines;
    }

    private static List<Problem> problems(int groups, IntFunction<Problem> problem) {
        return new ArrayList<>(
                IntStream.rangeClosed(1, groups).mapToObj(problem).toList());
    }

    @Test
    void systemGroupKeepsItsLine() {
        Problem ofPlacement = Problem.ofGroup(ProblemKind.NO_LEADER, Long.MAX_VALUE, "any");
        List<Problem> problems = problems(20, group -> Problem.ofGroup(ProblemKind.NO_LEADER, group, "any"));
        problems.add(ofPlacement);

        assertThat(ProblemSummary.of(problems)).hasSize(2).endsWith(ofPlacement);
    }

    @Test
    void fewGroupsAndOtherProblemsKeepTheirLines() {
        List<Problem> problems = problems(5, group -> Problem.ofGroup(ProblemKind.CATCHING_UP, group, "any"));
        problems.addAll(problems(8, _ -> Problem.ofGroup(ProblemKind.STORAGE_FAULT, 1, "any")));
        problems.addAll(problems(40, host -> Problem.ofHost(ProblemKind.PEER_DISCONNECTED, "h" + host, "any")));

        assertThat(ProblemSummary.of(problems)).isEqualTo(problems);
    }

    @Test
    void kindsAndHostsTellProblemsApartButNumbersDoNot() {
        List<Problem> problems = problems(
                1_000,
                group -> new Problem(ProblemKind.MEMBER_SILENT, (long) group, 2L, "node-" + group % 2, "at " + group));
        problems.add(new Problem(ProblemKind.MEMBER_BEHIND, 7L, 2L, "node-1", "at 7"));

        assertThat(ProblemSummary.lines(problems))
                .containsExactly(
                        "at 1 (and 499 more like it: groups 3, 5, 7, 9, 11, …)",
                        "at 2 (and 499 more like it: groups 4, 6, 8, 10, 12, …)",
                        "at 7");
    }

    @Test
    void commonCauseDoesNotHideAnotherOfTheSameKind() {
        List<Problem> problems = problems(6, group -> Problem.ofGroup(ProblemKind.QUARANTINED, group, "bad price"));
        problems.add(Problem.ofGroup(ProblemKind.QUARANTINED, 7, "I/O error"));

        assertThat(ProblemSummary.lines(problems))
                .containsExactly("bad price (and 5 more like it: groups 2, 3, 4, 5, 6)", "I/O error");
    }

    @Test
    void silentHostsDoNotHideAQuarantine() {
        List<Problem> problems = problems(
                1_000, group -> new Problem(ProblemKind.MEMBER_SILENT, (long) group, 2L, "h" + group % 50, "any"));
        Problem quarantine = Problem.ofGroup(ProblemKind.QUARANTINED, 99, "any");
        problems.add(quarantine);

        assertThat(ProblemSummary.of(problems)).hasSize(32 + 1 + 1).contains(quarantine);
    }

    @Test
    void causesAreBounded() {
        List<Problem> summary = ProblemSummary.of(
                problems(1_000, group -> Problem.ofGroup(ProblemKind.QUARANTINED, group, unique(group))));
        assertThat(summary).hasSize(33);
        assertThat(summary.getLast().kind()).isEqualTo(ProblemKind.OMITTED);
        assertThat(summary.getLast().text()).startsWith("968 more problems have other causes, such as: " + unique(33));

        IntStream.rangeClosed(1, 1_000).forEach(group -> log.warn(logger, group, unique(group)));
        assertThat(takeLogged(10)).hasSize(64 + 5 + 1);
    }

    @Test
    void logNamesTheFirstGroupsOfACauseAndCountsTheRest() {
        IntStream.rangeClosed(1, 1_000).forEach(group -> log.info(logger, group, "[" + group + ":4] is joining"));
        log.warn(logger, 9, "[9:4] cannot join");

        assertThat(takeLogged(1)).hasSize(6).endsWith("[5:4] is joining", "[9:4] cannot join");
        assertThat(takeLogged(9)).containsExactly("[6:4] is joining (and 994 more like it: groups 7, 8, 9, 10, 11, …)");
        assertThat(takeLogged(10)).isEmpty();
        log.info(logger, 1, "[1:5] is joining");
        assertThat(takeLogged(0)).containsExactly("[1:5] is joining");
    }
}
