package io.flotilla.example.benchmark;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalDouble;

/** Draws the library's throughput as an SVG bar chart. Each workload has its own scale, which starts at zero. */
final class ResultChart {
    static final String FILE = "speed.svg";
    private static final int LINE = 20;
    private static final int BAR_X = 160;
    private static final int BAR_WIDTH = 440;
    private static final List<String> COLOURS = List.of("#1f6feb", "#79b0ff", "#9aa4af");

    private ResultChart() {}

    /** Draws the rows that have a throughput for both settings and for a peer. */
    static String render(List<Row> rows, Path results) throws IOException {
        StringBuilder body = new StringBuilder();
        int y = 0;
        for (Row row : rows) {
            List<RowResults.Figure> bars = bars(RowResults.read(results, row));
            if (bars.isEmpty() || !row.metrics().contains(Metric.OPS)) {
                continue;
            }
            y += LINE * 3 / 2;
            body.append("<text x='12' y='%s' font-weight='bold'>%s</text>\n".formatted(y, escape(row.title())));
            double highest =
                    bars.stream().mapToDouble(RowResults.Figure::value).max().orElseThrow();
            for (int i = 0; i < bars.size(); i++) {
                RowResults.Figure bar = bars.get(i);
                long width = Math.round(BAR_WIDTH * bar.value() / highest);
                y += LINE;
                body.append("<text x='12' y='%s'>%s</text>".formatted(y, escape(bar.system())))
                        .append("<rect x='%s' y='%s' width='%s' height='15' fill='%s'/>"
                                .formatted(BAR_X, y - 12, width, COLOURS.get(i)))
                        .append("<text x='%s' y='%s'>%s/s</text>\n"
                                .formatted(BAR_X + width + 6, y, Metric.OPS.format(bar.value())));
            }
        }
        return """
                <svg xmlns='http://www.w3.org/2000/svg' width='700' height='%s' font-family='sans-serif' font-size='13'>
                <title>Operations per second: Flotilla and the fastest peer</title>
                <rect width='100%%' height='100%%' fill='white'/>
                %s</svg>
                """.formatted(y + LINE, body);
    }

    private static List<RowResults.Figure> bars(RowResults found) {
        OptionalDouble plain = found.median(RowResults.DEFAULT, Metric.OPS);
        OptionalDouble production = found.median(RowResults.PRODUCTION, Metric.OPS);
        RowResults.Figure peer = found.bestPeer(Metric.OPS);
        return plain.isEmpty() || production.isEmpty() || peer == null
                ? List.of()
                : List.of(
                        new RowResults.Figure("Flotilla, default", plain.getAsDouble()),
                        new RowResults.Figure("Flotilla, production", production.getAsDouble()),
                        peer);
    }

    private static String escape(String text) {
        return text.replace("&", "&amp;").replace("<", "&lt;");
    }
}
