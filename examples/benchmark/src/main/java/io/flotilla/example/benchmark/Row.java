package io.flotilla.example.benchmark;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A line of {@code rows.txt}, which describes one compared workload.
 *
 * @param id also names its results file
 * @param metrics the figures that the table shows
 */
record Row(String id, String title, List<Metric> metrics) {
    private static final int COLUMNS = 7;
    private static final int TITLE = 5;
    private static final int METRICS = 6;

    /**
     * Reads the table: {@code id | workload | groups | payload | window | title | figures}; {@code #} begins a comment.
     */
    static List<Row> parse(List<String> lines) {
        List<Row> rows = new ArrayList<>();
        for (String line : lines) {
            if (line.isBlank() || line.startsWith("#")) {
                continue;
            }
            String[] cells = line.split("\\|", -1);
            if (cells.length != COLUMNS) {
                throw new IllegalArgumentException("a row must have " + COLUMNS + " cells: " + line);
            }
            List<Metric> metrics = Arrays.stream(cells[METRICS].strip().split(" +", -1))
                    .map(Metric::ofLabel)
                    .toList();
            rows.add(new Row(cells[0].strip(), cells[TITLE].strip(), metrics));
        }
        return rows;
    }
}
