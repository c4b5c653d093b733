package io.flotilla.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Event;
import io.flotilla.entities.EventHandlers;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

@Tag("slow")
@FlotillaTest(classes = EntityClientBeansTest.Application.class, webEnvironment = SpringBootTest.WebEnvironment.NONE)
class EntityClientBeansTest {
    record State(int replies) {}

    @Kind("bill")
    static final class Bill extends Entity<State> {
        record Send() implements Command<Integer> {}

        record Charge() implements Event {}

        record Paid() implements Message {}

        int on(Send send, Context<State> bill) {
            bill.emit(new Charge());
            return bill.state().replies;
        }

        void on(Paid paid, Context<State> bill) {
            bill.set(new State(bill.state().replies + 1));
        }
    }

    @Kind("remote")
    static final class Remote extends Entity<State> {}

    @Kind("unknown")
    static final class Unknown extends Entity<State> {}

    record User(EntityClient<Remote> remote) {}

    @Configuration(proxyBeanMethods = false)
    static class Application {
        @Bean
        Bill bill() {
            return new Bill();
        }

        @Bean
        User user(EntityClient<Remote> remote) {
            return new User(remote);
        }

        @Bean
        EventHandlers handlers() {
            return EventHandlers.builder()
                    .reply(Bill.Charge.class, (charge, event) -> new Bill.Paid())
                    .build();
        }
    }

    @Test
    void clientsAreSingletonsAndAllBeansCanBeListed(
            @Autowired ApplicationContext context,
            @Autowired EntityClient<Bill> bills,
            @Autowired User user,
            @Autowired EntityClient<Unknown> ofNoBean) {
        assertThat(Stream.of(context.getBeanDefinitionNames()).map(context::getBean))
                .contains(bills, user.remote)
                .doesNotContain(ofNoBean);
    }

    @Test
    void clockDeliversToTheHandlersAndTheirReplies(@Autowired EntityClient<Bill> bills, @Autowired TestClock clock) {
        bills.call("a", new Bill.Send()).join();
        clock.deliver();

        assertThat(bills.call("a", new Bill.Send())).isCompletedWithValue(1);
    }
}
