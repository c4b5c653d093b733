package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.Routing;
import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Event;
import io.flotilla.entities.EventHandlers;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import io.flotilla.entities.Query;
import io.flotilla.entities.View;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.ShardItem;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.operator.ShardInspector;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Typed handlers of events, on simulated hosts with one group. */
@Tag("slow")
class EventHandlersTest extends ShardFaults {
    @Kind("bill")
    static final class Bill extends Entity<Bill.State> {
        record State(List<String> replies) {}

        record Send(boolean mailsFirst) implements Command<Void> {}

        record Get() implements Query<List<String>> {}

        record Charge() implements Event {}

        record Mail() implements Event {}

        record Paid(String text) implements Message {}

        void on(Send send, Context<State> bill) {
            if (send.mailsFirst) {
                bill.emit(new Mail());
            }
            bill.emit(new Charge());
        }

        void on(Paid paid, Context<State> bill) {
            List<String> replies = new ArrayList<>(bill.state().replies);
            replies.add(paid.text);
            bill.set(new State(replies));
        }

        List<String> on(Get get, View<State> bill) {
            return bill.state().replies;
        }
    }

    record Foreign() implements Message {}

    private int charges;

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void eventWithoutAHandlerWaitsIsNamedAndIsNeverGivenUp() {
        List<String> givenUp = new ArrayList<>();
        cluster.adjust =
                builder -> builder.undeliverableEvents(Duration.ZERO, (event, failure) -> givenUp.add(event.id()));
        EntityClient<Bill> bills = start(charging());
        IntStream.range(0, 12).forEach(i -> cluster.await(bills.call("waits" + i, new Bill.Send(true))));
        cluster.await(bills.call("other", new Bill.Send(false)));
        cluster.stage.runFor(30_000);

        assertThat(repliesOf(bills, "other")).hasSize(1);
        assertThat(repliesOf(bills, "waits0")).isEmpty();
        assertThat(warnings()).contains("the events of 12 keys wait", "no handler for the event bill/Mail");
        assertThat(cluster.problems()).isEmpty();
        assertThat(givenUp).isEmpty();

        deploy(charging().ignore(Bill.Mail.class));
        assertThat(repliesOf(bills, "waits0")).hasSize(1);
        assertThat(pendingEvents()).isZero();
    }

    @Test
    void onlyOneReplyArrivesIfTwoLeadersRunTheHandler() {
        List<byte[]> entries = new ArrayList<>();
        cluster.around = (group, command, store, update) -> {
            if (command.copyBytes()[0] == Opcode.HANDLED.code() && entries.isEmpty()) {
                entries.add(command.copyBytes());
            }
            return update.call();
        };
        EntityClient<Bill> bills = start(EventHandlers.builder().reply(Bill.Charge.class, (charge, event) -> {
            if (++charges == 1) {
                String leader = leader();
                cluster.stage.partition(
                        List.of(leader),
                        HOSTS.stream().filter(id -> !id.equals(leader)).toList());
            }
            return new Bill.Paid("run " + charges);
        }));
        var unused = bills.call("a", new Bill.Send(false));
        cluster.stage.runFor(10_000);
        cluster.stage.heal();
        cluster.stage.runFor(10_000);
        cluster.await(host("h1").propose(FIRST, entries.get(0), TIMEOUT, Routing.FORWARD));
        cluster.stage.runFor(2_000);

        assertThat(charges).isEqualTo(2);
        assertThat(repliesOf(bills, "a")).containsExactly("run 2");
    }

    @Test
    @SuppressWarnings("NullAway") // an application's mistake
    void invalidReplyFailsItsEventBeforeTheLog() {
        EntityClient<Bill> bills =
                start(EventHandlers.builder().reply(Bill.Charge.class, (charge, event) -> switch (event.entityId()) {
                    case "null" -> null;
                    case "large" -> new Bill.Paid("x".repeat(300_000));
                    default -> new Foreign();
                }));
        List.of("null", "large", "foreign").forEach(id -> cluster.await(bills.call(id, new Bill.Send(false))));
        cluster.stage.runFor(2_000);

        ShardInspector inspector = ShardInspector.of(cluster.client("ops"), cluster.scheduler);
        List<ShardInspector.Found> items =
                cluster.await(inspector.backlog(null, 10, TIMEOUT)).items();
        assertThat(items).hasSize(3).allMatch(found -> found.item().kind() == ShardItem.Kind.EVENT);
        assertThat(items.stream().map(found -> found.item().note()).collect(Collectors.joining()))
                .contains("the reply is null", "may have 262144 bytes", "Bill has no handler for");
    }

    @Test
    void handlerWithAnInvalidReplyRunsAgainOnlyOnANewLeader() {
        EntityClient<Bill> bills = start(oversizing());
        cluster.await(bills.call("a", new Bill.Send(false)));
        cluster.stage.runFor(60_000);
        assertThat(charges).isEqualTo(1);
        assertThat(warnings()).contains("the handler of bill/Charge has returned a reply that cannot be stored");
        assertThat(cluster.problems()).isEmpty();

        cluster.await(host(leader()).drain(TIMEOUT));
        cluster.stage.runFor(30_000);
        assertThat(charges).isEqualTo(2);
    }

