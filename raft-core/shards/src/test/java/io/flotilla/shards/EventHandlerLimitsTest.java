package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Event;
import io.flotilla.entities.EventHandlers;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import io.flotilla.shards.format.Opcode;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Routing, limits and health of event handlers, on simulated hosts with one group. */
@Tag("slow")
class EventHandlerLimitsTest extends ShardFaults {
    record State(int count) {}

    record Send() implements Command<Void> {}

    record Paid(String receipt) implements Message {}

    @Kind("bill")
    static final class Bill extends Entity<State> {
        record Charge() implements Event {}

        void on(Send send, Context<State> bill) {
            bill.emit(new Charge());
        }

        void on(Paid paid, Context<State> bill) {}
    }

    @Kind("order")
    static final class Order extends Entity<State> {
        interface Mail {
            record Request(String id) implements Event {}
        }

        interface Refund {
            record Request(String id) implements Event {}
        }

        void on(Send send, Context<State> order) {
            order.emit(new Refund.Request("payment-1"));
        }
    }

    private int replies;
    private int repliesBeforeFirstEntry;

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void handlerDoesNotGetAnotherDeclaredEventWithTheSameName() {
        List<Order.Mail.Request> mails = new ArrayList<>();
        EventHandlers.Builder handlers =
                EventHandlers.builder().on(Order.Mail.Request.class, (mail, event) -> mails.add(mail));
        try {
            ShardService.inMemory(Entities.of(new Order()))
                    .sink(handlers.build())
                    .build()
                    .close();
        } catch (FlotillaException.InvalidRequest e) {
            return; // refusing the start is correct too
        }
        cluster.await(start(new Order(), Order.class, handlers).call("a", new Send()));
        cluster.stage.runFor(2_000);

        assertThat(mails).isEmpty();
    }

    @Test
    void keysThatWaitForTheirTurnObeyTheLimitOfUnstoredReplies() {
        String receipt = "x".repeat(100_000);
        cluster.around = (group, command, store, update) -> {
            if (command.copyBytes()[0] == Opcode.HANDLED.code() && repliesBeforeFirstEntry == 0) {
                repliesBeforeFirstEntry = replies;
            }
            return update.call();
        };
        EntityClient<Bill> bills = start(
                new Bill(),
                Bill.class,
                EventHandlers.builder().concurrency(4).reply(Bill.Charge.class, (charge, event) -> {
                    replies++;
                    return new Paid(receipt);
                }));
        HOSTS.forEach(id -> cluster.await(cluster.service(id).pauseEvents()));
        sendToKeys(bills, 300);
        HOSTS.forEach(id -> cluster.service(id).resumeEvents());
        cluster.stage.runFor(200);

        // The limit of 1 MiB has room for 11 replies, and 4 handlers may be running when it is reached.
        assertThat(repliesBeforeFirstEntry).isBetween(1, 15);
    }

    @Test
    void missingHandlerForManyKeysDoesNotHoldUpTheDeployThatAddsIt() {
        sendToKeys(start(new Bill(), Bill.class, EventHandlers.builder()), 1_000);
        cluster.stage.runFor(12_000);

        assertThat(HOSTS.stream().flatMap(id -> cluster.service(id).health.problems().stream()))
                .isEmpty();
    }

    private void sendToKeys(EntityClient<Bill> bills, int keys) {
        IntStream.range(0, keys)
                .mapToObj(i -> bills.call("k" + i, new Send()))
                .toList()
                .forEach(cluster::await);
    }

    private <E extends Entity<?>> EntityClient<E> start(E entity, Class<E> type, EventHandlers.Builder handlers) {
        cluster.machines = Entities.of(entity);
        cluster.sink = handlers.build();
        cluster.bootstrap();
        cluster.await(cluster.on("h1").resize(1, TIMEOUT));
        cluster.stage.runFor(10_000);
        return EntityClient.of(Shards.of(cluster.client("web"), cluster.scheduler), type);
    }
}
