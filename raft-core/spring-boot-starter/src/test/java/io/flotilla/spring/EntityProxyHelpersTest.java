package io.flotilla.spring;

import static org.assertj.core.api.Assertions.assertThatCode;

import io.flotilla.entities.Context;
import io.flotilla.entities.Entity;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import io.flotilla.entities.Returned;
import org.junit.jupiter.api.Test;
import org.springframework.aop.framework.ProxyFactory;

/** Private helpers of an entity behind a Spring proxy, which release 0.10 accepts. */
class EntityProxyHelpersTest {
    record State(String note) {}

    record Credit() implements Message {}

    @Kind("account")
    static class Account extends Entity<State> {
        public void on(Credit credit, Context<State> account) {}

        public void on(Returned<Credit> returned, Context<State> account) {
            account.set(new State(describe(returned, account.id())));
        }

        private String describe(Returned<Credit> returned, String sender) {
            return sender + " to " + returned.id() + ": " + returned.code();
        }
    }

    @Test
    void privateHelperThatTakesAReturnedMessageDoesNotFailTheStart() {
        ProxyFactory factory = new ProxyFactory(new Account());
        factory.setProxyTargetClass(true);

        assertThatCode(() -> EntityProxies.check((Entity<?>) factory.getProxy()))
                .doesNotThrowAnyException();
    }
}
