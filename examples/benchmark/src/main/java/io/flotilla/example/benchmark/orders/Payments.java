package io.flotilla.example.benchmark.orders;

import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Event;
import io.flotilla.entities.EventHandlers;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import io.flotilla.entities.Query;
import io.flotilla.entities.View;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Measures payments through a slow provider, from the first command to the last reply. */
final class Payments {

    private static final int COUNT = 500;
    private static final long PROVIDER_MS = 1_000;

    @Kind("payment")
    static final class Payment extends Entity<Payment.State> {
        record State(int replies) {}

        record Pay() implements Command<Void> {}

        record Get() implements Query<State> {}

        record Charge() implements Event {}

        record Paid() implements Message {}

        void on(Pay pay, Context<State> payment) {
            payment.emit(new Charge());
        }

        void on(Paid paid, Context<State> payment) {
            payment.set(new State(payment.state().replies + 1));
        }

        State on(Get get, View<State> payment) {
            return payment.state();
        }
    }

    private Payments() {}

    static EventHandlers handlers() {
        return EventHandlers.builder()
                .reply(Payment.Charge.class, (charge, event) -> {
                    Thread.sleep(PROVIDER_MS);
                    return new Payment.Paid();
                })
                .build();
    }

    /** Returns the figures as fields of JSON. */
    static String measure(Load load) {
        EntityClient<Payment> payments = EntityClient.of(load.shards, Payment.class);
        long startNs = System.nanoTime();
        IntStream.range(0, COUNT)
                .mapToObj(i -> payments.call("p" + i, new Payment.Pay()))
                .toList()
                .forEach(CompletableFuture::join);
        load.awaitZero(hidden -> hidden.events() + hidden.messages());
        long ms = (System.nanoTime() - startNs) / 1_000_000;
        long paidOnce = IntStream.range(0, COUNT)
                .filter(i -> payments.query("p" + i, new Payment.Get()).join().replies == 1)
                .count();
        return "\"payments\":" + COUNT + ",\"paid_once\":" + paidOnce + ",\"ms\":" + ms;
    }
}
