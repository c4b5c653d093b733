package io.flotilla.entities;

import static io.flotilla.entities.Builds.assertFails;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException.InvalidRequest;
import io.flotilla.FlotillaException.Rejected;
import io.flotilla.FlotillaException.RequestIdReused;
import io.flotilla.shards.EventSink;
import io.flotilla.shards.ShardService;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Natural code that must not lose or mix up data without a word. */
@SuppressWarnings("SameNameButDifferent") // the kinds and builds have their own versions of a record
class EntityRulesTest {
    record Count(int count) {}

    record Go(int number) implements Command<Void> {}

    record Get() implements Query<String> {}

    record Shared() implements Event {}

    record Undeclared() implements Event {}

    @Kind("ticket")
    @Emits(Shared.class)
    static final class Ticket extends Entity<Count> {
        record Refund(long cents) implements Event {}

        void on(Go go, Context<Count> ticket) {
            ticket.emit(new Refund(go.number));
        }
    }

    @Kind("voucher")
    static final class Voucher extends Entity<Count> {
        record Refund(long cents) implements Event {}

        void on(Go go, Context<Count> voucher) {
            voucher.emit(new Refund(go.number));
        }
    }

    @Kind("agency")
    @Emits(Ticket.Refund.class)
    static final class Agency extends Entity<Count> {
        void on(Go go, Context<Count> agency) {
            agency.emit(new Ticket.Refund(go.number));
        }
    }

    @Test
    void eventMatchesOnlyTheRecordThatItsKindHasEmitted() {
        Builds service = new Builds(new Ticket(), new Voucher(), new Agency());
        service.client(Ticket.class).call("a", new Go(1)).join();
        service.client(Voucher.class).call("a", new Go(2)).join();
        service.client(Agency.class).call("a", new Go(3)).join();
        List<Long> paid = new ArrayList<>();
        service.memory.deliverTo(
                EmittedEvent.sink(event -> event.as(Ticket.Refund.class).ifPresent(refund -> paid.add(refund.cents))));

        assertThat(paid).containsExactly(1L, 3L);
    }

    @Test
    void handlerGetsOnlyTheEventsOfItsKindAndTheOthersStay() {
        Builds service = new Builds(new Ticket(), new Voucher());
        service.client(Voucher.class).call("a", new Go(2)).join();
        service.client(Ticket.class).call("a", new Go(1)).join();
        List<Long> paid = new ArrayList<>();
        EventSink handlers = EventHandlers.builder()
                .on(Ticket.Refund.class, (refund, event) -> paid.add(refund.cents))
                .build();

        assertThatThrownBy(() -> service.memory.deliverTo(handlers))
                .hasMessageContaining("no handler for the event voucher/Refund");
        assertThat(paid).containsExactly(1L);
        assertThat(service.memory.takeEvents()).hasSize(1);
    }

    @Test
    void handlersThatDoNotFitFailTheStart() {
        ShardService.Builder service = ShardService.inMemory(Entities.of(new Ticket()));
        service.sink(EventHandlers.builder().ignore(Shared.class).build())
                .build()
                .close();

        assertThatThrownBy(service.sink(
                        EventHandlers.builder().ignore(Undeclared.class).build())::build)
                .isInstanceOf(InvalidRequest.class)
                .hasMessageContaining("@Emits");
        assertThatThrownBy(() -> EventHandlers.builder().ignore(Shared.class).on(Shared.class, (shared, event) -> {}))
                .hasMessageContaining("two handlers");
        assertThatThrownBy(() -> EventHandlers.builder().concurrency(0)).hasMessageContaining("1 to 1024");
    }

    @Kind("sender")
    static final class Sender extends Entity<Count> {
        record Hold() implements Message {}

        record Confirm() implements Message {}

        void on(Go go, Context<Count> sender) {
            sender.send(Sender.class, "other", new Hold());
            sender.send(Sender.class, "other", new Confirm());
        }

        void on(Hold hold, Context<Count> sender) {
            throw new Rejected("taken");
        }

        void on(Confirm confirm, Context<Count> sender) {
            throw new Rejected("gone");
        }

        void on(Returned<Hold> returned, Context<Count> sender) {
            sender.set(new Count(sender.state().count + 1));
        }

        void onHoldToo(Returned<Hold> returned, Context<Count> sender) {
            sender.set(new Count(sender.state().count + 100));
        }

        void onGone(Returned<Confirm> returned, Context<Count> sender) {
            sender.set(new Count(sender.state().count + 10));
        }

        String on(Get get, View<Count> sender) {
            return Integer.toString(sender.state().count);
        }
    }

    @Test
    void methodWithAnotherNameTakesBackARecordThatHasNoOn() {
        Builds service = new Builds(new Sender());
        service.client(Sender.class).call("a", new Go(0)).join();
        service.memory.deliverMessages();

        assertThat(service.client(Sender.class).query("a", new Get())).isCompletedWithValue("11");
    }

    record Book(String seat, @Nullable String passport) implements Command<Void> {}

    record Reseat(String from, String to) implements Command<Void> {}

