package io.flotilla.entities;

import static io.flotilla.entities.Builds.assertFails;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.flotilla.FlotillaException.Unsupported;
import io.flotilla.json.Removed;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

/** An older build updates, moves, replaces and copies rows that have a field which it does not know. */
@SuppressWarnings("SameNameButDifferent") // the builds have their own versions of a record
class MovedRowTest {
    record Count(int count) {}

    record Run() implements Command<Void> {}

    record Seats() implements Query<String> {}

    record Seat(String name) {}

    record Take(Seat seat) implements Message {}

    @Kind("flight")
    static final class Older extends Entity<Count> {
        static final Rows<Seat> SEATS = Rows.of("seats", Seat.class);
        static final Rows<Seat> WAITING = Rows.of("waiting", Seat.class);

        private final Consumer<Context<Count>> work;

        Older(Consumer<Context<Count>> work) {
            this.work = work;
        }

        void on(Run run, Context<Count> flight) {
            work.accept(flight);
        }

        void on(Take take, Context<Count> flight) {
            flight.put(SEATS, "9", take.seat);
        }
    }

    @Kind("flight")
    static final class Newer extends Entity<Count> {
        record Seat(String name, @Nullable String passport) {}

        static final Rows<Seat> SEATS = Rows.of("seats", Seat.class);
        static final Rows<Seat> WAITING = Rows.of("waiting", Seat.class);

        void on(Run run, Context<Count> flight) {
            flight.put(SEATS, "1", new Seat("Ada", "A"));
            flight.put(SEATS, "2", new Seat("Bob", "B"));
        }

        String on(Seats seats, View<Count> flight) {
            return Stream.of(SEATS, WAITING)
                    .flatMap(rows -> flight.list(rows, null, 10).stream())
                    .map(row -> row.key() + ":" + row.value().name + "/" + row.value().passport)
                    .collect(Collectors.joining(" "));
        }
    }

    @Kind("flight")
    static final class Declared extends Entity<Count> {
        @Removed("passport")
        record Seat(String name) {}

        static final Rows<Seat> SEATS = Rows.of("seats", Seat.class);

        void on(Run run, Context<Count> flight) {
            flight.put(SEATS, "1", new Seat("Eve"));
        }
    }

    @Kind("flight")
    static final class Renamed extends Entity<Count> {
        record Seat(String name, String document) {}

        static final Rows<Seat> SEATS = Rows.of("seats", Seat.class);

        void on(Run run, Context<Count> flight) {
            flight.put(SEATS, "1", new Seat("Eve", "E"));
        }
    }

    record Change(String name, String result, boolean isLogged, Consumer<Context<Count>> work) {
        @Override
        public String toString() {
            return name;
        }
    }

    private final Builds service = new Builds(new Newer());
    private final Logger logger = (Logger) LoggerFactory.getLogger(Entities.class);
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();

    static Stream<Change> changes() {
        Rows<Seat> seats = Older.SEATS;
        Seat eve = new Seat("Eve");
        return Stream.of(
                new Change("update after a list", "1:Eve/A 2:Bob/B", false, flight -> {
                    var unused = flight.list(seats, null, 10);
                    flight.put(seats, "1", eve);
                }),
                new Change("move", "2:Bob/B 9:Ada/A", false, flight -> {
                    Seat ada = read(flight, "1");
                    flight.remove(seats, "1");
                    flight.put(seats, "9", ada);
                }),
                new Change("swap", "1:Bob/B 2:Ada/A", false, flight -> {
                    Seat ada = read(flight, "1");
                    flight.put(seats, "1", read(flight, "2"));
                    flight.put(seats, "2", ada);
                }),
                new Change("move and update", "1:Ada/A 2:Bob/B 9:Eve/A", false, flight -> {
                    assertThat(flight.get(seats, "9")).isEmpty();
                    flight.put(seats, "9", read(flight, "1"));
                    flight.put(seats, "9", eve);
                }),
                new Change("new row", "1:Ada/A 2:Bob/B 9:Ada/null", false, flight -> {
                    flight.put(seats, "9", new Seat(read(flight, "1").name));
                }),
                new Change("put without a read", "1:Eve/null 2:Bob/B", true, flight -> flight.put(seats, "1", eve)),
                new Change("put after a removal", "1:Eve/null 2:Bob/B", true, flight -> {
                    var unused = read(flight, "1");
                    flight.remove(seats, "1");
                    flight.put(seats, "1", eve);
                }),
                new Change("other rows", "1:Ada/A 2:Bob/B 9:Ada/null", true, flight -> {
                    flight.put(Older.WAITING, "9", read(flight, "1"));
                }),
                new Change("message", "1:Ada/A 2:Bob/B 9:Ada/null", true, flight -> {
                    flight.send(Older.class, flight.id(), new Take(read(flight, "1")));
                }));
    }

    @BeforeEach
    void book() {
        List.of("a", "b")
                .forEach(id -> service.client(Newer.class).call(id, new Run()).join());
        Older.SEATS.loggedFields.clear();
        log.start();
        logger.addAppender(log);
    }

    @AfterEach
    void restoreLog() {
        logger.detachAppender(log);
    }

    @ParameterizedTest
    @MethodSource("changes")
    void unknownFieldFollowsItsInstanceOrItsKey(Change change) {
        service.deploy(new Older(change.work));
        List.of("a", "b")
                .forEach(id -> service.client(Older.class).call(id, new Run()).join());
        service.memory.deliverMessages();
        service.deploy(new Newer());

        assertThat(service.client(Newer.class).query("a", new Seats())).isCompletedWithValue(change.result);
        assertThat(warnings()).hasSize(change.isLogged ? 1 : 0);
    }

    @Test
    void declaredRemovalIsNotLogged() {
        service.deploy(new Declared());
        service.client(Declared.class).call("a", new Run()).join();

        assertThat(warnings()).isEmpty();
    }

    @Test
    void rowThatAlsoLacksAKnownFieldIsNotReplaced() {
        service.deploy(new Renamed());

        assertFails(service.client(Renamed.class).call("a", new Run()), Unsupported.class)
                .hasMessageContainingAll("[passport]", "[document]");
    }

    private List<String> warnings() {
        return log.list.stream()
                .map(ILoggingEvent::getFormattedMessage)
                .filter(line -> line.contains("unknown field \"passport\""))
                .toList();
    }

    private static Seat read(Context<Count> flight, String key) {
        return flight.get(Older.SEATS, key).orElseThrow();
    }
}
