package io.flotilla.shards.testkit;

import io.flotilla.FlotillaException.Rejected;
import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entity;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import io.flotilla.entities.Query;
import io.flotilla.entities.Returned;
import io.flotilla.entities.View;
import java.time.Instant;
import java.util.UUID;

@Kind("account")
final class Account extends Entity<Account.State> {
    record State(long balance, boolean closed) {}

    record Receipt(UUID id, Instant time) {}

    record Deposit(long amount) implements Command<State> {}

    record Transfer(String to, long amount) implements Command<Receipt> {
        Transfer {
            if (amount <= 0) {
                throw new IllegalArgumentException("the amount must be positive");
            }
        }
    }

    record Close() implements Command<Void> {}

    record Credit(long amount) implements Message {} // no client can send it

    record Balance() implements Query<Long> {}

    State on(Deposit deposit, Context<State> account) {
        return add(account, deposit.amount());
    }

    Receipt on(Transfer transfer, Context<State> account) {
        if (transfer.amount() > account.state().balance()) {
            throw new Rejected("insufficient-funds");
        }
        add(account, -transfer.amount());
        account.send(Account.class, transfer.to(), new Credit(transfer.amount()));
        return new Receipt(UUID.randomUUID(), Instant.now()); // safe: only the leader runs this
    }

    void on(Close close, Context<State> account) {
        account.set(new State(account.state().balance(), true));
    }

    void on(Credit credit, Context<State> account) {
        if (account.state().closed()) {
            throw new Rejected("closed");
        }
        add(account, credit.amount());
    }

    void on(Returned<Credit> returned, Context<State> account) {
        add(account, returned.message().amount());
    }

    long on(Balance query, View<State> account) {
        return account.state().balance();
    }

    private static State add(Context<State> account, long amount) {
        State old = account.state();
        return account.set(new State(Math.addExact(old.balance(), amount), old.closed()));
    }
}