    /** Reads both seats, and stores the name of the first one in the second. */
    record Rename(String from, String to) implements Command<Void> {}

    @Kind("flight")
    static final class Older extends Entity<Count> {
        record Seat(String name) {}

        static final Rows<Seat> SEATS = Rows.of("seats", Seat.class);

        void on(Book book, Context<Count> flight) {
            flight.put(SEATS, book.seat, new Seat("Eve"));
        }

        void on(Reseat move, Context<Count> flight) {
            flight.put(SEATS, move.to, flight.get(SEATS, move.from).orElseThrow());
            flight.remove(SEATS, move.from);
        }

        void on(Rename rename, Context<Count> flight) {
            var unused = flight.get(SEATS, rename.to);
            String name = flight.get(SEATS, rename.from).orElseThrow().name;
            flight.put(SEATS, rename.to, new Seat(name + " Byron"));
        }

        String on(Get get, View<Count> flight) {
            return flight.list(SEATS, null, 10).stream()
                    .map(Rows.Row::key)
                    .toList()
                    .toString();
        }
    }

    @Kind("flight")
    static final class Newer extends Entity<Count> {
        record Seat(String name, @Nullable String passport) {}

        static final Rows<Seat> SEATS = Rows.of("seats", Seat.class);

        void on(Book book, Context<Count> flight) {
            flight.put(SEATS, book.seat, new Seat("Ada", book.passport));
        }

        String on(Get get, View<Count> flight) {
            return flight.get(SEATS, "1A").orElseThrow().toString();
        }
    }

    @Test
    void olderBuildUpdatesARowAfterReadingSeveral() {
        Builds service = new Builds(new Newer());
        service.client(Newer.class).call("f", new Book("1A", "P1")).join();
        service.client(Newer.class).call("f", new Book("2A", null)).join();
        service.deploy(new Older());

        service.client(Older.class).call("f", new Rename("2A", "1A")).join();

        service.deploy(new Newer());
        assertThat(service.client(Newer.class).query("f", new Get()))
                .isCompletedWithValue("Seat[name=Ada Byron, passport=P1]");
    }

    @Test
    void olderBuildMovesALaterFieldWithItsRow() {
        Builds service = new Builds(new Newer());
        service.client(Newer.class).call("f", new Book("1A", "P1")).join();
        service.client(Newer.class).call("f", new Book("2A", null)).join();
        service.deploy(new Older());
        EntityClient<Older> flights = service.client(Older.class);

        flights.call("f", new Reseat("1A", "9C")).join();
        flights.call("f", new Book("1A", null)).join();
        assertThat(flights.query("f", new Get())).isCompletedWithValue("[1A, 2A, 9C]");
        flights.call("f", new Reseat("9C", "1A")).join();

        service.deploy(new Newer());
        assertThat(service.client(Newer.class).query("f", new Get()))
                .isCompletedWithValue("Seat[name=Ada, passport=P1]");
    }

    @Kind("show")
    static final class Show extends Entity<Show.State> {
        @SuppressWarnings("ArrayRecordComponent") // the mutable part is the subject
        record Row(byte[] taken) {}

        record State(List<Row> rows, Set<String> tags) {}

        private final State empty = new State(List.of(new Row(new byte[2])), Set.of());

        @Override
        protected State initialState() {
            return empty;
        }

        void on(Go go, Context<State> show) {
            show.state().rows.get(0).taken[0] = 1;
            if (go.number < 0) {
                throw new Rejected("unpaid");
            }
            show.set(show.state());
        }

        String on(Get get, View<State> show) {
            return "taken " + show.state().rows.get(0).taken[0];
        }
    }

    @Test
    void idsShareNoInitialState() {
        EntityClient<Show> shows = new Builds(new Show()).client(Show.class);
        shows.call("monday", new Go(0)).join();

        assertThat(shows.query("monday", new Get())).isCompletedWithValue("taken 1");
        assertThat(shows.query("friday", new Get())).isCompletedWithValue("taken 0");
    }

    @Test
    void reusedIdTellsWhetherTheFirstCallWasRejected() {
        EntityClient<Show> shows = new Builds(new Show()).client(Show.class);
        shows.call("a", "applied", new Go(0)).join();
        assertFails(shows.call("a", "rejected", new Go(-1)), Rejected.class);

        assertFails(shows.call("a", "applied", new Go(1)), RequestIdReused.class)
                .matches(e -> ((RequestIdReused) e).rejectionCode().isEmpty());
        assertFails(shows.call("a", "rejected", new Go(1)), RequestIdReused.class)
                .hasMessageNotContaining("stays applied")
                .matches(e -> ((RequestIdReused) e).rejectionCode().equals(Optional.of("unpaid")));
    }

    @Test
    void schemaHasDeclaredEventsAndTellsAListFromASet() {
        Entities entities = Entities.of(new Ticket(), new Show());

        assertThat(entities.schema()).contains("ticket event Shared: record").noneMatch(line -> line.endsWith("list"));
        assertThat(entities.schemaLists()).contains("show state.rows").doesNotContain("show state.tags");
    }
}
