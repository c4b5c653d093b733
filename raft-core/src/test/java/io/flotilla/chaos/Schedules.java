package io.flotilla.chaos;

import io.flotilla.chaos.Action.Kind;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.Tuple;

/** Generates schedules for jqwik, which shrinks a failing one by removing actions. */
public final class Schedules {
    /** Runs this script instead of generated schedules. */
    public static final String REPLAY_PROPERTY = "protocol.schedule";

    /** jqwik removes single elements only from short lists, so a schedule is generated as a list of short lists. */
    private static final int MAX_LIST = 64;

    private Schedules() {}

    public static Arbitrary<Schedule> any() {
        String script = System.getProperty(REPLAY_PROPERTY);
        if (script != null) {
            return Arbitraries.just(Schedule.parse(script));
        }
        Arbitrary<Boolean> setting = Arbitraries.of(false, true);
        return Combinators.combine(setting, setting, listsOf(listsOf(actions())))
                .as((preVote, checkQuorum, lists) -> new Schedule(
                        preVote,
                        checkQuorum,
                        lists.stream().flatMap(List::stream).toList()));
    }

    private static <T> Arbitrary<List<T>> listsOf(Arbitrary<T> elements) {
        return elements.list()
                .ofMaxSize(MAX_LIST)
                .withSizeDistribution(RandomDistribution.uniform())
                .withoutEdgeCases();
    }

    private static Arbitrary<Action> actions() {
        List<Tuple.Tuple2<Integer, Action>> weighted = new ArrayList<>();
        for (Kind kind : Kind.values()) {
            for (int replica = 1; replica <= Schedule.REPLICAS; replica++) {
                for (int peer = 0; peer <= Schedule.REPLICAS; peer++) {
                    if (kind.hasPeer() == (peer != 0) && !(kind.isOnLink() && peer == replica)) {
                        weighted.add(Tuple.of(weightOf(kind), new Action(kind, replica, peer)));
                    }
                }
            }
        }
        return Arbitraries.frequency(weighted).dontShrink();
    }

    /** The weight of each action of a kind. Faults are rare enough for most elections and commits to finish. */
    private static int weightOf(Kind kind) {
        return switch (kind) {
            case DELIVER -> 48;
            case SYNC -> 64;
            case DROP, DUPLICATE -> 3;
            case HEARTBEAT, PROPOSE, READ -> 6;
            case TIMEOUT -> 4;
            case CRASH, CHANGE -> 1;
        };
    }
}
