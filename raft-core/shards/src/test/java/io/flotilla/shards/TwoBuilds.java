package io.flotilla.shards;

import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Emits;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.Event;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Query;
import io.flotilla.entities.Rows;
import io.flotilla.entities.View;
import io.flotilla.json.Removed;

/** An older build of one entity, and newer ones. Each of those adds a command, an event, and one {@link Change}. */
@SuppressWarnings("SameNameButDifferent") // each build has its own version of the state
final class TwoBuilds {
    /** @param newer whether the newer build has answered */
    record Answer(boolean newer, long uses) {}

    record Use() implements Command<Answer> {}

    record Get() implements Query<Answer> {}

    record Block(String reason) {}

    /** The kind of name that makes a build newer. */
    enum Change {
        STATE(new Newer()),
        ROWS(new WithRows()),
        ANSWER(new WithAnswer()),
        ALL(new WithAll()),
        STATE_AND_DROPPED_ANSWER(new WithNote(), new Newer()),
        ROWS_AND_DROPPED_ANSWER(new WithNote(), new WithRows());

        @SuppressWarnings("ImmutableEnumChecker") // these entities have no fields
        private final Entity<?> older;

        @SuppressWarnings("ImmutableEnumChecker") // these entities have no fields
        private final Entity<?> entity;

        Change(Entity<?> entity) {
            this(new Older(), entity);
        }

        Change(Entity<?> older, Entity<?> entity) {
            this.older = older;
            this.entity = entity;
        }

        PartitionMachine build(boolean isNewer) {
            return Entities.of(isNewer ? entity : older).get();
        }
    }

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

    @Kind("card")
    @Emits(Newer.Frozen.class)
    static final class WithRows extends Entity<Older.State> {
        static final Rows<Block> BLOCKS = Rows.of("blocks", Block.class);

        Answer on(Use use, Context<Older.State> card) {
            return new Answer(true, card.set(new Older.State(card.state().uses + 1)).uses);
        }

        Answer on(Newer.Freeze freeze, Context<Older.State> card) {
            card.emit(new Newer.Frozen());
            card.put(BLOCKS, "court", new Block("an order"));
            return new Answer(true, card.state().uses);
        }

        Answer on(Get get, View<Older.State> card) {
            return new Answer(true, card.state().uses);
        }
    }

    @Kind("card")
    @Emits(Newer.Frozen.class)
    static final class WithAnswer extends Entity<Older.State> {
        record Detail(boolean newer, long uses, String note) {}

        record Use() implements Command<Detail> {}

        record Get() implements Query<Detail> {}

        Detail on(Use use, Context<Older.State> card) {
            return new Detail(true, card.set(new Older.State(card.state().uses + 1)).uses, "new");
        }

        Answer on(Newer.Freeze freeze, Context<Older.State> card) {
            card.emit(new Newer.Frozen());
            return new Answer(true, card.state().uses);
        }

        Detail on(Get get, View<Older.State> card) {
            return new Detail(true, card.state().uses, "new");
        }
    }

    /** An older build with a field of an answer that the newer ones drop. */
    @Kind("card")
    static final class WithNote extends Entity<Older.State> {
        record Get() implements Query<WithAnswer.Detail> {}

        Answer on(Use use, Context<Older.State> card) {
            return new Answer(false, card.set(new Older.State(card.state().uses + 1)).uses);
        }

        WithAnswer.Detail on(Get get, View<Older.State> card) {
            return new WithAnswer.Detail(false, card.state().uses, "old");
        }
    }

    @Kind("card")
    static final class WithRemovedNote extends Entity<Older.State> {
        @Removed("note")
        record Summary(boolean newer, long uses) {}

        record Get() implements Query<Summary> {}

        Answer on(Use use, Context<Older.State> card) {
            return new Answer(true, 0);
        }

        Summary on(Get get, View<Older.State> card) {
            return new Summary(true, 0);
        }
    }

    @Kind("card")
    @Emits(Newer.Frozen.class)
    static final class WithAll extends Entity<Newer.State> {
        static final Rows<Block> BLOCKS = Rows.of("blocks", Block.class);

        record Detail(boolean newer, long uses, String note) {}

        record Use() implements Command<Detail> {}

        record Get() implements Query<Detail> {}

        Detail on(Use use, Context<Newer.State> card) {
            return new Detail(true, card.set(new Newer.State(card.state().uses + 1, card.state().frozen)).uses, "new");
        }

        Answer on(Newer.Freeze freeze, Context<Newer.State> card) {
            card.emit(new Newer.Frozen());
            card.put(BLOCKS, "court", new Block("an order"));
            return new Answer(true, card.state().uses);
        }

        Detail on(Get get, View<Newer.State> card) {
            return new Detail(true, card.state().uses, "new");
        }
    }
}
