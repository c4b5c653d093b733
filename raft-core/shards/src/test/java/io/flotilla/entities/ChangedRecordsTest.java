package io.flotilla.entities;

import static io.flotilla.entities.Builds.assertFails;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.FlotillaException.Rejected;
import io.flotilla.json.Removed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Calls, timers and events that meet a changed record, a changed constructor or a limit. */
@SuppressWarnings("SameNameButDifferent") // each build has its own version of the same record
class ChangedRecordsTest {
    @Kind("order")
    static final class Old extends Entity<Old.State> {
        record State(long paid) {}

        record Pay(long amount) implements Command<Long> {}

        record Update(String name) implements Command<String> {}

        record Plan() implements Command<Void> {}

        record Transfer(String to) implements Command<Void> {}

        record Expire(String item) implements Message {}

        record Remind(String item, String channel) implements Message {}

        record Paid(long ammount) implements Event {}

        long on(Pay pay, Context<State> order) {
            order.emit(new Paid(pay.amount));
            return order.set(new State(order.state().paid + pay.amount)).paid;
        }

        String on(Update update, Context<State> order) {
            return "active is unchanged";
        }

        void on(Plan plan, Context<State> order) {
            order.setTimer("", new Expire("a"), Duration.ofMinutes(1));
            order.setTimer("", new Remind("a", "mail"), Duration.ofMinutes(1));
        }

        void on(Transfer transfer, Context<State> order) {
            order.send(Old.class, transfer.to, new Expire("a"));
        }

        void on(Expire expire, Context<State> order) {}

        void on(Remind remind, Context<State> order) {}
    }

    @Kind("order")
    static final class New extends Entity<New.State> {
        record State(long paid) {}

        record Pay(long amount, @Nullable String currency) implements Command<Long> {
            Pay {
                currency = Objects.requireNonNullElse(currency, "EUR");
            }
        }

        /** Null leaves the flag as it is. */
        record Update(String name, @Nullable Boolean active) implements Command<String> {}

        record Cancel() implements Command<Void> {}

        record Expire(String item, @Nullable String reason) implements Message {
            Expire {
                reason = Objects.requireNonNullElse(reason, "unpaid");
            }
        }

        @Removed("channel")
        record Remind(String item) implements Message {}

        record Paid(long amount) implements Event {}

        final List<Message> fired = new ArrayList<>();

        long on(Pay pay, Context<State> order) {
            return order.set(new State(order.state().paid + pay.amount)).paid;
        }

        String on(Update update, Context<State> order) {
            return "active is " + update.active;
        }

        void on(Cancel cancel, Context<State> order) {
            order.cancelTimer("", Expire.class);
            order.cancelTimer("", Remind.class);
        }

        void on(Expire expire, Context<State> order) {
            fired.add(expire);
        }

        void on(Remind remind, Context<State> order) {
            fired.add(remind);
        }
    }

    @Kind("job")
    static final class Job extends Entity<Job.State> {
        record State(int count) {}

        record Note(String text) implements Message {}

        record Plan(String text) implements Command<Void> {}

        record Cancel(String text) implements Command<Void> {}

        record Fill(int from) implements Command<Void> {}

        record Delete() implements Command<Void> {}

        record Start(long amount) implements Command<Void> {
            static long most = 10;

            Start {
                if (amount > most) {
                    throw new Rejected("too-much");
                }
            }
        }

        final List<String> fired = new ArrayList<>();

        void on(Plan plan, Context<State> job) {
            job.setTimer(plan.text, new Note(plan.text), Duration.ZERO);
        }

        void on(Cancel cancel, Context<State> job) {
            job.cancelTimer(cancel.text, Note.class);
        }

        void on(Fill fill, Context<State> job) {
            for (int i = 0; i < 5_000; i++) {
                job.index("t" + (fill.from + i));
            }
        }

        void on(Delete delete, Context<State> job) {
            job.delete();
        }

        void on(Start start, Context<State> job) {}

        void on(Note note, Context<State> job) {
            if (note.text.equals("bug")) {
                throw new IllegalStateException("the test's bug");
            }
            fired.add(note.text);
        }
    }

    private final Builds service = new Builds(new Old());

    @Test
    void olderLeaderRefusesANewFieldThatIsFalse() {
        assertFails(
                service.client(New.class).call("a", new New.Update("ada", false)), FlotillaException.Unsupported.class);
    }

    @Test
    void timerIsCancelledAfterItsRecordHasChanged() {
        service.client(Old.class).call("a", new Old.Plan()).join();
        New next = new New();
        service.deploy(next);
        service.client(New.class).call("a", new New.Cancel()).join();
        service.memory.advance(Duration.ofMinutes(2));
        assertThat(next.fired).isEmpty();
    }

    @Test
    void sameBytesAreARepetitionAfterADeploy() {
        service.client(Old.class).call("a", "request", new Old.Pay(5)).join();
        service.deploy(new New());
        assertThat(service.client(Old.class)
                        .call("a", "request", new Old.Pay(5))
                        .join())
                .isEqualTo(5);
    }

    @Test
    void renamedFieldOfAPendingEventIsNotZero() {
        service.client(Old.class).call("a", new Old.Pay(5)).join();
        service.deploy(new New());
        EmittedEvent event = new EmittedEvent(service.memory.takeEvents().get(0));
        assertThatThrownBy(() -> event.as(New.Paid.class)).hasMessageContaining("ammount");
    }

    @Test
    void messageToAnEmptyIdFailsItsCall() {
        assertFails(service.client(Old.class).call("a", new Old.Transfer("")), FlotillaException.InvalidRequest.class);
    }

    @Test
    void timersRunOnceTheFailedOneIsGone() {
        Job job = new Job();
        service.deploy(job);
        EntityClient<Job> jobs = service.client(Job.class);
        jobs.call("a", new Job.Plan("bug")).join();
        service.memory.advance(Duration.ofMillis(10));
        jobs.call("a", new Job.Plan("behind")).join();
        service.memory.advance(Duration.ofSeconds(1_030));
        jobs.call("a", new Job.Cancel("bug")).join();
        jobs.call("a", new Job.Plan("new")).join();
        service.memory.advance(Duration.ofMinutes(9));
        assertThat(job.fired).containsExactly("behind", "new");
    }

    @Test
    void rejectionFromAConstructorIsStored() {
        service.deploy(new Job());
        assertFails(service.send("job/a", "request", "{'Start':{'amount':20}}"), Rejected.class);
        Job.Start.most = 100;
        try {
            assertFails(service.send("job/a", "request", "{'Start':{'amount':20}}"), Rejected.class);
        } finally {
            Job.Start.most = 10;
        }
    }

    @Test
    void repetitionGetsItsAnswerAfterAConstructorHasBecomeStricter() {
        service.deploy(new Job());
        service.send("job/a", "request", "{'Start':{'amount':8}}").join();
        Job.Start.most = 5;
        try {
            assertThat(service.send("job/a", "request", "{'Start':{'amount':8}}")
                            .join())
                    .isEqualTo("null");
        } finally {
            Job.Start.most = 10;
        }
    }

    @Test
    void failedDeleteNamesAMethodOfEntities() {
        service.deploy(new Job());
        for (int from = 0; from < 90_000; from += 5_000) {
            service.client(Job.class).call("a", new Job.Fill(from)).join();
        }
        assertFails(service.client(Job.class).call("a", new Job.Delete()), FlotillaException.InvalidRequest.class)
                .hasMessageNotContaining("clearSome");
    }
}
