package io.flotilla.compatibility.orders;

import io.flotilla.Codec;
import io.flotilla.GroupCodec;
import io.flotilla.compatibility.orders.Model.AddStock;
import io.flotilla.compatibility.orders.Model.Command;
import io.flotilla.compatibility.orders.Model.Get;
import io.flotilla.compatibility.orders.Model.Pay;
import io.flotilla.compatibility.orders.Model.Place;
import io.flotilla.compatibility.orders.Model.State;
import io.flotilla.compatibility.orders.Model.Status;
import io.flotilla.shards.EventSink;
import io.flotilla.shards.Partition;
import io.flotilla.shards.PartitionReader;
import io.flotilla.shards.TypedPartitionMachine;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The rules. An order takes its quantity from the stock, and returns it unless it is paid in time. Each change is an
 * event.
 */
public final class Orders extends TypedPartitionMachine<Command, Get, State> {
    public static final String STOCK = "stock/";

    private static final byte[] ROW = {};

    private final Duration timeToPay;
    private final Codec<State> states;

    public Orders() {
        this(Duration.ofMinutes(30), Model.CODEC);
    }

    /** All servers need the same time and codec, because replicas must be deterministic. */
    public Orders(Duration timeToPay, GroupCodec<Command, Get, State> codec) {
        super(codec);
        this.timeToPay = timeToPay;
        this.states = codec.results();
    }

    @Override
    protected State apply(Command command, Partition partition) throws Exception {
        State old = query(new Get(), partition);
        boolean isStock = partition.keyText().startsWith(STOCK);
        if (command instanceof Place place && !isStock && old == null) {
            partition.index(place.customer(), partition.now());
            partition.setTimer("unpaid", timeToPay);
            send(partition, STOCK + place.item(), new AddStock(-place.quantity()));
            State order = new State(Status.UNPAID, place.customer(), place.item(), place.quantity(), partition.now());
            return publish(order, partition);
        } else if (command instanceof Pay && old != null && old.status() == Status.UNPAID) {
            partition.cancelTimer("unpaid");
            return publish(old.with(Status.PAID), partition);
        } else if (command instanceof AddStock add && isStock) {
            long quantity = (old == null ? 0 : old.quantity()) + add.quantity();
            State stock = new State(Status.STOCK, null, null, quantity, null);
            partition.put(ROW, states.encode(stock));
            return stock;
        }
        return State.REJECTED;
    }

    @Override
    public void onTimer(String name, Partition partition) throws Exception {
        State order = query(new Get(), partition);
        if (order != null) {
            send(partition, STOCK + order.item(), new AddStock((int) order.quantity()));
            publish(order.with(Status.EXPIRED), partition);
        }
    }

    @Override
    protected @Nullable State query(Get query, PartitionReader partition) throws Exception {
        byte[] stored = partition.get(ROW);
        return stored == null ? null : states.decode(stored);
    }

    private State publish(State order, Partition partition) throws Exception {
        byte[] encoded = states.encode(order);
        partition.put(ROW, encoded);
        partition.emit(encoded);
        return order;
    }

    /** Passes each event on, as a line of text. */
    public static EventSink sink(Consumer<String> feed) {
        return EventSink.forEach(event -> feed.accept(
                event.keyText() + " " + Model.STATE.decode(event.payload()).status()));
    }
}
