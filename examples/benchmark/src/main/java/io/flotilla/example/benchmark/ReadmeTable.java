package io.flotilla.example.benchmark;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalDouble;
import java.util.StringJoiner;

/** Renders the README's headline figures from the raw results. */
final class ReadmeTable {
    private static final List<String> ROWS = List.of(
            "write-48x16-w256",
            "write-48x1k-w64",
            "read-48-w1",
            "write-1x128-w1024",
            "kv-put-2k-c64",
            "store-write-c512",
            "orders-rate",
            "orders-fixed");

    private ReadmeTable() {}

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
