package io.flotilla.example.benchmark;

import java.util.List;
import java.util.StringJoiner;
import java.util.function.ToDoubleFunction;

/** Draws the samples of {@link SoakBench} as four SVG line charts with a common time axis. */
final class SoakChart {
    private static final int LEFT = 70;
    private static final int WIDTH = 600;
    private static final int HEIGHT = 80;
    private static final int TITLE_HEIGHT = 34;

    record Sample(double opsPerSecond, double p99Ms, double heapMb, double storeMb) {}

    private SoakChart() {}

    /** The samples are evenly spaced over {@code seconds}. Each scale runs from zero to the highest value. */
    static String render(List<Sample> samples, int seconds) {
        String panels = panel(0, "Writes per second", samples, Sample::opsPerSecond)
                + panel(1, "p99 latency, ms", samples, Sample::p99Ms)
                + panel(2, "Live heap of all hosts, MiB", samples, Sample::heapMb)
                + panel(3, "Log store of a host that stays up, MiB", samples, Sample::storeMb);
        return """
                <svg xmlns='http://www.w3.org/2000/svg' width='700' height='490' font-family='sans-serif' font-size='13'>
                <title>Throughput, latency, heap and disk use while a host fails and returns</title>
                <rect width='100%%' height='100%%' fill='white'/>
                %s<g text-anchor='middle'><text x='70' y='476'>0</text><text x='270' y='476'>%s s</text>
                <text x='370' y='476'>one host is down</text><text x='470' y='476'>%s s</text><text x='670' y='476'>%s s</text></g>
                </svg>
                """.formatted(panels, seconds / 3, 2 * seconds / 3, seconds);
    }

    private static String panel(int row, String title, List<Sample> samples, ToDoubleFunction<Sample> value) {
        double highest = Math.max(1, samples.stream().mapToDouble(value).max().orElse(0));
        StringJoiner points = new StringJoiner(" ");
        for (int i = 0; i < samples.size(); i++) {
            points.add(WIDTH * (i + 1) / samples.size() + ","
                    + Math.round(HEIGHT * (1 - value.applyAsDouble(samples.get(i)) / highest)));
        }
        return """
                <g transform='translate(%s,%s)'><rect x='200' width='200' height='80' fill='#eaeef2'/>
                <text y='-10' font-weight='bold'>%s</text><path d='M0,0V80H600' fill='none' stroke='black'/>
                <text x='-6' y='8' text-anchor='end'>%s</text><text x='-6' y='82' text-anchor='end'>0</text>
                <polyline points='%s' fill='none' stroke='#1f6feb' stroke-width='2'/></g>
                """.formatted(
                        LEFT, TITLE_HEIGHT + row * (HEIGHT + TITLE_HEIGHT), title, Metric.OPS.format(highest), points);
    }
}
