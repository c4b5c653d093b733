package io.flotilla.example.benchmark;

import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.stream.Stream;

/** The flags of a child JVM whose speed is measured. Other child JVMs run without the optimizing compiler. */
public final class MeasuredJvm {
    /** The manual recommends the last three on few cores. */
    private static final List<String> COMPILER = List.of(
            "-XX:TieredStopAtLevel=4", "-XX:MaxInlineLevel=5", "-XX:FreqInlineSize=100", "-XX:InlineSmallCode=1000");

    private MeasuredJvm() {}

    /** The compiler's flags, this JVM's {@code -XX} flags, and then {@code more}. The last value of a flag counts. */
    public static List<String> flags(String... more) {
        Stream<String> inherited = ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(flag -> flag.startsWith("-XX:") && !COMPILER.contains(flag));
        return Stream.of(COMPILER.stream(), inherited, Stream.of(more))
                .flatMap(part -> part)
                .toList();
    }

    /** As {@link #flags}, for a host with a fixed heap, such as {@code 512m}. */
    static String[] withHeap(String heap) {
        return flags("-Xms" + heap, "-Xmx" + heap, "-XX:+ExitOnOutOfMemoryError")
                .toArray(String[]::new);
    }
}
