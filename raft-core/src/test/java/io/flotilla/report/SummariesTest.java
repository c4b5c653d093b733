package io.flotilla.report;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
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

    private static List<String> lines(int groups, IntFunction<String> line) {
        return IntStream.rangeClosed(1, groups).mapToObj(line).toList();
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

    @Test
    void systemGroupKeepsItsLine() {
        String ofPlacement = "[" + Long.MAX_VALUE + ":1] has no leader";
        List<String> problems = new ArrayList<>(lines(20, group -> "[" + group + ":1] has no leader"));
        problems.add(ofPlacement);

        assertThat(ProblemLines.summarize(problems)).hasSize(2).endsWith(ofPlacement);
    }

    @Test
    void fewGroupsAndOtherProblemsKeepTheirLines() {
        List<String> lines = new ArrayList<>(lines(5, group -> "[" + group + ":1] is behind"));
        lines.addAll(lines(40, host -> "host h" + host + " is not connected"));

        assertThat(ProblemLines.summarize(lines)).isEqualTo(lines);
    }

    @Test
    void numbersDoNotTellCausesApartButHostsDo() {
        List<String> lines = new ArrayList<>(
                lines(1_000, group -> "group " + group + " waits for host node-" + group % 2 + " at index " + group));
        lines.add("[7:1] quarantined");

        assertThat(ProblemLines.summarize(lines))
                .containsExactly(
                        "group 1 waits for host node-1 at index 1 (and 499 more like it: groups 3, 5, 7, 9, 11, …)",
                        "group 2 waits for host node-0 at index 2 (and 499 more like it: groups 4, 6, 8, 10, 12, …)",
                        "[7:1] quarantined");
    }

    @Test
    void causesAreBounded() {
        assertThat(ProblemLines.summarize(lines(1_000, SummariesTest::unique)))
                .hasSize(33)
                .last()
                .asString()
                .startsWith("968 more problems have other causes, such as: " + unique(33));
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
