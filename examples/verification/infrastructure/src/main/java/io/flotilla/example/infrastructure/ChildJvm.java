package io.flotilla.example.infrastructure;

import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Launches a JVM with this JVM's class path. It can be started more than once. Not thread safe. */
public final class ChildJvm {
    /** The environment variables from which every JVM reads options. */
    public static final List<String> OPTION_VARIABLES =
            List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS");

    private static final Pattern COLLECTOR = Pattern.compile("-XX:\\+Use(Serial|Parallel|G1|Z|Shenandoah|Epsilon)GC");

    private final ProcessBuilder builder;
    private @Nullable Path temporary;

    private ChildJvm(List<String> command) {
        builder = new ProcessBuilder(command).redirectError(Redirect.INHERIT);
    }

    /** By default, the input and the output are pipes, and the errors go to those of this JVM. */
    public static ChildJvm of(Class<?> main, String... jvmFlags) {
        return new ChildJvm(command(main, jvmFlags));
    }

    /** As {@link #of}, for a program in one source file. */
    public static ChildJvm ofSource(Path file, String... jvmFlags) {
        return new ChildJvm(commandLine(file.toString(), withAccessFlags(jvmFlags)));
    }

    /** Adds arguments of the program. */
    public ChildJvm with(Object... arguments) {
        Stream.of(arguments).map(String::valueOf).forEach(builder.command()::add);
        return this;
    }

    /** Appends the output and the errors to a file. */
    public ChildJvm logTo(Path file) {
        builder.redirectErrorStream(true).redirectOutput(Redirect.appendTo(file.toFile()));
        return this;
    }

    /** Appends only the errors to a file. */
    public ChildJvm logErrorsTo(Path file) {
        builder.redirectError(Redirect.appendTo(file.toFile()));
        return this;
    }

    /** Sets where the JVM unpacks its native libraries, which a SIGKILL leaves behind. Each start creates it. */
    public ChildJvm temporaryDirectory(Path directory) {
        temporary = directory;
        builder.command().add(1, "-Djava.io.tmpdir=" + directory);
        return this;
    }

    /** For other changes to the command line, the environment or the streams. */
    public ProcessBuilder builder() {
        return builder;
    }

    /** Starts a process, which the caller must end. */
    public Process start() throws IOException {
        if (temporary != null) {
            Files.createDirectories(temporary);
        }
        return builder.start();
    }

    /** Where the errors go, for messages. */
    String logName() {
        File file = (builder.redirectErrorStream() ? builder.redirectOutput() : builder.redirectError()).file();
        return file == null ? "the standard error" : file.toString();
    }

    /** Sends SIGKILL, unless the process has exited, and waits for the exit. */
    public static void kill(Process process) {
        process.destroyForcibly().onExit().join();
    }

    /**
     * Returns a mutable list, to which the caller adds the program's arguments. It passes on the access flags that
     * Flotilla needs.
     */
    public static List<String> command(Class<?> main, String... jvmFlags) {
        return bareCommand(main, withAccessFlags(jvmFlags));
    }

    private static String[] withAccessFlags(String... jvmFlags) {
        Stream<String> accessFlags = ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(flag -> flag.startsWith("--") || flag.startsWith("-Dflotilla.development"));
        return Stream.concat(accessFlags, Stream.of(jvmFlags)).toArray(String[]::new);
    }

    /** As {@link #command}, without this JVM's access flags, to test which flags a program needs. */
    public static List<String> bareCommand(Class<?> main, String... jvmFlags) {
        return commandLine(main.getName(), jvmFlags);
    }

    private static List<String> commandLine(String main, String... jvmFlags) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        // These JVMs run too briefly to repay the optimizing compiler. Long-running nodes do better with it.
        command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:-UsePerfData"));
        if (!selectsCollector(jvmFlags)) {
            command.add("-XX:+UseSerialGC");
        }
        command.addAll(List.of("-cp", System.getProperty("java.class.path")));
        command.addAll(List.of(jvmFlags)); // they may replace the class path
        command.add(main);
        return command;
    }

    /** Whether the flags or the inherited environment select a garbage collector. A JVM refuses to start with two. */
    private static boolean selectsCollector(String... jvmFlags) {
        return Stream.concat(Stream.of(jvmFlags), OPTION_VARIABLES.stream().map(System::getenv))
                .anyMatch(
                        options -> options != null && COLLECTOR.matcher(options).find());
    }
}
