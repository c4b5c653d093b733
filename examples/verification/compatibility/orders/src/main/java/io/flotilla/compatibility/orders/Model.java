package io.flotilla.compatibility.orders;

import io.flotilla.GroupCodec;
import io.flotilla.json.JsonCodec;
import io.flotilla.json.JsonCodecs;
import java.time.Instant;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The commands and the state. A server refuses a command whose constructor throws. */
public final class Model {
    public static final GroupCodec<Command, Get, State> CODEC = JsonCodecs.group(Command.class, Get.class, State.class);
    public static final JsonCodec<State> STATE = JsonCodecs.of(State.class);

    private Model() {}

    public sealed interface Command {}

    /** To the key of a new order. */
    public record Place(String customer, String item, int quantity) implements Command {
        private static final Pattern NAME = Pattern.compile("[\\w-]{1,64}");

        public Place {
            if (!isName(customer) || !isName(item) || quantity < 1) {
                throw new IllegalArgumentException("an order needs a customer and an item, each of 1 to 64 ASCII"
                        + " letters, digits, - or _, and a positive quantity");
            }
        }

        private static boolean isName(@Nullable String text) {
            return text != null && NAME.matcher(text).matches();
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

    /** What a key stores, what a call returns, and what an event holds. Only an order has a customer and a date. */
    public record State(
            Status status,
            @Nullable String customer,
            @Nullable String item,
            long quantity,
            @Nullable Instant placed) {
        static final State REJECTED = new State(Status.REJECTED, null, null, 0, null);

        public State with(Status next) {
            return new State(next, customer, item, quantity, placed);
        }
    }
}
