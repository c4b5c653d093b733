package io.flotilla.example.benchmark;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;

/**
 * Renders the table of SPEED.md from the raw results. The arguments are {@code rows.txt}, the results directory and
 * optionally the page, whose marked section is replaced, as is the README's. Without the page, the table is printed.
 */
public final class ResultTable {
    static final String BEGIN = "<!-- benchmark table: written by examples/compare.sh -->";
    static final String BEGIN_GROUPS = "<!-- table of busy groups: written by examples/compare.sh -->";
    static final String END = "<!-- end of benchmark table -->";

    private ResultTable() {}

    public static void main(String[] arguments) throws IOException {
        List<Row> rows = Row.parse(Files.readAllLines(Path.of(arguments[0])));
        Path results = Path.of(arguments[1]);
        String table = render(rows, results);
        if (arguments.length > 2) {
            Path page = Path.of(arguments[2]);
            Files.writeString(page, replaceIn(Files.readString(page), table));
            Files.writeString(page.resolveSibling(ResultChart.FILE), ResultChart.render(rows, results));
            Path readme = page.resolveSibling("../../README.md");
            Files.writeString(readme, replaceInReadme(Files.readString(readme), rows, results));
        } else {
            System.out.print(table);
        }
    }

    /** Renders the Markdown table, with a line per metric of each measured row, followed by the hardware. */
    static String render(List<Row> rows, Path results) throws IOException {
        StringBuilder out = new StringBuilder(
                        "| Workload | Figure | Default | Production | Best peer | Default ÷ peer | Production ÷ peer |\n")
                .append("| --- | --- | ---: | ---: | ---: | ---: | ---: |\n");
        Set<String> machines = new TreeSet<>();
        for (Row row : rows.stream().filter(each -> !ReadmeTable.isBusy(each)).toList()) {
            RowResults found = RowResults.read(results, row);
            if (!found.runs().isEmpty()) {
                append(out, row, found);
            }
            machines.addAll(found.machines());
        }
        machines.forEach(machine -> out.append('\n').append(machine).append('\n'));
        return out.toString();
    }

    /**
     * Replaces the table between the markers.
     *
     * @throws IllegalArgumentException if the page has no markers
     */
    static String replaceIn(String page, String table) {
        return replaceAfter(BEGIN, page, table);
    }

    static String replaceInReadme(String readme, List<Row> rows, Path results) throws IOException {
        String withGroups = replaceAfter(BEGIN_GROUPS, readme, ReadmeTable.renderGroups(rows, results));
        return replaceIn(withGroups, ReadmeTable.render(rows, results));
    }

    private static String replaceAfter(String marker, String page, String table) {
        int begin = page.indexOf(marker);
        int end = page.indexOf(END, begin);
        if (begin < 0 || end < begin) {
            throw new IllegalArgumentException(
                    "table markers not found: expected \"" + marker + "\" and \"" + END + "\"");
        }
        return page.substring(0, begin) + marker + "\n" + table + page.substring(end);
    }

    private static void append(StringBuilder out, Row row, RowResults found) {
        String title = row.title() + (found.invalidRuns() == 0 ? "" : " (**" + found.invalidRuns() + " runs failed**)");
        for (Metric metric : row.metrics()) {
            List<OptionalDouble> ours =
                    List.of(found.median(RowResults.DEFAULT, metric), found.median(RowResults.PRODUCTION, metric));
            RowResults.Figure peer = found.bestPeer(metric);
            StringJoiner line = new StringJoiner(" | ", "| ", " |\n").add(title).add(metric.title());
            ours.forEach(each -> line.add(each.isEmpty() ? "–" : metric.format(each.getAsDouble())));
            line.add(peer == null ? "–" : metric.format(peer.value()) + " (" + peer.system() + ")");
            ours.forEach(each ->
                    line.add(each.isEmpty() || peer == null ? "–" : formatRatio(each.getAsDouble() / peer.value())));
            out.append(line);
            title = "";
        }
    }

    private static String formatRatio(double ratio) {
        return String.format(Locale.ROOT, ratio >= 10 ? "%.0f×" : ratio >= 1 ? "%.1f×" : "%.2f×", ratio);
    }
}
