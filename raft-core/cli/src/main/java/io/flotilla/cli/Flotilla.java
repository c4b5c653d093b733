package io.flotilla.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.server.ClusterServer;
import io.flotilla.server.settings.DurationText;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The entry point of the tool. */
@Command(
        name = "flotilla",
        description = "Operates a service that runs on ClusterServer.",
        subcommands = {
            ServerCommands.Init.class,
            StatusCommands.Status.class,
            StatusCommands.Groups.class,
            StatusCommands.Group.class,
            ServerCommands.CheckStop.class,
            ServerCommands.Drain.class,
            ServerCommands.Undrain.class,
            ServerCommands.Remove.class,
            ServerCommands.Readmit.class,
            ReplicaCommands.Check.class,
            ReplicaCommands.Rebuild.class,
            ReplicaCommands.Resume.class,
            OpenReserveCommand.class,
            ReplicaCommands.RequireVersion.class,
            ShardCommands.Show.class,
            ShardCommands.Resize.class,
            KeyCommands.Key.class,
            KeyCommands.Events.class,
            KeyCommands.Read.class,
            KeyCommands.Propose.class,
            NameCommands.ListNames.class,
            NameCommands.Create.class,
            NameCommands.Destroy.class,
            NameCommands.Export.class,
            NameCommands.Import.class,
            BackupCommands.Take.class,
            BackupCommands.Verify.class,
            BackupCommands.Restore.class,
            OfflineCommands.Bootstrap.class,
            OfflineCommands.Inspect.class,
            RecoverCommand.class,
            ReplicaCommands.Abandon.class,
            OfflineCommands.Repair.class,
            OfflineCommands.Discard.class,
            CertsCommand.class,
            CommandLine.HelpCommand.class
        },
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:success",
            "1:failed, or found a problem",
            "2:invalid arguments or settings",
            "3:a quorum or data would be at risk; nothing was changed",
            "4:unreachable or unavailable; nothing was changed",
            "5:not allowed",
            "6:the operation may continue; repeat the command to wait for it, but for propose, follow its advice"
        },
        footerHeading = "%nExamples:%n",
        footer = {
            "  export FLOTILLA_DEPLOYMENT=orders FLOTILLA_SEEDS=a:7001,b:7001",
            "  flotilla status",
            "  flotilla help backup"
        })
public final class Flotilla {
    static final int PROBLEM = 1;
    static final int USAGE = 2;
    static final int RISK = 3;
    static final int UNAVAILABLE = 4;
    static final int DENIED = 5;
    static final int UNFINISHED = 6;

    /** Over a century, and still within the range of a deadline in nanoseconds. */
    private static final Duration MAX_TIME = Duration.ofHours(999_999);

    /** Java puts this character in place of the bytes of an argument that its locale cannot decode. */
    private static final int UNDECODABLE = 0xFFFD;

    /** The failures that a later attempt may not have. */
    private static final List<Class<? extends FlotillaException>> TRANSIENT = List.of(
            FlotillaException.NotLeader.class,
            FlotillaException.NoLeader.class,
            FlotillaException.Busy.class,
            FlotillaException.DeadlineExceeded.class,
            FlotillaException.LeadershipLost.class,
            FlotillaException.Stopped.class,
            FlotillaException.Unavailable.class,
            FlotillaException.SessionExpired.class,
            FlotillaException.MembershipChanged.class,
            FlotillaException.ConfigChanged.class);

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help.")
    boolean help;

    @Option(names = "--version", versionHelp = true, description = "Show the release of this tool.")
    boolean version;

    private Flotilla() {}

    /** Runs one command, and exits with its code. */
    public static void main(String[] arguments) {
        turnOffLog();
        PrintWriter out = new PrintWriter(System.out, false, UTF_8);
        System.exit(run(arguments, System.getenv(), out, new PrintWriter(System.err, true, UTF_8)));
    }

    /** Every failure is printed as the command's error, so the library's log is not needed. */
    static void turnOffLog() {
        System.setProperty("slf4j.internal.verbosity", "ERROR");
        System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
    }

    /**
     * Runs one command, and returns its exit code. Results go to {@code out}, and progress and errors to {@code err}.
     */
    public static int run(String[] arguments, Map<String, String> environment, PrintWriter out, PrintWriter err) {
        CommandLine line = new CommandLine(new Flotilla())
                .registerConverter(Duration.class, Flotilla::parseDuration)
                .registerConverter(Path.class, Flotilla::parsePath)
                .setExpandAtFiles(false)
                .setOut(out)
                .setErr(err)
                .setDefaultValueProvider(new Environment(environment))
                .setExecutionExceptionHandler((failure, command, parsed) -> {
                    // Only these two have messages that are written for people.
                    boolean worded = failure instanceof FlotillaException
                            || failure.getClass().equals(IOException.class);
                    String code = failure instanceof FlotillaException.Rejected rejection
                            ? "rejected as " + rejection.code() + ": "
                            : "";
                    err.println("error: " + code
                            + Table.printable(String.valueOf(worded ? failure.getMessage() : failure)));
                    return exitCode(failure);
                });
        line.getCommandSpec().version("flotilla " + ClusterServer.release());
        try {
            for (int i = 0; i < arguments.length; i++) {
                if (arguments[i].indexOf(UNDECODABLE) >= 0) {
                    err.println(
                            "error: Java could not decode argument " + (i + 1) + "; set LC_ALL=C.UTF-8 and write it in"
                                    + " UTF-8, or write the bytes of a key or a name as \\xNN, and give a payload with --file");
                    return USAGE;
                }
            }
            return line.execute(arguments);
        } finally {
            out.flush();
            err.flush();
        }
    }

    private static int exitCode(Exception failure) {
        if (failure instanceof FlotillaException.PermissionDenied) {
            return DENIED;
        } else if (failure instanceof FlotillaException.InvalidRequest
                || failure instanceof FlotillaException.PayloadTooBig) {
            return USAGE;
        } else if (failure instanceof FlotillaException known
                && TRANSIENT.stream().anyMatch(type -> type.isInstance(known))) {
            return known.outcome() == Outcome.NOT_APPLIED ? UNAVAILABLE : UNFINISHED;
        }
        return PROBLEM;
    }

    private static Path parsePath(String text) {
        if (text.isBlank()) {
            throw new CommandLine.TypeConversionException("the path is empty; check the variable that should name it");
        }
        if (text.matches("(?s)([A-Za-z][A-Za-z0-9+.-]*:/|[^/]+@[^/]+:).*")) {
            throw new CommandLine.TypeConversionException(
                    text
                            + " is not a local path; use a local or mounted directory, and copy the files with your storage's tool");
        }
        if (text.startsWith("~/")) {
            throw new CommandLine.TypeConversionException("the shell has not expanded ~ in " + text + "; write $HOME");
        }
        return Path.of(text);
    }

    /** A number without a unit is in seconds. */
    private static Duration parseDuration(String text) {
        return DurationText.parse(text.matches("[0-9]+") ? text + "s" : text)
                .filter(time -> time.isPositive() && time.compareTo(MAX_TIME) <= 0)
                .orElseThrow(() ->
                        new CommandLine.TypeConversionException("write a time such as 30s, 10m or 2h, not " + text));
    }
}
