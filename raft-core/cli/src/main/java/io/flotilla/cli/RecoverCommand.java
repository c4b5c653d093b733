package io.flotilla.cli;

import io.flotilla.server.Inspection;
import io.flotilla.server.RecoveryPlan;
import io.flotilla.server.RecoveryPlan.Step;
import io.flotilla.server.ServerSettings;
import io.flotilla.server.StoppedServer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows or applies the plan for a cluster that has lost a quorum. */
@Command(
        name = "recover",
        description = {
            "Continue a cluster that has permanently lost a quorum.",
            "Stop all survivors, save flotilla inspect --json of each, and run this on each with all those files."
        })
final class RecoverCommand extends Action {
    @Parameters(paramLabel = "FILE", arity = "1..*", description = "One for each survivor, in any order.")
    List<Path> files = new ArrayList<>();

    @Mixin
    SettingsOptions options = new SettingsOptions();

    @Option(names = "--force", description = "Go ahead. Without it, only the plan and the risk are shown.")
    boolean force;

    @Override
    public Integer call() {
        ServerSettings settings = options.loadStopped(this);
        List<Inspection> survivors = files.stream().map(Inspection::read).toList();
        if (!force) {
            RecoveryPlan plan = StoppedServer.planRecovery(settings, survivors);
            if (!json) {
                print(plan, describe(plan));
            }
            return refuse(
                    plan,
                    "each listed group loses the acknowledged writes that its chosen log lacks, and a group that only"
                            + " other servers had is lost whole. Servers other than " + plan.survivors()
                            + " can return only with empty directories, so check that no survivor is missing");
        }
        RecoveryPlan plan = StoppedServer.recover(settings, survivors);
        print(
                plan,
                describe(plan),
                "Server " + settings.id() + " has the plan. Apply it on each of " + plan.survivors()
                        + ", and start them.",
                "Then start each lost server with an empty directory, or remove it.");
        return count(plan, Step.UNRECOVERABLE) == 0 ? 0 : Flotilla.PROBLEM;
    }

    private static List<Object> describe(RecoveryPlan plan) {
        Table table = new Table("GROUP", "STEP", "FROM", "LAST TERM", "LAST INDEX", "DISCARD ON", "NOTE");
        for (RecoveryPlan.Group group : plan.groups()) {
            if (group.step() != Step.KEEP
                    || !group.discards().isEmpty()
                    || !group.note().isEmpty()) {
                boolean usable = group.step() != Step.UNRECOVERABLE;
                table.row(
                        label(group.id()),
                        group.step().name().toLowerCase(Locale.ROOT),
                        usable ? group.server() : "-",
                        usable ? group.lastTerm() : "-",
                        usable ? group.lastIndex() : "-",
                        group.discards().isEmpty() ? "-" : String.join(" ", group.discards()),
                        group.note());
            }
        }
        long split = count(plan, Step.CHOOSE);
        return List.of(
                "Plan " + plan.cluster() + ": survivors " + plan.survivors() + ", lost " + plan.lost(),
                count(plan, Step.KEEP) + " groups keep their majority, " + count(plan, Step.REPAIR) + " are repaired, "
                        + (split == 0 ? "" : split + " give up one of two histories, ") + "and "
                        + count(plan, Step.UNRECOVERABLE) + " have no usable copy.",
                "",
                table,
                "");
    }

    private static long count(RecoveryPlan plan, Step step) {
        return plan.groups().stream().filter(group -> group.step() == step).count();
    }
}
