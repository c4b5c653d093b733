package io.flotilla.entities;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.shards.InMemoryShards;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.recording.LeaderMachine;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.assertj.core.api.AbstractThrowableAssert;

/** A service in memory whose build a test replaces, as a deploy does. */
final class Builds {
    final InMemoryShards memory;
    private Entities current;

    Builds(Entity<?>... first) {
        current = Entities.of(first);
        memory = InMemoryShards.of((PartitionMachine) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {LeaderMachine.class}, (proxy, method, arguments) -> {
                    try {
                        return method.invoke(current.get(), arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getTargetException();
                    }
                }));
    }

    void deploy(Entity<?>... next) {
        current = Entities.of(next);
    }

    <E extends Entity<?>> EntityClient<E> client(Class<E> kind) {
        return EntityClient.of(memory.shards(), kind);
    }

    /** Sends JSON as a script does. Single quotes stand for double ones, also in the answer. */
    CompletableFuture<String> send(String key, String requestId, String json) {
        return memory.shards()
                .propose(key.getBytes(UTF_8), requestId, json.replace('\'', '"').getBytes(UTF_8), Duration.ofSeconds(1))
                .thenApply(result -> new String(Objects.requireNonNull(result.data()), UTF_8).replace('"', '\''));
    }

    static AbstractThrowableAssert<?, ?> assertFails(CompletableFuture<?> call, Class<? extends Throwable> type) {
        return assertThatThrownBy(call::join).cause().isExactlyInstanceOf(type);
    }
}
