package io.flotilla.cli;

import io.flotilla.FlotillaException;
import io.flotilla.server.Inspection;
import io.flotilla.server.RecoveryOptions;
import io.flotilla.server.RecoveryPlan;
import io.flotilla.server.RecoveryPlan.Step;
import io.flotilla.server.ServerSettings;
import io.flotilla.server.StoppedServer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows or applies the plan for a cluster that has lost a quorum. */
@Command(
        name = "recover",
        description = {
            "Continue a cluster that has permanently lost a quorum.",
            "Stop all survivors, save flotilla inspect --json of each, and run this on each with all those files.",
            "It dials all known servers, and refuses if one answers with its data, but without the plan."
        })
final class RecoverCommand extends Action {
    @Parameters(paramLabel = "FILE", arity = "0..*", description = "One for each survivor, in any order.")
    List<Path> files = new ArrayList<>();

    @Mixin
    SettingsOptions options = new SettingsOptions();

    @Option(names = "--plan", paramLabel = "ID", description = "Apply the plan, if it is the one with this id.")
    String id = "";

    @Option(
            names = "--force",
            description = "Apply the plan, whatever it is. Without this or --plan, it is only shown.")
    boolean force;

    @Option(
            names = "--keep",
            paramLabel = "SERVER",
            split = ",",
            description =
                    "If the survivors have run apart, keep this survivor's side of all shards, and of each plain group"
                            + " with writes on both sides, and give up the other side's new groups. Further names decide the groups that this leaves open.")
    List<String> keep = new ArrayList<>();

    @Option(
            names = "--withdraw",
            description = "Take back this server's plan, if it has not started under it. Needs no files.")
    boolean withdraw;

    @Override
    public Integer call() {
        if (withdraw) {
            return withdraw();
        } else if (files.isEmpty()) {
            throw new CommandLine.ParameterException(spec.commandLine(), "Missing required parameter: 'FILE'");
        } else if (isGiven("--plan") && id.isBlank()) {
            throw new FlotillaException.InvalidRequest("--plan is empty; give the id that flotilla recover has shown");
        }
        ServerSettings settings = options.loadStopped(this);
        List<Inspection> survivors = files.stream().map(Inspection::read).toList();
        RecoveryOptions choices = new RecoveryOptions(keep, id, true);
        if (!force && id.isEmpty()) {
            return show(StoppedServer.planRecovery(settings, survivors, choices));
        }
        RecoveryPlan plan = StoppedServer.recover(settings, survivors, choices);
        print(
                plan,
                describe(plan),
                "Server " + settings.id() + " has the plan. Apply it on each of " + plan.survivors()
                        + ", and start them.",
                "Then start each lost server on a new disk, or remove it. Keep any old disk that turns up.");
        return count(plan, Step.UNRECOVERABLE) == 0 ? 0 : Flotilla.PROBLEM;
    }

    private int withdraw() {
        if (!files.isEmpty() || !keep.isEmpty() || isGiven("--plan")) {
            throw new FlotillaException.InvalidRequest(
                    "--withdraw takes back the stored plan; give no files, --plan or --keep");
        }
        ServerSettings settings = options.loadStopped(this);
        Optional<String> plan = StoppedServer.withdrawRecovery(settings);
        print(
                Map.of("withdrawn", plan.orElse("")),
                plan.map(cluster -> "Server " + settings.id() + " no longer has plan " + cluster
                                + ". Withdraw it on each survivor, and start them.")
                        .orElse(
                                "Nothing was changed: server " + settings.id()
                                        + " has no plan that waits for a start. A plan under which it has started cannot be withdrawn."));
        return plan.isPresent() ? 0 : Flotilla.PROBLEM;
    }

    private int show(RecoveryPlan plan) {
        String risk = "each listed group loses the acknowledged writes that its chosen log lacks, and a group that only"
                + " other servers had is lost whole. Servers other than " + plan.survivors()
                + " stop serving when they meet a survivor, so check that no survivor is missing";
        print(
                Map.of("risk", risk, "plan", plan),
                describe(plan),
                "Nothing was changed: " + risk + ".",
                count(plan, Step.UNDECIDED) > 0
                        ? "Choose a side with --keep SERVER, and read the plan again."
                        : "To apply it, add --plan=" + plan.cluster() + " on each survivor.");
        return Flotilla.RISK;
    }

