package io.flotilla.example.benchmark;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalDouble;
import java.util.StringJoiner;
import java.util.stream.Stream;

/** Renders the README's headline figures from the raw results. */
final class ReadmeTable {
    private static final List<String> ROWS =
            List.of("write-48x16-w256", "read-48-w1", "write-1x128-w1024", "orders-rate");

    private ReadmeTable() {}

    /** The table of busy groups. It has a line for each number of groups, with the rate and the time of a restart. */
    static String renderGroups(List<Row> rows, Path results) throws IOException {
        StringJoiner head = new StringJoiner(" | ", "| ", " |\n").add("Busy groups");
        Stream.of(BusySeries.values()).forEach(series -> head.add(series.title()));
        StringBuilder out = new StringBuilder(head + "| ---: |" + " ---: |".repeat(BusySeries.values().length) + "\n");
        GroupsChart.read(rows, results).forEach((groups, found) -> {
            StringJoiner line = new StringJoiner(" | ", "| ", " |\n").add(Metric.OPS.format(groups));
            Stream.of(BusySeries.values()).forEach(series -> line.add(cell(series, found)));
            out.append(line);
        });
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
            RowResults.Figure peer = found.bestPeer(Metric.OPS);
            out.append(new StringJoiner(" | ", "| ", " |\n")
                    .add(row.title())
                    .add(cell(row, found, RowResults.DEFAULT))
                    .add(cell(row, found, RowResults.PRODUCTION))
                    .add(peer == null ? "–" : cell(row, found, peer.system()) + " (" + peer.system() + ")"));
        }
        return out.toString();
    }

    private static String cell(BusySeries series, RowResults found) {
        OptionalDouble rate = series.ops(found);
        OptionalDouble restart = series.median(found, Metric.RESTART);
        return rate.isEmpty() || restart.isEmpty()
                ? "–"
                : Metric.OPS.format(rate.getAsDouble()) + "/s; " + Metric.RESTART.format(restart.getAsDouble());
    }

    private static String cell(Row row, RowResults found, String system) {
        OptionalDouble rate = found.median(system, Metric.OPS);
        OptionalDouble tail = found.median(system, Metric.P99);
        if (rate.isEmpty()) {
            return "–";
        }
        boolean showsTail = row.metrics().contains(Metric.P99) && tail.isPresent();
        return Metric.OPS.format(rate.getAsDouble()) + "/s"
                + (showsTail ? "; p99 " + Metric.P99.format(tail.getAsDouble()) : "");
    }
}
