package io.flotilla.chaos;

import io.flotilla.chaos.Action.Kind;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.RandomGenerator;
import net.jqwik.api.Tuple;

/** Generates schedules for jqwik, which shrinks a failing one by removing actions. */
public final class Schedules {
    /** Runs this script instead of generated schedules. */
    public static final String REPLAY_PROPERTY = "protocol.schedule";

    private static final int MAX_ACTIONS = 1_500;

    private Schedules() {}

    public static Arbitrary<Schedule> any() {
        String script = System.getProperty(REPLAY_PROPERTY);
        if (script != null) {
            return Arbitraries.just(Schedule.parse(script));
        }
        Arbitrary<Boolean> setting = Arbitraries.of(false, true);
        // Frequent faults give many terms. Rare faults let a change of the members finish.
        Arbitrary<List<Action>> actions = Arbitraries.oneOf(listsOf(actions(1)), listsOf(actions(6)));
        RandomGenerator<Schedule> generator =
                Combinators.combine(setting, setting, actions).as(Schedule::new).generator(MAX_ACTIONS);
        return Arbitraries.fromGenerator(
                random -> new ShrinkableSchedule(generator.next(random).value()));
    }

    private static Arbitrary<List<Action>> listsOf(Arbitrary<Action> actions) {
        return actions.list().ofMaxSize(MAX_ACTIONS).withSizeDistribution(RandomDistribution.uniform());
    }

    private static Arbitrary<Action> actions(int calm) {
        List<Tuple.Tuple2<Integer, Action>> weighted = new ArrayList<>();
        for (Kind kind : Kind.values()) {
            for (int replica = 1; replica <= Schedule.REPLICAS; replica++) {
                for (int peer = 0; peer <= Schedule.REPLICAS; peer++) {
                    if (kind.hasPeer() == (peer != 0) && !(kind.isOnLink() && peer == replica)) {
                        weighted.add(Tuple.of(weightOf(kind, calm), new Action(kind, replica, peer)));
                    }
                }
            }
        }
        return Arbitraries.frequency(weighted).dontShrink();
    }

    /** The weight of each action of a kind. Faults are {@code calm} times rarer than in the roughest schedules. */
    private static int weightOf(Kind kind, int calm) {
        return switch (kind) {
            case DELIVER -> 48 * calm;
            case SYNC -> 64 * calm;
            case HEARTBEAT, PROPOSE, READ -> 6 * calm;
            case CHANGE -> calm;
            case DROP, DUPLICATE -> 3;
            case TIMEOUT -> 4 + calm / 2;
            case CRASH -> 1;
        };
    }
}
