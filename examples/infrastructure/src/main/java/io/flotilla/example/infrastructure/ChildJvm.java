package io.flotilla.example.infrastructure;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Builds the command line of a JVM that runs a class of this JVM's class path. */
public final class ChildJvm {
    /** The environment variables from which every JVM reads options. */
    public static final List<String> OPTION_VARIABLES =
            List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS");

    private static final Pattern COLLECTOR = Pattern.compile("-XX:\\+Use(Serial|Parallel|G1|Z|Shenandoah|Epsilon)GC");

    private ChildJvm() {}

    /**
     * Returns a mutable list, to which the caller adds the program's arguments. It passes on the access flags that
     * Flotilla needs.
     */
    public static List<String> command(Class<?> main, String... jvmFlags) {
        Stream<String> accessFlags = ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(flag -> flag.startsWith("--") || flag.startsWith("-Dsun.misc.unsafe."));
        return bareCommand(main, Stream.concat(accessFlags, Stream.of(jvmFlags)).toArray(String[]::new));
    }

    /** As {@link #command}, without this JVM's access flags, to test which flags a program needs. */
    public static List<String> bareCommand(Class<?> main, String... jvmFlags) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        // These JVMs run too briefly to repay the optimizing compiler. Long-running nodes do better with it.
        command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:-UsePerfData"));
        if (!selectsCollector(jvmFlags)) {
            command.add("-XX:+UseSerialGC");
        }
        command.addAll(List.of(jvmFlags));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
        return command;
    }

    /** Whether the flags or the inherited environment select a garbage collector. A JVM refuses to start with two. */
    private static boolean selectsCollector(String... jvmFlags) {
        return Stream.concat(Stream.of(jvmFlags), OPTION_VARIABLES.stream().map(System::getenv))
                .anyMatch(
                        options -> options != null && COLLECTOR.matcher(options).find());
    }
}
