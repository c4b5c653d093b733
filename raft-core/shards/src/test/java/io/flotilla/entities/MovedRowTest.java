package io.flotilla.entities;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** An older build moves a row by other means than a put and a remove in one call. */
@SuppressWarnings("SameNameButDifferent") // the builds have their own versions of a record
class MovedRowTest {
    record Count(int count) {}

    record Book() implements Command<Void> {}

    record Merge(String into) implements Command<Void> {}

    record Passports() implements Query<List<String>> {}

    @Kind("flight")
    static final class Older extends Entity<Count> {
        record Seat(String name) {}

        record Take(String key, Seat seat) implements Message {}

        static final Rows<Seat> SEATS = Rows.of("seats", Seat.class);

        void on(Merge merge, Context<Count> flight) {
            flight.list(SEATS, null, 10)
                    .forEach(row -> flight.send(Older.class, merge.into, new Take(row.key(), row.value())));
            flight.delete();
        }

        void on(Take take, Context<Count> flight) {
            flight.put(SEATS, take.key, take.seat);
        }
    }

    @Kind("flight")
    static final class Newer extends Entity<Count> {
        record Seat(String name, @Nullable String passport) {}

        static final Rows<Seat> SEATS = Rows.of("seats", Seat.class);

        void on(Book book, Context<Count> flight) {
            flight.put(SEATS, "1A", new Seat("Ada", "P1"));
        }

        List<String> on(Passports passports, View<Count> flight) {
            return flight.list(SEATS, null, 10).stream()
                    .map(row -> String.valueOf(row.value().passport))
                    .toList();
        }
    }

    @Test
    void olderBuildLosesNoFieldOfARowThatItSendsToAnotherId() {
        Builds service = new Builds(new Newer());
        service.client(Newer.class).call("a", new Book()).join();
        service.deploy(new Older());
        boolean isMerged = service.client(Older.class)
                .call("a", new Merge("b"))
                .handle((done, failure) -> failure == null)
                .join();
        service.memory.deliverMessages();
        service.deploy(new Newer());

        assertThat(service.client(Newer.class)
                        .query(isMerged ? "b" : "a", new Passports())
                        .join())
                .containsExactly("P1");
    }
}
