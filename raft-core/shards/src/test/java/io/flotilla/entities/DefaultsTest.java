package io.flotilla.entities;

import static io.flotilla.entities.Builds.assertFails;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.shards.KeyedCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What a new field, a timer, an event and a load do without any setting. */
@SuppressWarnings("SameNameButDifferent") // each build has its own version of the state
class DefaultsTest {
    record Add() implements Command<String> {}

    record Stray() implements Event {}

    @Kind("account")
    static final class Before extends Entity<Before.State> {
        record State(long balance) {}

        String on(Add add, Context<State> account) {
            return account.set(new State(account.state().balance + 1)).toString();
        }
    }

    @Kind("account")
    static final class After extends Entity<After.State> {
        record State(long balance, long limit) {}

        record Block() implements Command<Void> {}

        record Blocked() implements Event {}

        record EmitStray() implements Command<Void> {}

        record Hold(String seat, boolean named) implements Command<Void> {}

        record Pay(String seat, boolean named) implements Command<Void> {}

        record Expire(String seat) implements Message {}

        final List<String> expired = new ArrayList<>();

        @Override
        protected State initialState() {
            return new State(100, 500);
        }

        String on(Add add, Context<State> account) {
            return account.state().toString();
        }

        void on(Block block, Context<State> account) {
            account.set(new State(account.state().balance, 0));
            account.emit(new Blocked());
        }

        void on(EmitStray emit, Context<State> account) {
            account.emit(new Stray());
        }

        void on(Hold hold, Context<State> account) {
            if (hold.named) {
                account.setTimer(hold.seat, new Expire(hold.seat), Duration.ofSeconds(1));
            } else {
                account.setTimer(new Expire(hold.seat), Duration.ofSeconds(1));
            }
        }

        void on(Pay pay, Context<State> account) {
            if (pay.named) {
                account.cancelTimer(pay.seat, Expire.class);
            } else {
                account.cancelTimer(Expire.class);
            }
        }

        void on(Expire expire, Context<State> account) {
            expired.add(expire.seat);
        }
    }

    private final Builds service = new Builds(new Before());
    private final After after = new After();
    private final EntityClient<After> accounts = service.client(After.class);

    @Test
    void absentFieldTakesItsInitialValueAndAStoredZeroStays() {
        accounts.call("a", new Add()).join();
        service.deploy(after);

        assertThat(accounts.call("a", new Add()).join()).contains("balance=1, limit=500");
        accounts.call("a", new After.Block()).join();
        assertThat(accounts.call("a", new Add()).join()).contains("balance=1, limit=0");
    }

    @Test
    void timerWithFieldsNeedsAName() {
        service.deploy(after);

        assertFails(accounts.call("a", new After.Hold("1A", false)), FlotillaException.CallFailed.class)
                .hasMessageContaining("has fields but no name");
        accounts.call("a", new After.Hold("1A", true)).join();
        accounts.call("a", new After.Hold("1B", true)).join();
        service.memory.advance(Duration.ofSeconds(2));
        assertThat(after.expired).containsExactlyInAnyOrder("1A", "1B");
    }

    @Test
    void timerWithFieldsIsCancelledOnlyByItsName() {
        service.deploy(after);
        accounts.call("a", new After.Hold("1A", true)).join();

        assertFails(accounts.call("a", new After.Pay("1A", false)), FlotillaException.CallFailed.class)
                .hasMessageContaining("cancelTimer(name, Expire.class)");
        accounts.call("a", new After.Pay("1A", true)).join();

        service.memory.advance(Duration.ofSeconds(2));
        assertThat(after.expired).isEmpty();
    }

    @Test
    void undeclaredEventFailsItsCall() {
        service.deploy(after);

        assertFails(accounts.call("a", new After.EmitStray()), FlotillaException.CallFailed.class)
                .hasMessageContainingAll("Stray", "@Emits");
        assertThat(service.memory.takeEvents()).isEmpty();
    }

    @Test
    void eventWaitsForABuildThatDeclaresIt() {
        List<String> delivered = new ArrayList<>();
        service.deploy(after);
        accounts.call("a", new After.Block()).join();

        service.deploy(new Before());
        assertThatThrownBy(() -> service.memory.deliverTo(EmittedEvent.sink(event -> delivered.add("older"))))
                .hasMessageContainingAll("account/Blocked", "flotilla events --skip");
        assertThatThrownBy(() -> service.memory.deliverTo(batch -> completedFuture(delivered.add("batch"))))
                .hasMessageContaining("account/Blocked");
        service.deploy(after);
        service.memory.deliverTo(EmittedEvent.sink(event -> delivered.add("newer")));
        assertThat(delivered).containsExactly("newer");
    }

    @Test
    void loadIsSafeToRepeatAfterDays() {
        for (int day = 0; day < 2; day++) {
            service.client(Before.class)
                    .load(Stream.of(new KeyedCommand<>("a", "row-1", new Add())), 4, (row, rejection) -> {});
            service.memory.advance(Duration.ofDays(6));
        }

        assertThat(accounts.call("a", new Add()).join()).contains("balance=2");
    }
}
