package io.flotilla.example.kv.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.cli.Table;
import io.flotilla.example.kv.config.KvConfigException;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** Parses a command line, runs the command, and turns its failure into one message and an exit code. */
@Command(
        name = "flotilla-kv",
        description = "A replicated key-value store. Without a command it runs a node; see flotilla-kv --help.",
        subcommands = {
            KeyCommands.Get.class,
            KeyCommands.Put.class,
            KeyCommands.Del.class,
            KeyCommands.Scan.class,
            KeyCommands.Txn.class,
            WatchCommand.class,
            LockCommand.class,
            InitCommand.class,
            StatusCommand.class,
            NodeCommands.Members.class,
            NodeCommands.Remove.class,
            NodeCommands.Drain.class,
            NodeCommands.Transfer.class,
            ConfigCommand.class,
            CheckCommand.class,
            BackupCommand.class,
            RestoreCommand.class,
            OfflineCommands.Inspect.class,
            OfflineCommands.Verify.class,
            OfflineCommands.Compact.class,
            RepairCommand.class,
            CertsCommand.class,
            Cli.Completion.class,
            CommandLine.HelpCommand.class
        },
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:success",
            "1:failed, or found a problem",
            "2:invalid arguments",
            "3:key not found, or a condition did not hold",
            "4:unreachable or unavailable; nothing was changed",
            "5:not authenticated or not allowed",
            "6:a write may or may not have been applied",
            "7:the history of a watch is gone, or a lock was lost"
        },
        footerHeading = "%nExamples:%n",
        footer = {
            "  export FLOTILLA_ENDPOINTS=10.0.0.1:7002,10.0.0.2:7002",
            "  flotilla-kv status",
            "  flotilla-kv help backup"
        })
public final class Cli {
    /**
     * Maps options to their environment variables. The TLS variables differ from a node's, because a client uses other
     * files.
     */
    private static final Map<String, String> VARIABLES = Map.of(
            "--endpoints",
            "FLOTILLA_ENDPOINTS",
            "--token",
            "FLOTILLA_TOKEN",
            "--token.file",
            "FLOTILLA_TOKEN_FILE",
            "--tls.ca",
            "FLOTILLA_CLIENT_CA",
            "--tls.cert",
            "FLOTILLA_CLIENT_CERT",
            "--tls.key",
            "FLOTILLA_CLIENT_KEY",
            "--data.dir",
            "FLOTILLA_DATA_DIR");

    // The file type in a POSIX mode, and the types of a pipe and a character device.
    private static final int S_IFMT = 0xF000;
    private static final int S_IFIFO = 0x1000;
    private static final int S_IFCHR = 0x2000;

    final PrintStream out;
    final PrintStream err;

    private Cli(PrintStream out, PrintStream err) {
        this.out = out;
        this.err = err;
    }

    /** Whether the arguments name a command, and not the settings of a node. */
    public static boolean isCommand(List<String> arguments) {
        int position = commandPosition(arguments);
        return position < arguments.size()
                && Arrays.stream(Cli.class.getAnnotation(Command.class).subcommands())
                        .anyMatch(
                                type -> type.getAnnotation(Command.class).name().equals(arguments.get(position)));
    }

    private static int commandPosition(List<String> arguments) {
        int position = 0;
        while (position < arguments.size() && arguments.get(position).startsWith("--")) {
            String option = arguments.get(position);
            position += VARIABLES.containsKey(option) || option.equals("--output") ? 2 : 1;
        }
        return position;
    }

