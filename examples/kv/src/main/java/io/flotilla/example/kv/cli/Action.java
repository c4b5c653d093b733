package io.flotilla.example.kv.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.FlotillaException;
import io.flotilla.cli.Table;
import io.flotilla.example.kv.api.Durations;
import io.flotilla.example.kv.api.Json;
import java.io.Console;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.Callable;
import me.tongfei.progressbar.DelegatingProgressBarConsumer;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Base class of the commands: help, the output format and progress bars. */
@SuppressWarnings("NullAway.Init") // set by picocli
abstract class Action implements Callable<Integer> {
    enum Format {
        TABLE,
        JSON
    }

    @Spec
    CommandSpec spec;

    @Option(names = "--output", paramLabel = "table|json", description = "Output format (default: table).")
    Format format = Format.TABLE;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help.")
    boolean help;

    /** Returns the exit code. */
    abstract int run() throws Exception;

    @Override
    public final Integer call() throws Exception {
        try {
            return run();
        } finally {
            out().flush();
        }
    }

    final PrintStream out() {
        return ((Cli) spec.root().userObject()).out;
    }

    /** Prints a result as JSON or as text, as the user has asked. */
    final void print(Object json, Object text) {
        out().writeBytes(((format == Format.JSON ? Json.write(json) : text.toString()) + "\n").getBytes(UTF_8));
    }

    /** A bar on standard error, drawn only on a terminal. */
    @SuppressWarnings("SystemConsoleNull") // the default console of JDK 25 can be null
    final ProgressBar progressBar(String task, long total) {
        ProgressBarBuilder bar = new ProgressBarBuilder()
                .setTaskName(task)
                .setInitialMax(total)
                .setStyle(ProgressBarStyle.ASCII)
                .setUpdateIntervalMillis(200);
        Console console = System.console();
        return (console != null && console.isTerminal()
                        ? bar
                        : bar.setConsumer(new DelegatingProgressBarConsumer(line -> {}, 80)))
                .build();
    }

    final void warn(String message) {
        spec.commandLine().getErr().println("warning: " + Table.printable(message));
    }

    /** Parses the value of an option. */
    static Duration duration(String option, String text) {
        try {
            return Durations.parse(option, text);
        } catch (FlotillaException e) {
            throw new CommandFailure(CommandFailure.USAGE, String.valueOf(e.getMessage()));
        }
    }

    static String formatSize(long bytes) {
        return String.format(Locale.ROOT, "%.1f MiB", bytes / 1048576.0);
    }
}
