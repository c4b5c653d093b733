package io.flotilla.shards;

import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entity;
import io.flotilla.entities.Event;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Query;
import io.flotilla.entities.View;

/** Two builds of one entity. The newer one adds a field, a command and an event. */
@SuppressWarnings("SameNameButDifferent") // each build has its own version of the state
final class TwoBuilds {
    /** @param newer whether the newer build has answered */
    record Answer(boolean newer, long uses) {}

    record Use() implements Command<Answer> {}

    record Get() implements Query<Answer> {}

    private TwoBuilds() {}

    @Kind("card")
    static final class Older extends Entity<Older.State> {
        record State(long uses) {}

        Answer on(Use use, Context<State> card) {
            return new Answer(false, card.set(new State(card.state().uses + 1)).uses);
        }

        Answer on(Get get, View<State> card) {
            return new Answer(false, card.state().uses);
        }
    }

    @Kind("card")
    static final class Newer extends Entity<Newer.State> {
        record State(long uses, boolean frozen) {}

        record Freeze() implements Command<Answer> {}

        record Frozen() implements Event {}

        Answer on(Use use, Context<State> card) {
            State state = card.state();
            return new Answer(true, card.set(new State(state.uses + 1, state.frozen)).uses);
        }

        Answer on(Freeze freeze, Context<State> card) {
            card.emit(new Frozen());
            return new Answer(true, card.set(new State(card.state().uses, true)).uses);
        }

        Answer on(Get get, View<State> card) {
            return new Answer(true, card.state().uses);
        }
    }
}
