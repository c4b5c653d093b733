package io.flotilla.sim.run;

import io.flotilla.sim.Scenario;
import io.flotilla.sim.ScenarioFile;
import io.flotilla.sim.Seeds;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Setup;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Turns a failed run into a minimized scenario file, and the commands that reproduce it. */
public final class Replay {
    /** The time limit for minimizing; {@code -Dsim.minimize.seconds=N}. */
    private static final long MINIMIZE_NS = TimeUnit.SECONDS.toNanos(Long.getLong("sim.minimize.seconds", 100));

    private Replay() {}

    /** The command that runs one test class of a module of this project. */
    public static String command(String module, String test) {
        return "mvn -B verify -pl " + module + " -am -Dtest=" + test + " -Dsurefire.failIfNoSpecifiedTests=false";
    }

    /**
     * Minimizes a seed's scenario, writes it to {@code directory}, and describes the failure and how to reproduce it.
     *
     * @param command runs a test that takes {@code -Dsim.seed} and {@code -Dsim.scenario}, as those do that run
     *     {@link Seeds}
     */
    public static String report(Scenario failing, Throwable cause, Setup setup, Path directory, String command) {
        return "seed " + failing.seed() + " of " + versionAndCommit() + ": "
                + cause
                + "\n  again: " + command + " -Dsim.version=" + Scenario.VERSION + " -Dsim.seed=" + failing.seed()
                + "\n"
                + small(failing, cause, setup, directory, command);
    }

    /** The simulator's version and commit, which determine a seed's scenario. The commit is "unknown" without git. */
    static String versionAndCommit() {
        return "version " + Scenario.VERSION + " at commit " + commit();
    }

    private static String commit() {
        try {
            Process git = new ProcessBuilder("git", "rev-parse", "--short=12", "HEAD")
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            String out = new String(git.getInputStream().readAllBytes(), StandardCharsets.UTF_8).trim();
            return git.waitFor(10, TimeUnit.SECONDS) && git.exitValue() == 0 ? out : "unknown";
        } catch (IOException e) {
            return "unknown";
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return "unknown";
        }
    }

    /**
     * Minimizes and writes a scenario, and returns the command that reproduces it. Also for scenarios that no seed
     * stands for.
     */
    public static String small(Scenario failing, Throwable cause, Setup setup, Path directory, String command) {
        Minimizer minimizer = new Minimizer(Minimizer.sameFailure(cause, setup), MINIMIZE_NS);
        Scenario small = minimizer.minimize(failing);
        Throwable now = Minimizer.failureOf(small, setup);
        Path file = directory.resolve("seed-" + failing.seed() + ".txt");
        try {
            Files.createDirectories(directory);
            Files.writeString(file, "# " + firstLine(now) + "\n" + ScenarioFile.print(small));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return "  small (" + small.faults().size() + " of " + failing.faults().size() + " faults, "
                + small.shape().get(Setting.EVENTS) + " events, " + minimizer.attempts() + " tries): " + command
                + " -Dsim.scenario=" + file.toAbsolutePath();
    }

    private static String firstLine(@Nullable Throwable failure) {
        return String.valueOf(failure).lines().findFirst().orElse("");
    }
}
