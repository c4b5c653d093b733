package io.flotilla.example.benchmark;

import java.util.Comparator;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.stream.Stream;

/** A line of the chart of busy groups, and a column of the README's table. */
enum BusySeries {
    FLOTILLA_IN_MEMORY("Flotilla, in memory", "#1f6feb", RowResults.DEFAULT),
    DRAGONBOAT_IN_MEMORY("dragonboat, in memory", "#6e7781", "dragonboat-pebble dragonboat-tan"),
    FLOTILLA_ON_DISK("Flotilla, on disk", "#1a7f37", "flotilla-rocksdb"),
    DRAGONBOAT_ON_DISK("dragonboat, on disk", "#bc4c00", "dragonboat-pebble-disk");

    private final String title;
    private final String colour;
    private final String systems;

    /** @param systems the names in the results, separated by spaces; the one with the highest rate counts */
    BusySeries(String title, String colour, String systems) {
        this.title = title;
        this.colour = colour;
        this.systems = systems;
    }

    String title() {
        return title;
    }

    String colour() {
        return colour;
    }

    OptionalDouble ops(RowResults results) {
        return median(results, Metric.OPS);
    }

    OptionalDouble median(RowResults results, Metric metric) {
        Optional<String> fastest = Stream.of(systems.split(" ", -1))
                .max(Comparator.comparingDouble(
                        system -> results.median(system, Metric.OPS).orElse(0)));
        return results.median(fastest.orElseThrow(), metric);
    }
}
