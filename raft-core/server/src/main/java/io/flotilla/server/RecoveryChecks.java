package io.flotilla.server;

import io.flotilla.ClusterId;
import io.flotilla.FlotillaException;
import java.util.Collection;
import java.util.List;

/** The checks before a server stores a plan. Each throws {@link FlotillaException.InvalidRequest} with the remedy. */
record RecoveryChecks(RecoveryPlan plan) {
    private static final String AGAIN =
            "stop all survivors, inspect each again, and repeat this on each with the new files";

    /** @param wanted the id of the only acceptable plan; empty to accept any */
    void requireId(String wanted) {
        if (!wanted.isEmpty() && !wanted.equals(plan.cluster())) {
            throw refusal("these files and choices give plan " + plan.cluster() + ", not " + wanted
                    + "; give the same files and the same --keep as for that plan, or read the new plan first");
        }
    }

    void requireDecided() {
        List<RecoveryPlan.Group> open = plan.groups().stream()
                .filter(group -> group.step() == RecoveryPlan.Step.UNDECIDED)
                .toList();
        if (!open.isEmpty()) {
            throw refusal("the histories of group " + open.get(0).id() + " on "
                    + open.get(0).histories().stream()
                            .map(RecoveryPlan.History::servers)
                            .toList()
                    + " each have writes that another lacks"
                    + (open.size() == 1 ? "" : ", as do those of " + (open.size() - 1) + " more")
                    + "; read the plan, and choose one with --keep SERVER");
        }
    }

    /** Returns whether the server has stored this plan already. Throws if it has also started under it. */
    boolean isStoredIn(ServerRecord record) {
        if (!plan.cluster().equals(record.cluster()) || !plan.survivors().contains(record.id())) {
            return false;
        }
        if (!record.hasUnstartedPlan()) {
            throw refusal("server " + record.id() + " has already started under plan " + plan.cluster()
                    + ", so these files are outdated. To finish that recovery, just start it; for a new one, " + AGAIN);
        }
        return true;
    }

    /** A survivor that was started too early has seen this plan's generation, and has changed nothing else. */
    void requireCurrent(Inspection own, Collection<Inspection> survivors) {
        ClusterId next = ClusterId.parse(plan.cluster());
        String server = "server " + own.server();
        if (!own.cluster().startsWith(next.base())) {
            throw refusal("the files describe cluster " + next.base() + ", but " + server + " belongs to "
                    + (own.cluster().isEmpty() ? "none" : own.cluster()) + "; check the settings and the files");
        } else if (!plan.survivors().contains(own.server())) {
            throw refusal("the files describe " + plan.survivors() + ", but not " + server
                    + "; give the files of all survivors");
        } else if (survivors.stream().noneMatch(own::hasSameLogs)
                || !(next.equals(own.latestCluster()) || next.supersedes(own.latestCluster()))) {
            throw refusal("the directory of " + server + " has changed since its file was written; " + AGAIN);
        }
    }

    private static FlotillaException refusal(String problem) {
        return new FlotillaException.InvalidRequest(Json.printable(problem));
    }
}
