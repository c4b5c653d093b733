package io.flotilla.example.orders;

import io.flotilla.Codec;
import io.flotilla.GroupCodec;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;

/** The commands, the state and their encoding. A server refuses a command whose constructor throws. */
public final class Model {
    public sealed interface Command {}

    /** To the key of a new order. */
    public record Place(String customer, String item, int quantity) implements Command {
        public Place {
            if (!customer.matches("[\\w-]{1,64}") || !item.matches("[\\w-]{1,64}") || quantity < 1) {
                throw new IllegalArgumentException("an order needs a customer, an item and a positive quantity");
            }
        }
    }

    /** To the key of an order. */
    public record Pay() implements Command {}

    /** To the key of an item's stock. */
    public record AddStock(int quantity) implements Command {}

    /** The only query: the state of a key. */
    public record Get() {}

    public enum Status {
        UNPAID,
        PAID,
        EXPIRED,
        /** The state is that of a stock, whose quantity is negative if more is ordered than there is. */
        STOCK,
        /** Only in the result of a command that has changed nothing. */
        REJECTED
    }

    /** What a key stores, what a call returns, and what an event holds. */
    public record State(Status status, String customer, String item, long quantity) {
        static final State REJECTED = new State(Status.REJECTED, "", "", 0);

        State with(Status next) {
            return new State(next, customer, item, quantity);
        }
    }

    public static final Codec<State> STATE = Codec.of(
            (state, out) -> {
                out.writeUTF(state.status.name());
                out.writeUTF(state.customer);
                out.writeUTF(state.item);
                out.writeLong(state.quantity);
            },
            in -> new State(Status.valueOf(in.readUTF()), in.readUTF(), in.readUTF(), in.readLong()));

    public static final GroupCodec<Command, Get, State> CODEC =
            new GroupCodec<>(Codec.of(Model::write, Model::read), Codec.of((get, out) -> {}, in -> new Get()), STATE);

    private Model() {}

    private static void write(Command command, DataOutput out) throws IOException {
        if (command instanceof Place place) {
            out.writeByte('O');
            out.writeUTF(place.customer);
            out.writeUTF(place.item);
            out.writeInt(place.quantity);
        } else if (command instanceof AddStock stock) {
            out.writeByte('S');
            out.writeInt(stock.quantity);
        } else {
            out.writeByte('P');
        }
    }

    private static Command read(DataInput in) throws IOException {
        return switch (in.readByte()) {
            case 'O' -> new Place(in.readUTF(), in.readUTF(), in.readInt());
            case 'S' -> new AddStock(in.readInt());
            case 'P' -> new Pay();
            default -> throw new IOException("unknown command");
        };
    }
}
