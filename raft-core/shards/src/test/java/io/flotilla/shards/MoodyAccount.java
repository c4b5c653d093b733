package io.flotilla.shards;

import io.flotilla.FlotillaException;
import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entity;
import io.flotilla.entities.Event;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import io.flotilla.entities.Query;
import io.flotilla.entities.Returned;
import io.flotilla.entities.Rows;
import io.flotilla.entities.View;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * The campaign's entity. It draws random numbers, throws at random, and charges a fee that differs between servers.
 * Each change emits a {@link Change}, so the events are the history of the committed calls.
 */
@Kind("account")
final class MoodyAccount extends Entity<MoodyAccount.State> {
    static final long FIRST_BALANCE = 100;
    static final String SHORT = "insufficient-funds";
    static final String CLOSED = "closed";
    static final Rows<Tag> TAGS = Rows.of("tags", Tag.class);
    static final int LISTED_TAGS = 3;

    /** @param token random, and new with each change */
    record State(long sequence, long token, long balance, long fees) {}

    record Tag(String text) {}

    enum Operation {
        DEBIT,
        CREDIT,
        REFUND,
        TAG,
        SCHEDULE,
        CANCEL,
        FIRE,
        FILL,
        REPLY
    }

    /**
     * @param call names the command that has caused it
     * @param other the other account of a transfer, or the tags that the call has seen
     */
    record Change(Operation operation, String call, String other, long amount, long timeMs, State before, State after)
            implements Event {}

    record Transfer(String call, String to, long amount) implements Command<State> {}

    /** Adds a tag, and removes the first of several. */
    record Retag(String call, String tag) implements Command<State> {}

    /** Sets two timers, of which the first is due earlier. */
    record Schedule(String call, long delayMs) implements Command<State> {}

    record Cancel(String call, String scheduled) implements Command<State> {}

    /** Tries a change that fits no entry. */
    record Fill(String call) implements Command<State> {}

    record Credit(String call, String from, long amount) implements Message {}

    record Ring(String call, int number) implements Message {}

    /** Takes one unit of money to the outside. Its reply brings that back. */
    record Ask(String call) implements Event {}

    record Answer(String call) implements Message {}

    record Get() implements Query<State> {}

    /** The state of the builds that the campaign controls. */
    static final class Mood {
        /** The chance that a handler throws, in percent. */
        int throwsPercent;
        /** The account whose messages, returned messages and timers always throw; empty for none. */
        String brokenAccount = "";
        /** Whether each {@link Retag} emits an {@link Ask}. */
        boolean asks;

        /** Runs within each handler, and may take simulated time. */
        Consumer<String> pause = account -> {};
    }

    private final SplittableRandom random;
    private final Mood mood;
    private final long fee;

    MoodyAccount(SplittableRandom random, Mood mood, long fee) {
        this.random = random;
        this.mood = mood;
        this.fee = fee;
    }

    /** How a failure names the state that its handler has seen. */
    static String seen(State state) {
        return "<" + state.sequence + "," + state.token + ">";
    }

    @Override
    protected State initialState() {
        return new State(0, 0, FIRST_BALANCE, 0);
    }

    State on(Transfer transfer, Context<State> account) {
        if (transfer.amount + fee > account.state().balance) {
            throw new FlotillaException.Rejected(SHORT, seen(account.state()));
        }
        account.send(MoodyAccount.class, transfer.to, new Credit(transfer.call, account.id(), transfer.amount));
        return change(account, Operation.DEBIT, transfer.call, transfer.to, -transfer.amount);
    }

    void on(Credit credit, Context<State> account) {
        requireUnbroken(account);
        if (random.nextInt(5) == 0) {
            throw new FlotillaException.Rejected(CLOSED);
        }
        change(account, Operation.CREDIT, credit.call, credit.from, credit.amount);
    }

    void on(Returned<Credit> returned, Context<State> account) {
        requireUnbroken(account);
        Credit credit = returned.message();
        change(
                account,
                Operation.REFUND,
                credit.call,
                returned.code().equals(CLOSED) ? returned.id() : "",
                credit.amount);
    }

    State on(Retag retag, Context<State> account) {
        account.put(TAGS, retag.tag, new Tag(retag.call));
        mood.pause.accept(account.id()); // before a read
        List<String> first = account.list(TAGS, null, LISTED_TAGS).stream()
                .map(Rows.Row::key)
                .toList();
        if (first.size() == LISTED_TAGS) {
            account.remove(TAGS, first.get(0));
        }
        if (mood.asks) {
            account.emit(new Ask(retag.call));
        }
        return change(account, Operation.TAG, retag.call, retag.tag + first, mood.asks ? -1 : 0);
    }

    void on(Answer answer, Context<State> account) {
        requireUnbroken(account);
        change(account, Operation.REPLY, answer.call, "", 1);
    }

    State on(Schedule schedule, Context<State> account) {
        // The names have the other order, so only the deadlines can give the right one.
        account.setTimer(schedule.call + "/2", new Ring(schedule.call, 2), Duration.ofMillis(schedule.delayMs));
        account.setTimer(
                schedule.call + "/1",
                new Ring(schedule.call, 1),
                Duration.ofMillis(schedule.delayMs + 1 + random.nextInt(500)));
        return change(account, Operation.SCHEDULE, schedule.call, Long.toString(schedule.delayMs), 0);
    }

    State on(Cancel cancel, Context<State> account) {
        account.cancelTimer(cancel.scheduled + "/1", Ring.class);
        account.cancelTimer(cancel.scheduled + "/2", Ring.class);
        return change(account, Operation.CANCEL, cancel.call, cancel.scheduled, 0);
    }

    void on(Ring ring, Context<State> account) {
        requireUnbroken(account);
        change(account, Operation.FIRE, ring.call, Integer.toString(ring.number), 0);
    }

    State on(Fill fill, Context<State> account) {
        State after = change(account, Operation.FILL, fill.call, "", 0);
        for (int i = 0; i < 10; i++) {
            account.put(TAGS, "large" + i, new Tag("x".repeat(100_000)));
        }
        return after;
    }

    State on(Get get, View<State> account) {
        State state = account.state();
        mood.pause.accept(account.id());
        return state;
    }

    private void requireUnbroken(Context<State> account) {
        if (account.id().equals(mood.brokenAccount)) {
            throw new IllegalStateException("a lasting bug");
        }
    }

    private State change(Context<State> account, Operation operation, String call, String other, long amount) {
        State before = account.state();
        mood.pause.accept(account.id());
        long charged = operation == Operation.DEBIT ? fee : 0;
        State after = account.set(new State(
                before.sequence + 1, random.nextLong(), before.balance + amount - charged, before.fees + charged));
        account.emit(new Change(operation, call, other, amount, account.now().toEpochMilli(), before, after));
        if (random.nextInt(100) < mood.throwsPercent) {
            if (random.nextBoolean()) {
                throw new StackOverflowError(seen(before));
            }
            throw new NullPointerException(seen(before));
        }
        return after;
    }
}
