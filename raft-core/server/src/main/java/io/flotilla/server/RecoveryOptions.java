package io.flotilla.server;

import java.util.List;
import java.util.Objects;

/**
 * The operator's choices and checks for {@link StoppedServer#recover}. Immutable.
 *
 * @param keep survivors, in order of preference. The first names the side that is kept: the survivors that last ran
 *     under its cluster id. The shards and their map continue only from that side's copies, and the groups that only
 *     another side has created are {@linkplain RecoveryPlan.Step#GIVE_UP given up}. If each history of a group has
 *     writes that another lacks, the first listed survivor that has one decides.
 *     Give every survivor the same list
 * @param plan the {@link RecoveryPlan#cluster} of the only plan that may be applied; empty for any
 * @param dialsLost whether to dial all known servers, for up to ten seconds, and to refuse the plan if one answers with
 *     its data, but without this plan
 */
public record RecoveryOptions(List<String> keep, String plan, boolean dialsLost) {
    /** Chooses no history, accepts any plan, and uses no network. */
    public static final RecoveryOptions NONE = new RecoveryOptions(List.of(), "", false);

    public RecoveryOptions {
        keep = List.copyOf(keep);
        Objects.requireNonNull(plan, "plan");
    }
}
