package io.flotilla.example.benchmark;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalDouble;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;

/** Draws throughput against the number of busy groups as an SVG line chart, from the rows named {@code busy-GROUPS}. */
final class GroupsChart {
    static final String FILE = "groups.svg";

    private static final String PREFIX = "busy-";
    private static final int LEFT = 50;
    private static final int WIDTH = 610;
    private static final int BOTTOM = 290;
    private static final int HEIGHT = 230;
    private static final int LABEL_HEIGHT = 15;

    private GroupsChart() {}

    /** Whether a row belongs to this chart instead of the table. */
    static boolean shows(Row row) {
        return row.id().startsWith(PREFIX);
    }

    /** The results of this chart's rows, by their number of groups. */
    static SortedMap<Integer, RowResults> read(List<Row> rows, Path results) throws IOException {
        SortedMap<Integer, RowResults> byGroups = new TreeMap<>();
        for (Row row : rows.stream().filter(GroupsChart::shows).toList()) {
            byGroups.put(Integer.parseInt(row.id().substring(PREFIX.length())), RowResults.read(results, row));
        }
        return byGroups;
    }

    /** The rows are evenly spaced, and the throughput scale starts at zero. A run that failed has no point. */
    static String render(List<Row> rows, Path results) throws IOException {
        SortedMap<Integer, RowResults> byGroups = read(rows, results);
        double highest = 1;
        for (RowResults found : byGroups.values()) {
            for (BusySeries series : BusySeries.values()) {
                highest = Math.max(highest, series.ops(found).orElse(0));
            }
        }
        StringBuilder body = new StringBuilder();
        int column = 0;
        for (int groups : byGroups.keySet()) {
            body.append(text(x(column++, byGroups.size()), BOTTOM + 20, "black", Metric.OPS.format(groups)));
        }
        List<RowResults> columns = List.copyOf(byGroups.values());
        int legendLine = 0;
        for (BusySeries series : BusySeries.values()) {
            body.append(text(600, 22 + 18 * legendLine++, series.colour(), series.title()));
            appendLine(body, series, columns, highest);
        }
        return """
                <svg xmlns='http://www.w3.org/2000/svg' width='700' height='340' font-family='sans-serif' font-size='13'>
                <title>Writes per second against the number of busy groups</title>
                <rect width='100%%' height='100%%' fill='white'/>
                <text x='12' y='22' font-weight='bold'>Writes per second, one outstanding per group</text>
                <line x1='12' y1='%s' x2='688' y2='%s' stroke='black'/>
                <text x='350' y='330' text-anchor='middle'>busy groups</text>
                %s</svg>
                """.formatted(BOTTOM, BOTTOM, body);
    }

    private static void appendLine(StringBuilder body, BusySeries series, List<RowResults> columns, double highest) {
        StringJoiner points = new StringJoiner(" ");
        for (int column = 0; column < columns.size(); column++) {
            OptionalDouble ops = series.ops(columns.get(column));
            if (ops.isPresent()) {
                long x = x(column, columns.size());
                long y = y(ops.getAsDouble(), highest);
                points.add(x + "," + y);
                body.append("<circle cx='%s' cy='%s' r='3' fill='%s'/>".formatted(x, y, series.colour()))
                        .append(text(
                                column == 0 ? x - 26 : x + 14,
                                labelY(ops.getAsDouble(), columns.get(column), highest),
                                series.colour(),
                                Metric.OPS.format(ops.getAsDouble())));
            }
        }
        body.append("<polyline points='%s' fill='none' stroke='%s' stroke-width='2'/>\n"
                .formatted(points, series.colour()));
    }

    /** A label is above its point, and above the labels of the lower points. */
    private static long labelY(double ops, RowResults column, double highest) {
        long y = y(ops, highest) - LABEL_HEIGHT;
        for (BusySeries series : BusySeries.values()) {
            double other = series.ops(column).orElse(ops);
            if (other < ops) {
                y = Math.min(y, labelY(other, column, highest) - LABEL_HEIGHT);
            }
        }
        return y;
    }

    private static long y(double ops, double highest) {
        return BOTTOM - Math.round(HEIGHT * ops / highest);
    }

    private static long x(int column, int columns) {
        return LEFT + (long) WIDTH * column / Math.max(1, columns - 1);
    }

    private static String text(long x, long y, String colour, String text) {
        return "<text x='%s' y='%s' fill='%s' text-anchor='middle'>%s</text>\n".formatted(x, y, colour, text);
    }
}
