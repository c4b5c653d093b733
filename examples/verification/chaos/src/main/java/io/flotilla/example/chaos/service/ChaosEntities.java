package io.flotilla.example.chaos.service;

import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.Event;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import io.flotilla.entities.Query;
import io.flotilla.entities.View;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The documents and {@link Reminders} as entities. Their handlers draw random numbers, store the id of their server,
 * and throw at random after they have made their changes.
 */
@SuppressWarnings("SameNameButDifferent") // each entity has its own State
final class ChaosEntities {
    private static final int THROWS_ONE_IN = 20;

    private ChaosEntities() {}

    static Entities of(String server) {
        return Entities.of(new Document(server), new Reminder(server), new Account(), new Sleeper());
    }

    private static void mayThrow() {
        if (ThreadLocalRandom.current().nextInt(THROWS_ONE_IN) == 0) {
            throw new IllegalStateException("a random bug");
        }
    }

    @Kind("document")
    static final class Document extends Entity<Document.State> {
        record State(String text, String server) {}

        /** @param text null to delete the document */
        record Put(@Nullable String text) implements Command<Void> {}

        record Get() implements Query<String> {}

        private final String server;

        Document(String server) {
            this.server = server;
        }

        void on(Put put, Context<State> document) {
            if (put.text == null) {
                document.delete();
            } else {
                document.set(new State(put.text, server));
            }
            mayThrow();
        }

        @Nullable
        String on(Get get, View<State> document) {
            return document.state().text;
        }
    }

    @Kind("reminder")
    static final class Reminder extends Entity<Reminder.State> {
        /** @param token drawn by the command */
        record State(String history, String token) {}

        record Noted(String what) implements Event {}

        record Set() implements Command<String> {}

        record Fire() implements Message {}

        record History() implements Query<String> {}

        record Token() implements Query<String> {}

        private final String server;

        Reminder(String server) {
            this.server = server;
        }

        String on(Set set, Context<State> reminder) {
            String key = Reminders.PREFIX + reminder.id();
            reminder.index(Reminders.termOf(key));
            reminder.send(
                    Account.class,
                    String.valueOf(Math.floorMod(key.hashCode(), Reminders.ACCOUNTS.size())),
                    new Account.Coin());
            reminder.setTimer(new Fire(), Reminders.delayOf(key));
            return note(reminder, Reminders.SET, server + "-" + UUID.randomUUID());
        }

        void on(Fire fire, Context<State> reminder) {
            note(reminder, Reminders.FIRED, reminder.state().token);
        }

        String on(History query, View<State> reminder) {
            return reminder.state().history;
        }

        String on(Token query, View<State> reminder) {
            return reminder.state().token;
        }

        private static String note(Context<State> reminder, String what, String token) {
            reminder.set(new State(reminder.exists() ? reminder.state().history + " " + what : what, token));
            reminder.emit(new Noted(what));
            mayThrow();
            return token;
        }
    }

    /** The entity of {@link HungKey}. */
    @Kind("sleeper")
    static final class Sleeper extends Entity<Sleeper.State> {
        record State(int hangs) {}

        /** @param untilMs on the wall clock, which all processes of a run share */
        record Hang(long untilMs) implements Command<Integer> {}

        int on(Hang hang, Context<State> sleeper) {
            int before = sleeper.state().hangs;
            while (System.currentTimeMillis() < hang.untilMs) {
                LockSupport.parkNanos(10_000_000);
            }
            return sleeper.set(new State(before + 1)).hangs;
        }
    }

    @Kind("account")
    static final class Account extends Entity<Account.State> {
        record State(long coins) {}

        record Coin() implements Message {}

        record Coins() implements Query<Long> {}

        void on(Coin coin, Context<State> account) {
            account.set(new State(account.state().coins + 1));
            mayThrow();
        }

        long on(Coins query, View<State> account) {
            return account.state().coins;
        }
    }
}
