package io.flotilla.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException.Rejected;
import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import io.flotilla.shards.InMemoryShards;
import io.flotilla.shards.PartitionMachine;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.support.StaticListableBeanFactory;

/** Entities behind Spring's proxies, and under the clock of a test. */
class EntityBeansTest {
    record State(long fee) {}

    record Charge() implements Command<Long> {}

    record Remind(boolean isBug) implements Message {}

    record Plan(boolean asTimer, boolean isBug) implements Command<Void> {}

    @Kind("open")
    static class Open extends Entity<State> {
        final long fee = Long.parseLong("25");

        long on(Charge charge, Context<State> account) {
            return fee;
        }

        void on(Plan plan, Context<State> account) {
            if (plan.asTimer) {
                account.setTimer("", new Remind(plan.isBug), Duration.ofMinutes(1));
            } else {
                account.send(Open.class, "other", new Remind(plan.isBug));
            }
        }

        void on(Remind remind, Context<State> account) {
            throw remind.isBug ? new IllegalStateException("the bug") : new Rejected("no");
        }
    }

    @Kind("private")
    static class WithPrivateHandler extends Entity<State> {
        @SuppressWarnings({"UnusedMethod", "UnusedVariable"}) // the library calls it
        private long on(Charge charge, Context<State> account) {
            return 1;
        }
    }

    @Kind("final")
    static class WithFinalHandler extends Entity<State> {
        public final long on(Charge charge, Context<State> account) {
            return 1;
        }
    }

    static class FinalSubclass extends Open {
        @Override
        public final long on(Charge charge, Context<State> account) {
            return 2 * fee;
        }
    }

    @Test
    void handlerBehindAProxyHasItsSettings() {
        InMemoryShards memory = InMemoryShards.of(serviceOf(proxyOf(new Open())));

        assertThat(EntityClient.of(memory.shards(), Open.class).call("a", new Charge()))
                .isCompletedWithValue(25L);
    }

    @Test
    void handlerThatAProxyCannotOverrideFailsTheStart() {
        for (Entity<State> entity : List.of(new WithPrivateHandler(), new WithFinalHandler(), new FinalSubclass())) {
            assertThat(serviceOf(entity)).isInstanceOf(Entities.class);
            assertThatThrownBy(() -> serviceOf(proxyOf(entity)))
                    .isInstanceOf(StartFailure.class)
                    .hasMessageContainingAll(".on(", "make that method public and not final");
        }
    }

    @Test
    void clockThrowsTheBugOfAMessageOrATimerButNoRejection() {
        for (boolean asTimer : new boolean[] {false, true}) {
            InMemoryShards memory = InMemoryShards.of(Entities.of(new Open()));
            TestClock clock = new TestClock(memory, null);
            var accounts = EntityClient.of(memory.shards(), Open.class);
            accounts.call("a", new Plan(asTimer, false)).join();
            clock.advance(Duration.ofMinutes(1));

            accounts.call("a", new Plan(asTimer, true)).join();

            assertThatThrownBy(() -> clock.advance(Duration.ofMinutes(1)))
                    .isInstanceOf(AssertionError.class)
                    .hasMessageContaining(asTimer ? "a timer of key \"open/a\"" : "a message of key \"open/other\"")
                    .hasRootCauseMessage("the bug");
        }
    }

    private static Supplier<PartitionMachine> serviceOf(Entity<?> bean) {
        return ServiceBeans.of(new StaticListableBeanFactory(Map.of("entity", bean)));
    }

    private static Entity<?> proxyOf(Entity<?> target) {
        ProxyFactory factory = new ProxyFactory(target);
        factory.setProxyTargetClass(true);
        return (Entity<?>) factory.getProxy();
    }
}
