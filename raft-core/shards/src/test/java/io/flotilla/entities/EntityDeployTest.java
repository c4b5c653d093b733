package io.flotilla.entities;

import static io.flotilla.entities.Builds.assertFails;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException.Unsupported;
import io.flotilla.json.Removed;
import io.flotilla.json.StoredAs;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Two builds on the same rows. */
@SuppressWarnings("SameNameButDifferent") // each build has its own version of the same record
class EntityDeployTest {
    record Touch() implements Command<String> {}

    /** Stores its example in a new id, rewrites the state of any other, and answers the state. */
    abstract static class Customer<S extends Record> extends Entity<S> {
        String touch(Context<S> customer, S example) {
            return customer.set(customer.exists() ? customer.state() : example).toString();
        }
    }

    record Phone(String number) {}

    @Kind("customer")
    static final class First extends Customer<First.State> {
        record State(String adress, Phone phone) {}

        String on(Touch touch, Context<State> customer) {
            return touch(customer, new State("Rome", new Phone("1")));
        }
    }

    @Kind("customer")
    static final class Renamed extends Customer<Renamed.State> {
        record State(String address, Phone phone) {}

        record Overwrite() implements Command<Void> {}

        String on(Touch touch, Context<State> customer) {
            return touch(customer, new State("Oslo", new Phone("2")));
        }

        void on(Overwrite overwrite, Context<State> customer) {
            customer.set(new State("Bern", new Phone("3")));
        }
    }

    @Kind("customer")
    static final class Annotated extends Customer<Annotated.State> {
        record State(@StoredAs("adress") String address, Phone phone) {}

        String on(Touch touch, Context<State> customer) {
            return touch(customer, new State("Oslo", new Phone("2")));
        }
    }

    @Kind("customer")
    static final class Dropped extends Customer<Dropped.State> {
        @Removed("adress")
        record State(int visits, Phone phone) {}

        String on(Touch touch, Context<State> customer) {
            return touch(customer, new State(1, new Phone("2")));
        }
    }

    @Kind("customer")
    static final class Extended extends Customer<Extended.State> {
        record Mobile(String number, @Nullable Integer prefix) {}

        record State(
                String adress,
                Mobile phone,
                List<BigDecimal> debts,
                @Nullable Integer limit) {}

        record Remind() implements Message {}

        record Plan() implements Command<Void> {}

        int reminders;

        String on(Touch touch, Context<State> customer) {
            Integer prefix = customer.id().equals("nested") ? Integer.valueOf(0) : null;
            return touch(customer, new State("Riga", new Mobile("4", prefix), List.of(new BigDecimal("0.10")), 0));
        }

        void on(Plan plan, Context<State> customer) {
            customer.setTimer(new Remind(), Duration.ZERO);
            customer.send(Extended.class, customer.id(), new Remind());
        }

        void on(Remind remind, Context<State> customer) {
            reminders++;
        }
    }

    private final Builds service = new Builds(new First());

    @Test
    void renamedFieldFailsOnlyTheIdsOfTheOtherBuild() {
        touch("old").join();
        service.deploy(new Renamed());

        assertFails(touch("old"), Unsupported.class).hasMessageContainingAll("[adress]", "[address]", "@StoredAs");
        assertFails(service.client(Renamed.class).call("old", new Renamed.Overwrite()), Unsupported.class);
        assertThat(touch("new").join()).contains("Oslo");

        service.deploy(new First());
        assertThat(touch("old").join()).contains("Rome");
        assertFails(touch("new"), Unsupported.class);
    }

    @Test
    void annotationsKeepANameOrDropAField() {
        touch("old").join();

        service.deploy(new Annotated());
        assertThat(touch("old").join()).contains("address=Rome");
        service.deploy(new Dropped());
        assertThat(touch("old").join()).contains("visits=0", "number=1");
    }

    @Test
    void rollbackKeepsNewFieldsOrRefusesTheRow() {
        touch("old").join();
        service.deploy(new Extended());
        assertThat(touch("old").join()).contains("Rome", "debts=[]");
        String top = touch("top").join();
        touch("nested").join();

        service.deploy(new First());
        assertThat(touch("top").join()).contains("Riga");
        assertFails(touch("nested"), Unsupported.class).hasMessageContaining("prefix");

        service.deploy(new Extended());
        assertThat(touch("top").join()).isEqualTo(top).contains("0.10", "limit=0");
    }

    @Test
    void messageAndTimerWaitForTheBuildThatKnowsThem() {
        Extended newer = new Extended();
        service.deploy(newer);
        service.client(Extended.class).call("a", new Extended.Plan()).join();

        service.deploy(new First());
        service.memory.advance(Duration.ofMinutes(1));
        assertThat(service.memory.deliverMessages()).isZero();

        service.deploy(newer);
        service.memory.advance(Duration.ofMinutes(2));
        service.memory.deliverMessages();
        assertThat(newer.reminders).isEqualTo(2);
    }

    private CompletableFuture<String> touch(String id) {
        return service.client(First.class).call(id, new Touch());
    }
}