    @Test
    void skipOfAnEventWithAnInvalidReplyLetsTheNextOneRun() {
        EntityClient<Bill> bills = start(oversizing());
        cluster.await(bills.call("a", new Bill.Send(false)));
        cluster.await(bills.call("a", new Bill.Send(false)));
        cluster.stage.runFor(20_000);
        ShardInspector inspector = ShardInspector.of(cluster.client("ops"), cluster.scheduler);
        cluster.await(inspector.skip(
                cluster.await(inspector.backlog(null, 1, TIMEOUT)).items().get(0), TIMEOUT));
        cluster.stage.runFor(11_000);

        assertThat(charges).isEqualTo(2);
    }

    @Test
    void eventWithAnInvalidReplyIsGivenUpWithItsCause() {
        List<Throwable> failures = new ArrayList<>();
        cluster.adjust = builder ->
                builder.undeliverableEvents(Duration.ofSeconds(5), (event, failure) -> failures.add(failure));
        cluster.await(start(oversizing()).call("a", new Bill.Send(false)));
        cluster.stage.runFor(4_000);
        assertThat(failures).isEmpty();
        cluster.stage.runFor(10_000);

        assertThat(failures)
                .singleElement()
                .asString()
                .contains("may have 262144 bytes")
                .doesNotContain("InvalidReply");
        assertThat(charges).isEqualTo(1);
        assertThat(pendingEvents()).isZero();
    }

    @Test
    void failingEventIsGivenUpByTheRuleAndTheNextOneRuns() {
        List<Throwable> failures = new ArrayList<>();
        cluster.adjust = builder ->
                builder.undeliverableEvents(Duration.ofSeconds(5), (event, failure) -> failures.add(failure));
        EntityClient<Bill> bills = start(charging().on(Bill.Mail.class, (mail, event) -> {
            throw new IOException("no such address");
        }));
        cluster.await(bills.call("a", new Bill.Send(true)));
        cluster.stage.runFor(4_000);
        assertThat(charges).isZero();

        cluster.stage.runFor(10_000);
        assertThat(failures).singleElement().isInstanceOf(IOException.class);
        assertThat(repliesOf(bills, "a")).hasSize(1);
    }

    @Test
    void backlogOfMoreKeysThanTheRelayHoldsIsDelivered() {
        EntityClient<Bill> bills = start(charging());
        HOSTS.forEach(id -> cluster.await(cluster.service(id).pauseEvents()));
        IntStream.range(0, 2_500)
                .mapToObj(i -> bills.call("k" + i, new Bill.Send(false)))
                .toList()
                .forEach(cluster::await);
        assertThat(charges).isZero();

        HOSTS.forEach(id -> cluster.service(id).resumeEvents());
        cluster.stage.runFor(10_000);
        assertThat(charges).isEqualTo(2_500);
        assertThat(pendingEvents()).isZero();
    }

    @Test
    void replyingHandlerWaitsUntilItsGroupHasFormat5() {
        cluster.stateFormat = 4;
        EntityClient<Bill> bills = start(charging());
        cluster.await(bills.call("a", new Bill.Send(false)));
        cluster.stage.runFor(40_000);
        assertThat(charges).isZero();
        assertThat(warnings()).contains("is not in format 5 yet");

        cluster.stateFormat = ShardState.NEWEST_FORMAT;
        deploy(charging());
        assertThat(repliesOf(bills, "a")).hasSize(1);
    }

    @Test
    void clientCannotSendAReply() {
        start(charging());

        assertThatThrownBy(() -> cluster.await(
                        cluster.client("ops").propose(FIRST, Opcode.HANDLED.toBytes(), TIMEOUT, Routing.FORWARD)))
                .hasCauseInstanceOf(FlotillaException.PermissionDenied.class);
    }

    private EventHandlers.Builder charging() {
        return EventHandlers.builder().reply(Bill.Charge.class, (charge, event) -> new Bill.Paid("run " + ++charges));
    }

    private EventHandlers.Builder oversizing() {
        return EventHandlers.builder()
                .reply(Bill.Charge.class, (charge, event) -> new Bill.Paid(++charges + "x".repeat(300_000)));
    }

    private EntityClient<Bill> start(EventHandlers.Builder handlers) {
        cluster.machines = Entities.of(new Bill());
        cluster.sink = handlers.build();
        cluster.bootstrap();
        cluster.await(cluster.on("h1").resize(1, TIMEOUT));
        cluster.stage.runFor(10_000);
        return EntityClient.of(Shards.of(cluster.client("web"), cluster.scheduler), Bill.class);
    }

    private void deploy(EventHandlers.Builder handlers) {
        cluster.sink = handlers.build();
        for (String id : HOSTS) {
            cluster.crash(id);
            cluster.start(id);
            cluster.stage.runFor(5_000);
        }
        cluster.stage.runFor(15_000);
    }

    private List<String> repliesOf(EntityClient<Bill> bills, String id) {
        return cluster.await(bills.query(id, new Bill.Get()));
    }

    private long pendingEvents() {
        return Objects.requireNonNull(cluster.awaitSettled().groups().get(0).hidden())
                .events();
    }

    private String leader() {
        return host(hostsOf(FIRST).get(0)).leader(FIRST).hostId();
    }

    private String warnings() {
        return cluster.await(cluster.on("h1").status(TIMEOUT)).warnings().toString();
    }
}