    /** Runs a command, and returns its exit code. The options that commands share may precede its name. */
    public static int run(List<String> arguments, Map<String, String> environment, PrintStream out, PrintStream err) {
        List<String> ordered = new ArrayList<>(arguments);
        ordered.add(0, ordered.remove(commandPosition(arguments)));
        String undecodable = UsageErrors.findUndecodable(arguments);
        if (undecodable != null) {
            err.println("flotilla-kv: " + undecodable);
            return CommandFailure.USAGE;
        }
        int exitCode = new CommandLine(new Cli(out, err))
                .setPosixClusteredShortOptionsAllowed(false)
                .setInterpolateVariables(false)
                .setExecutionStrategy(parsed -> {
                    UsageErrors.refuseAmbiguousHelp(parsed);
                    return new CommandLine.RunLast().execute(parsed);
                })
                .setExpandAtFiles(false)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setOut(new PrintWriter(out, true, UTF_8))
                .setErr(new PrintWriter(err, true, UTF_8))
                .setDefaultValueProvider(argument ->
                        argument instanceof CommandLine.Model.OptionSpec option ? defaultOf(option, environment) : null)
                .setParameterExceptionHandler((e, given) -> {
                    err.println("flotilla-kv: " + UsageErrors.describe(e, arguments) + "; see: flotilla-kv help "
                            + e.getCommandLine().getCommandName());
                    return CommandFailure.USAGE;
                })
                .setExecutionExceptionHandler((e, command, parsed) -> {
                    err.println("flotilla-kv " + command.getCommandName() + ": " + Table.printable(describe(e)));
                    return e instanceof CommandFailure failure
                            ? failure.exitCode
                            : e instanceof KvConfigException ? CommandFailure.USAGE : CommandFailure.FAILED;
                })
                .execute(ordered.toArray(String[]::new));
        // A watch has no end of its own, so closing its pipe is the usual way to stop it.
        return ordered.get(0).equals("watch") && isPipe(out) ? exitCode : checkOutput(exitCode, out, err);
    }

    /** Returns the exit code, but reports a failed write to {@code out}, and then never returns 0. */
    public static int checkOutput(int exitCode, PrintStream out, PrintStream err) {
        if (!out.checkError()) {
            return exitCode;
        }
        err.println(
                "flotilla-kv: the command has run, but its output is incomplete; check standard output for a full disk or a closed pipe");
        return exitCode == 0 ? CommandFailure.FAILED : exitCode;
    }

    private static boolean isPipe(PrintStream out) {
        return fileType(out) == S_IFIFO;
    }

    /** {@link System#console} would not do, because it also depends on standard input. */
    static boolean isTerminal(PrintStream out) {
        return fileType(out) == S_IFCHR;
    }

    /** Returns 0 unless the stream is standard output, and its type is known. */
    private static int fileType(PrintStream out) {
        try {
            return out.equals(System.out) ? (int) Files.getAttribute(Path.of("/dev/stdout"), "unix:mode") & S_IFMT : 0;
        } catch (IOException | UnsupportedOperationException e) {
            return 0;
        }
    }

    /** Returns the value of an option's environment variable. Called after the arguments are parsed. */
    private static @Nullable String defaultOf(CommandLine.Model.OptionSpec option, Map<String, String> environment) {
        // A token file takes precedence over a token, but an environment variable must not override a flag.
        boolean overridden = option.longestName().equals("--token.file")
                && !option.command()
                        .findOption("--token")
                        .originalStringValues()
                        .isEmpty();
        String variable = VARIABLES.get(option.longestName());
        return variable == null || overridden ? null : environment.get(variable);
    }

    private static String describe(Exception e) {
        if (e instanceof FileSystemException file && file.getReason() == null) {
            return file.getFile()
                    + (e instanceof NoSuchFileException
                            ? " does not exist"
                            : e instanceof AccessDeniedException
                                    ? ": permission denied"
                                    : " already exists or is not usable");
        }
        return e.getMessage() == null ? e.toString() : e.getMessage().replace("\n", "; ");
    }

    @Command(
            name = "completion",
            description = "Print a completion script for bash and zsh.",
            footerHeading = "%nExample:%n",
            footer = "  source <(flotilla-kv completion)")
    static final class Completion extends Action {
        @Override
        int run() {
            out().print(AutoComplete.bash("flotilla-kv", spec.root().commandLine()));
            return 0;
        }
    }
}
