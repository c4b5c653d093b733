package io.flotilla.server;

import java.util.List;
import java.util.Objects;

/**
 * The operator's choices and checks for {@link StoppedServer#recover}. Immutable.
 *
 * @param keep survivors, in order of preference. A group whose histories each have writes that the others lack
 *     continues with the history of the first listed survivor that has one. Give every survivor the same list
 * @param plan the {@link RecoveryPlan#cluster} of the only plan that may be applied; empty for any
 * @param dialsLost whether to dial the plan's lost servers, for up to ten seconds, and to refuse the plan if one
 *     answers with its data
 * @since 0.9
 */
public record RecoveryOptions(List<String> keep, String plan, boolean dialsLost) {
    /** Chooses no history, accepts any plan, and uses no network. */
    public static final RecoveryOptions NONE = new RecoveryOptions(List.of(), "", false);

    public RecoveryOptions {
        keep = List.copyOf(keep);
        Objects.requireNonNull(plan, "plan");
    }
}
