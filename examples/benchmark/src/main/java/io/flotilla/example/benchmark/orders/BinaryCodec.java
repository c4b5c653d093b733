package io.flotilla.example.benchmark.orders;

import io.flotilla.Codec;
import io.flotilla.GroupCodec;
import io.flotilla.compatibility.orders.Model.AddStock;
import io.flotilla.compatibility.orders.Model.Command;
import io.flotilla.compatibility.orders.Model.Get;
import io.flotilla.compatibility.orders.Model.Pay;
import io.flotilla.compatibility.orders.Model.Place;
import io.flotilla.compatibility.orders.Model.State;
import io.flotilla.compatibility.orders.Model.Status;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.time.Instant;
import java.util.Objects;

/** The hand-written codec with which the benchmark compares JSON. None of its encodings begins with a brace. */
final class BinaryCodec {
    static final Codec<State> STATE = Codec.of(BinaryCodec::writeState, BinaryCodec::readState);
    static final GroupCodec<Command, Get, State> CODEC = new GroupCodec<>(
            Codec.of(BinaryCodec::write, BinaryCodec::read), Codec.of((get, out) -> {}, in -> new Get()), STATE);

    private BinaryCodec() {}

    private static void write(Command command, DataOutput out) throws IOException {
        if (command instanceof Place place) {
            out.writeByte('O');
            out.writeUTF(place.customer());
            out.writeUTF(place.item());
            out.writeInt(place.quantity());
        } else if (command instanceof AddStock stock) {
            out.writeByte('S');
            out.writeInt(stock.quantity());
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

    private static void writeState(State state, DataOutput out) throws IOException {
        out.writeUTF(state.status().name());
        out.writeLong(state.quantity());
        Instant placed = state.placed();
        out.writeBoolean(placed != null);
        if (placed != null) {
            out.writeUTF(Objects.requireNonNull(state.customer()));
            out.writeUTF(Objects.requireNonNull(state.item()));
            out.writeLong(placed.toEpochMilli());
        }
    }

    private static State readState(DataInput in) throws IOException {
        Status status = Status.valueOf(in.readUTF());
        long quantity = in.readLong();
        return in.readBoolean()
                ? new State(status, in.readUTF(), in.readUTF(), quantity, Instant.ofEpochMilli(in.readLong()))
                : new State(status, null, null, quantity, null);
    }
}
