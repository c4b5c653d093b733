package io.flotilla.shards.testkit;

import io.flotilla.FlotillaException.Rejected;
import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entity;
import io.flotilla.entities.Event;
import io.flotilla.entities.EventHandlers;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import io.flotilla.entities.Query;
import io.flotilla.entities.Returned;
import io.flotilla.entities.View;

/** The manual's example of calling the outside. A booking pays first, and gets a refund if its seat is taken. */
@Kind("booking")
final class Booking extends Entity<Booking.State> {
    enum Status {
        CHARGING,
        DECLINED,
        PAID,
        REFUNDED
    }

    record State(Status status, String seat) {}

    record Book(String seat, long cents) implements Command<Void> {}

    record Get() implements Query<State> {}

    record Charge(long cents) implements Event {}

    record Refund(String payment) implements Event {}

    record Paid(String payment) implements Message {}

    record Declined() implements Message {}

    static EventHandlers handlers(Provider provider) {
        return EventHandlers.builder()
                .reply(
                        Charge.class,
                        (charge, event) -> provider.charge(event.id(), charge.cents)
                                .<Message>map(Paid::new)
                                .orElse(new Declined()))
                .on(Refund.class, (refund, event) -> provider.refund(refund.payment))
                .build();
    }

    void on(Book book, Context<State> booking) {
        if (booking.exists()) {
            throw new Rejected("already-booked");
        }
        booking.set(new State(Status.CHARGING, book.seat));
        booking.emit(new Charge(book.cents));
    }

    void on(Paid paid, Context<State> booking) {
        booking.set(new State(Status.PAID, booking.state().seat));
        booking.send(Seat.class, booking.state().seat, new Seat.Take(paid.payment));
    }

    void on(Returned<Seat.Take> taken, Context<State> booking) {
        booking.set(new State(Status.REFUNDED, booking.state().seat));
        booking.emit(new Refund(taken.message().payment()));
    }

    void on(Declined declined, Context<State> booking) {
        booking.set(new State(Status.DECLINED, booking.state().seat));
    }

    State on(Get get, View<State> booking) {
        return booking.state();
    }

    /** It belongs to the first payment. */
    @Kind("seat")
    static final class Seat extends Entity<Seat.Owner> {
        record Owner(String payment) {}

        record Take(String payment) implements Message {}

        void on(Take take, Context<Owner> seat) {
            if (seat.exists()) {
                throw new Rejected("taken");
            }
            seat.set(new Owner(take.payment));
        }
    }
}
