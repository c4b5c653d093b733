package io.flotilla.example.benchmark;

import java.util.Locale;

/** A figure of a run that the table can show. */
enum Metric {
    OPS("ops", "ops_per_s", "ops/s", true, Unit.COUNT),
    P50("p50", "p50_us", "p50", false, Unit.MICROS),
    P99("p99", "p99_us", "p99", false, Unit.MICROS),
    CPU("cpu", "cpu_us_per_op", "CPU per op", false, Unit.MICROS_OF_CPU),
    ALLOC("alloc", "alloc_bytes_per_op", "allocated per op", false, Unit.BYTES),
    LEADERS("leaders", "all_leaders_ms", "all leaders after", false, Unit.MILLIS),
    FAILOVER("failover", "failover_ms", "all groups write again after", false, Unit.MILLIS),
    RESTART("restart", "restart_s", "restart", false, Unit.SECONDS),
    THREADS("threads", "threads", "threads", false, Unit.COUNT),
    HEAP("heap", "heap_kb_per_group_replica", "heap per replica", false, Unit.KILOBYTES),
    CORE("core", "cpu_pct_of_one_core", "CPU of one core", false, Unit.PERCENT);

    private enum Unit {
        COUNT,
        BYTES,
        KILOBYTES,
        SECONDS,
        MILLIS,
        MICROS,
        MICROS_OF_CPU,
        PERCENT
    }

    private static final double PRECISE_BELOW = 10;
    private static final double MILLIS_FROM = 1000;

    private final String label;
    private final String key;
    private final String title;
    private final boolean higherIsBetter;
    private final Unit unit;

    Metric(String label, String key, String title, boolean higherIsBetter, Unit unit) {
        this.label = label;
        this.key = key;
        this.title = title;
        this.higherIsBetter = higherIsBetter;
        this.unit = unit;
    }

    /**
     * Returns the metric with this label in {@code rows.txt}.
     *
     * @throws IllegalArgumentException if there is none
     */
    static Metric ofLabel(String label) {
        for (Metric metric : values()) {
            if (metric.label.equals(label)) {
                return metric;
            }
        }
        throw new IllegalArgumentException("unknown metric \"" + label + "\"");
    }

    /** Returns the metric's key in a JSON result. */
    String key() {
        return key;
    }

    /** Returns the metric's title in the table. */
    String title() {
        return title;
    }

    boolean isBetter(double a, double b) {
        return higherIsBetter ? a > b : a < b;
    }

    /** Formats a value with its unit. */
    String format(double value) {
        return switch (unit) {
            case COUNT -> formatGrouped(value);
            case BYTES -> formatGrouped(value) + " B";
            case KILOBYTES -> formatFixed(value) + " KB";
            case SECONDS -> formatGrouped(Math.ceil(value)) + " s";
            case MILLIS -> formatGrouped(value) + " ms";
            case MICROS -> formatMicros(value);
            case MICROS_OF_CPU -> formatFixed(value) + " µs";
            case PERCENT -> formatFixed(value) + " %";
        };
    }

    private static String formatGrouped(double value) {
        return String.format(Locale.ROOT, "%,d", Math.round(value));
    }

    private static String formatFixed(double value) {
        return value >= PRECISE_BELOW ? formatGrouped(value) : String.format(Locale.ROOT, "%.2f", value);
    }

    private static String formatMicros(double value) {
        return value >= MILLIS_FROM ? formatFixed(value / MILLIS_FROM) + " ms" : formatGrouped(value) + " µs";
    }
}
