package io.flotilla.example.benchmark;

import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.OptionalDouble;
import java.util.StringJoiner;

/** Renders the README's figures from the raw results, with two significant digits. */
final class ReadmeTable {
    private static final List<String> ROWS = List.of(
            "failover-kill-10",
            "failover-silence-10",
            "write-48x16-w256",
            "read-48-w1",
            "write-1x128-w1024",
            "orders-rate");
    private static final String BUSY = "busy-";
    private static final List<String> ON_DISK = List.of("flotilla-rocksdb", "dragonboat-pebble-disk");
    private static final MathContext DIGITS = new MathContext(2);

    private ReadmeTable() {}

    /** Whether a row belongs to the table of busy groups. */
    static boolean isBusy(Row row) {
        return row.id().startsWith(BUSY);
    }

    /** The table of busy groups on disk. It has a line for each number of groups that was measured. */
    static String renderGroups(List<Row> rows, Path results) throws IOException {
        StringBuilder out = new StringBuilder("| Busy groups | Writes a second: Flotilla | dragonboat"
                + " | Median latency: Flotilla | dragonboat | Restart: Flotilla | dragonboat |\n|"
                + " ---: |".repeat(7) + "\n");
        for (Row row : rows) {
            RowResults found = RowResults.read(results, row);
            if (isBusy(row) && !found.runs().isEmpty()) {
                StringJoiner line = new StringJoiner(" | ", "| ", " |\n")
                        .add(Metric.OPS.format(Integer.parseInt(row.id().substring(BUSY.length()))));
                for (Metric metric : List.of(Metric.OPS, Metric.P50, Metric.RESTART)) {
                    ON_DISK.forEach(system -> line.add(figure(found, system, metric)));
                }
                out.append(line);
            }
        }
        return out.toString();
    }

    static String render(List<Row> rows, Path results) throws IOException {
        StringBuilder out = new StringBuilder(
                "| Workload | Default | Production | Best other system |\n| --- | ---: | ---: | ---: |\n");
        for (String id : ROWS) {
            Row row = rows.stream()
                    .filter(each -> each.id().equals(id))
                    .findFirst()
                    .orElseThrow();
            RowResults found = RowResults.read(results, row);
            RowResults.Figure peer = found.bestPeer(row.metrics().getFirst());
            out.append(new StringJoiner(" | ", "| ", " |\n")
                    .add(row.title())
                    .add(cell(row, found, RowResults.DEFAULT))
                    .add(cell(row, found, RowResults.PRODUCTION))
                    .add(peer == null ? "–" : cell(row, found, peer.system()) + " (" + peer.system() + ")"));
        }
        return out.toString();
    }

    private static String cell(Row row, RowResults found, String system) {
        Metric metric = row.metrics().getFirst();
        if (found.median(system, metric).isEmpty()) {
            return "–";
        }
        String tail = row.metrics().contains(Metric.P99) ? "; p99 " + figure(found, system, Metric.P99) : "";
        return figure(found, system, metric) + (metric == Metric.OPS ? "/s" : "") + tail;
    }

    private static String figure(RowResults found, String system, Metric metric) {
        OptionalDouble median = found.median(system, metric);
        if (median.isEmpty()) {
            return "–";
        }
        return switch (metric) {
            case P50, P99 -> round(median.getAsDouble() / 1000) + " ms";
            case FAILOVER -> round(median.getAsDouble()) + " ms";
            case RESTART -> round(median.getAsDouble()) + " s";
            default -> round(median.getAsDouble());
        };
    }

    private static String round(double value) {
        BigDecimal rounded = BigDecimal.valueOf(value).round(DIGITS);
        return String.format(Locale.ROOT, "%,." + Math.max(0, rounded.scale()) + "f", rounded);
    }
}
