package io.flotilla.example.benchmark.jmh;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.openjdk.jmh.Main;

/**
 * Runs this package's benchmarks with JMH's command line and its allocation profiler. Forks inherit this JVM's flags.
 */
public final class SmallBenchmarks {
    private SmallBenchmarks() {}

    /** Takes JMH's arguments. Without arguments, runs all benchmarks. */
    public static void main(String[] arguments) throws IOException {
        List<String> all = new ArrayList<>(List.of("-prof", "gc"));
        all.addAll(List.of(arguments));
        Main.main(all.toArray(new String[0]));
    }
}
