package io.flotilla.example.orders;

import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entity;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Query;
import io.flotilla.entities.View;
import org.jspecify.annotations.Nullable;

/** The stock of one item. It is negative if more is ordered than there is. */
@Kind("stock")
public class Stock extends Entity<Stock.State> {
    public record State(long quantity) {}

    public record Add(int quantity) implements Command<State> {}

    public record Get() implements Query<State> {}

    State on(Add add, Context<State> stock) {
        return stock.set(new State(stock.state().quantity + add.quantity));
    }

    @Nullable
    State on(Get get, View<State> stock) {
        return stock.exists() ? stock.state() : null;
    }
}
