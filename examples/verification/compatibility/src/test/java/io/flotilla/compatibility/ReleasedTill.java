package io.flotilla.compatibility;

import io.flotilla.FlotillaException.Rejected;
import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entity;
import io.flotilla.entities.Event;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import io.flotilla.entities.Query;
import io.flotilla.entities.Returned;
import io.flotilla.entities.View;

/** The entity that has written the sample of format 5. It fails on replies, and takes no message back. */
@Kind("till")
class ReleasedTill extends Entity<ReleasedTill.State> {
    record State(int replies, int returns) {}

    record Pay() implements Command<Void> {}

    record Get() implements Query<State> {}

    record Charge() implements Event {}

    record Paid() implements Message {}

    record Take() implements Message {}

    void on(Pay pay, Context<State> till) {
        till.emit(new Charge());
        till.send(ReleasedTill.class, "closed", new Take());
    }

    void on(Take take, Context<State> till) {
        throw new Rejected("closed");
    }

    void on(Paid paid, Context<State> till) {
        if (!takesReplies()) {
            throw new IllegalStateException("this build has a bug");
        }
        till.set(new State(till.state().replies + 1, till.state().returns));
    }

    State on(Get get, View<State> till) {
        return till.state();
    }

    boolean takesReplies() {
        return false;
    }

    /** The next build. */
    @Kind("till")
    static final class Fixed extends ReleasedTill {
        void on(Returned<Take> taken, Context<State> till) {
            till.set(new State(till.state().replies, till.state().returns + 1));
        }

        @Override
        boolean takesReplies() {
            return true;
        }
    }
}
