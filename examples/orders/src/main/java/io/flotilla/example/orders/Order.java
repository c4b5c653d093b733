package io.flotilla.example.orders;

import io.flotilla.FlotillaException.Rejected;
import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.EmittedEvent;
import io.flotilla.entities.Entity;
import io.flotilla.entities.Event;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import io.flotilla.entities.Query;
import io.flotilla.entities.View;
import io.flotilla.shards.EventSink;
import io.flotilla.statemachine.NotYet;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** An order takes its quantity from the stock, and returns it unless it is paid in time. Each change is an event. */
@Kind("order")
public class Order extends Entity<Order.State> {
    private static final Pattern NAME = Pattern.compile("[\\w-]{1,64}");

    public enum Status {
        UNPAID,
        PAID,
        EXPIRED
    }

    public record State(Status status, String customer, String item, int quantity, Instant placed) implements Event {
        State with(Status next) {
            return new State(next, customer, item, quantity, placed);
        }
    }

    public record Place(String customer, String item, int quantity) implements Command<State> {
        public Place {
            if (!isName(customer) || !isName(item) || quantity < 1) {
                throw new IllegalArgumentException("an order needs a customer and an item, each of 1 to 64 ASCII"
                        + " letters, digits, - or _, and a positive quantity");
            }
        }
    }

    public record Pay() implements Command<State> {}

    public record Get() implements Query<State> {}

    /** Waits until the order is paid or has expired. */
    public record Outcome() implements Query<State> {}

    record Expire() implements Message {}

    private final Duration timeToPay;

    public Order(Duration timeToPay) {
        this.timeToPay = timeToPay;
    }

    State on(Place place, Context<State> order) {
        if (order.exists()) {
            throw new Rejected("already-placed");
        }
        order.index(place.customer, order.now());
        order.setTimer(new Expire(), timeToPay);
        order.send(Stock.class, place.item, new Stock.Add(-place.quantity));
        State placed = new State(Status.UNPAID, place.customer, place.item, place.quantity, order.now());
        order.emit(placed);
        return order.set(placed);
    }

    State on(Pay pay, Context<State> order) {
        if (order.state().status != Status.UNPAID) {
            throw new Rejected("not-payable");
        }
        order.cancelTimer(Expire.class);
        State paid = order.state().with(Status.PAID);
        order.emit(paid);
        return order.set(paid);
    }

    void on(Expire expire, Context<State> order) {
        order.send(Stock.class, order.state().item, new Stock.Add(order.state().quantity));
        State expired = order.state().with(Status.EXPIRED);
        order.emit(expired);
        order.set(expired);
    }

    @Nullable
    State on(Get get, View<State> order) {
        return order.exists() ? order.state() : null;
    }

    State on(Outcome outcome, View<State> order) {
        if (!order.exists() || order.state().status == Status.UNPAID) {
            throw NotYet.signal();
        }
        return order.state();
    }

    /** Passes each event on, as a line of text. */
    public static EventSink sink(Consumer<String> feed) {
        return EmittedEvent.sink(
                event -> event.as(State.class).ifPresent(state -> feed.accept(event.entityId() + " " + state.status)));
    }

    private static boolean isName(@Nullable String text) {
        return text != null && NAME.matcher(text).matches();
    }
}