    static List<Object> describe(RecoveryPlan plan) {
        long split = count(plan, Step.CHOOSE);
        long undecided = count(plan, Step.UNDECIDED);
        long givenUp = count(plan, Step.GIVE_UP);
        long destroyed =
                plan.groups().stream().filter(group -> isDestroyed(plan, group)).count();
        return List.of(
                "Plan " + plan.cluster() + ": survivors " + plan.survivors() + ", lost " + plan.lost(),
                count(plan, Step.KEEP) + " groups keep their majority, " + count(plan, Step.REPAIR) + " are repaired, "
                        + (split == 0 ? "" : split + " give up one of two histories, ")
                        + (undecided == 0 ? "" : undecided + " need your choice of a history, ")
                        + (givenUp == 0 ? "" : givenUp + " of the other side are given up, ")
                        + (destroyed == 0 ? "" : destroyed + " were destroyed, ") + "and "
                        + plan.withoutCopy().size() + " have no usable copy.",
                "",
                steps(plan),
                "",
                histories(plan),
                losses(plan));
    }

    private static Table steps(RecoveryPlan plan) {
        Table table = new Table("GROUP", "STEP", "FROM", "LAST TERM", "LAST INDEX", "DISCARD ON", "NOTE");
        for (RecoveryPlan.Group group : plan.groups()) {
            if (group.step() != Step.KEEP
                    || !group.discards().isEmpty()
                    || !group.note().isEmpty()) {
                boolean usable = !group.server().isEmpty();
                table.row(
                        label(group.id()),
                        isDestroyed(plan, group)
                                ? "destroyed"
                                : group.step().name().toLowerCase(Locale.ROOT).replace('_', ' '),
                        usable ? group.server() : "-",
                        usable ? group.lastTerm() : "-",
                        usable ? group.lastIndex() : "-",
                        group.discards().isEmpty() ? "-" : String.join(" ", group.discards()),
                        group.note());
            }
        }
        return table;
    }

    private static List<Object> histories(RecoveryPlan plan) {
        Table table = new Table("GROUP", "HISTORY ON", "SPLIT AFTER", "ENTRIES SINCE", "WRITES", "KEPT");
        for (RecoveryPlan.Group group : plan.groups()) {
            for (RecoveryPlan.History side : group.histories()) {
                boolean known = side.splitIndex() > 0;
                table.row(
                        label(group.id()),
                        String.join(" ", side.servers()),
                        known ? side.splitIndex() : "unknown",
                        (known ? "" : "up to ") + side.entries(),
                        !side.writes() ? "no" : known ? "yes" : "perhaps",
                        group.server().isEmpty() ? "?" : side.servers().contains(group.server()) ? "yes" : "no");
            }
        }
        return plan.groups().stream().allMatch(group -> group.histories().isEmpty()) ? List.of() : List.of(table, "");
    }

    private static List<Object> losses(RecoveryPlan plan) {
        Table table = new Table("NO USABLE COPY", "CONTENTS");
        plan.withoutCopy()
                .forEach(each -> table.row(label(each.group()), each.text().isEmpty() ? "-" : each.text()));
        return plan.withoutCopy().isEmpty()
                ? List.of()
                : List.of(
                        table,
                        "The disk of a lost server, or a backup, may have these groups.",
                        "If a copy has only failed to run, fix the cause, let its server run it, and inspect again.",
                        "");
    }

    private static long count(RecoveryPlan plan, Step step) {
        return plan.groups().stream()
                .filter(group -> group.step() == step && !isDestroyed(plan, group))
                .count();
    }

    /** A group with an undecided history always counts as undecided, because it keeps the plan from being applied. */
    private static boolean isDestroyed(RecoveryPlan plan, RecoveryPlan.Group group) {
        return group.step() != Step.UNDECIDED && plan.destroyed().contains(group.id());
    }
}
