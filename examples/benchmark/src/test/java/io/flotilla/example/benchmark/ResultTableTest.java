package io.flotilla.example.benchmark;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ResultTableTest {
    private static final List<Row> ROWS =
            Row.parse(List.of("# comment", "", "w | write | 48 | 16 | 1 | writes, W=1 | ops p50 cpu"));

    @Test
    void medianIsComparedWithTheBestPeer(@TempDir Path results) throws IOException {
        write(
                results,
                line("flotilla-production", 60_000, 900),
                line("flotilla-production", 10, 9_000),
                line("flotilla-production", 70_000, 1_000),
                line("flotilla-default", 30_000, 1_800),
                line("tan", 1_500, 30_000),
                line("pebble", 5_000, 9_000));
        assertThat(ResultTable.render(ROWS, results))
                .contains("| writes, W=1 | ops/s | 30,000 | 60,000 | 5,000 (pebble) | 6.0× | 12× |")
                .contains("|  | p50 | 1.80 ms | 1.00 ms | 9.00 ms (pebble) | 0.20× | 0.11× |");
        assertThat(ResultChart.render(ROWS, results))
                .containsSubsequence("width='220'", "30,000/s", "width='440'", "60,000/s", "pebble", "width='37'");
    }

    @Test
    void busyRowsHaveTheirOwnTableOfRoundedMedians(@TempDir Path results) throws IOException {
        List<Row> rows = Row.parse(List.of(
                "busy-1 | busy | 1 | 16 | 1 | one | ops",
                "busy-500 | busy | 500 | 16 | 1 | some | ops",
                "busy-2000 | busy | 2000 | 16 | 1 | many | ops"));
        Files.write(
                results.resolve("busy-1.jsonl"),
                List.of(
                        line("flotilla-rocksdb", 90_000, 1),
                        line("flotilla-rocksdb", 34_567, 2_040),
                        line("flotilla-rocksdb", 10, 9_000),
                        line("dragonboat-pebble-disk", 996, 2_738_175)));
        Files.write(results.resolve("busy-2000.jsonl"), List.of(line("flotilla-rocksdb", 1_000, 586)));

        assertThat(ResultTable.render(rows, results)).doesNotContain("many");
        assertThat(ReadmeTable.renderGroups(rows, results).lines().skip(2))
                .containsExactly(
                        "| 1 | 35,000 | 1,000 | 2.0 ms | 2,700 ms | 2.5 s | 2.5 s |",
                        "| 2,000 | 1,000 | – | 0.59 ms | – | 2.5 s | – |");
    }

    @Test
    void machineStandsBelowTheTable(@TempDir Path results) throws IOException {
        write(
                results,
                "{\"system\":\"flotilla\",\"cores\":2,\"cpu\":\"Model\",\"os\":\"Linux 6\",\"jdk\":\"Debian 17\"}");
        assertThat(ResultTable.render(ROWS, results))
                .endsWith("\nMeasured on 2 cores (Model), Linux 6, JDK Debian 17.\n");
    }

    @Test
    void rowWithoutRunsIsLeftOut(@TempDir Path results) throws IOException {
        assertThat(ResultTable.render(ROWS, results)).doesNotContain("writes");
    }

    @Test
    void runWhoseReplicasDifferDoesNotCount(@TempDir Path results) throws IOException {
        write(
                results,
                line("flotilla-production", 1, 1).replace("}", ",\"replicas_agree\":false}"),
                line("pebble", 5_000, 9_000));
        assertThat(ResultTable.render(ROWS, results))
                .contains("| ops/s | – | – | 5,000")
                .contains("**1 runs failed**");
    }

    @Test
    void tableGoesBetweenTheMarks() {
        String page = "before\n" + ResultTable.BEGIN + "\nold\n" + ResultTable.END + "\nafter\n";
        assertThat(ResultTable.replaceIn(page, "new\n"))
                .isEqualTo("before\n" + ResultTable.BEGIN + "\nnew\n" + ResultTable.END + "\nafter\n");
        assertThatThrownBy(() -> ResultTable.replaceIn("nothing", "new\n")).hasMessageContaining("markers not found");
    }

    @Test
    void thePageHasTheTableOfTheCommittedResults() throws IOException {
        Path module = Path.of(System.getProperty("project.basedir"));
        String page = Files.readString(module.resolve("SPEED.md"));
        String table = ResultTable.render(
                Row.parse(Files.readAllLines(module.resolve("rows.txt"))), module.resolve("results"));
        assertThat(ResultTable.replaceIn(page, table)).isEqualTo(page);
    }

    @Test
    void readmeHasTheTableOfTheCommittedResults() throws IOException {
        Path module = Path.of(System.getProperty("project.basedir"));
        String readme = Files.readString(module.resolve("../../README.md"));
        List<Row> rows = Row.parse(Files.readAllLines(module.resolve("rows.txt")));
        assertThat(ResultTable.replaceInReadme(readme, rows, module.resolve("results")))
                .isEqualTo(readme);
    }

    @Test
    void committedRowsAreReadable() throws IOException {
        Path rows = Path.of(System.getProperty("project.basedir"), "rows.txt");
        assertThat(Row.parse(Files.readAllLines(rows)))
                .isNotEmpty()
                .extracting(Row::id)
                .doesNotHaveDuplicates();
    }

    private static void write(Path results, String... lines) throws IOException {
        Files.write(results.resolve("w.jsonl"), List.of(lines));
    }

    private static String line(String system, double ops, double p50) {
        return new JsonLine()
                .put("system", system)
                .put("ops_per_s", ops)
                .put("p50_us", p50)
                .put("cpu_us_per_op", 0.5)
                .put("restart_s", 2.5)
                .toString();
    }
}
