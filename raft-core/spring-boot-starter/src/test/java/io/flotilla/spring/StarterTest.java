package io.flotilla.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.GroupCodec;
import io.flotilla.config.ClientConfig;
import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Kind;
import io.flotilla.json.JsonCodecs;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.server.ClusterServer;
import io.flotilla.shards.EventSink;
import io.flotilla.shards.InMemoryShards;
import io.flotilla.shards.KeyAccess;
import io.flotilla.shards.Partition;
import io.flotilla.shards.PartitionCommand;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.PartitionReader;
import io.flotilla.shards.Shards;
import io.flotilla.shards.TypedPartitionMachine;
import io.flotilla.shards.TypedShards;
import io.flotilla.statemachine.Result;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.context.support.GenericApplicationContext;

/** A project in {@code examples/verification/compatibility} tests the starter with a web server. */
@Tag("long")
class StarterTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final GroupCodec<Say, Say, String> CODEC = JsonCodecs.group(Say.class, Say.class, String.class);

    record Say(String text) {}

    static final class Echo extends TypedPartitionMachine<Say, Say, String> {
        Echo() {
            super(CODEC);
        }

        @Override
        protected String apply(Say command, Partition partition) {
            partition.emit(command.text().getBytes(UTF_8));
            return command.text().equals("version") ? Integer.toString(partition.applicationVersion()) : command.text();
        }

        @Override
        protected String query(Say query, PartitionReader partition) {
            return query.text();
        }
    }

    @EnableAutoConfiguration
    static final class Application {}

    static final class Beans {
        final List<String> seen = new CopyOnWriteArrayList<>();

        @Bean
        Echo echo() {
            return new Echo();
        }

        @Bean
        EventSink sink() {
            return EventSink.forEach(event -> seen.add(new String(event.payload(), UTF_8)));
        }

        @Bean
        KeyAccess keys() {
            return (request, key) -> {
                if (new String(key, UTF_8).equals("secret")) {
                    throw new FlotillaException.PermissionDenied("that key is closed");
                }
            };
        }

        @Bean
        MeterRegistry registry() {
            return new SimpleMeterRegistry();
        }

        @Bean
        DisposableBean lastCaller(Shards shards) {
            return () -> seen.add("answered " + say(shards, "key", "bye"));
        }
    }

    @Test
    void applicationIsAServerWithAStateMachineBeanAndOtherwiseAClient(@TempDir Path directory) {
        var server = startServer(
                directory, beans -> beans.registerBean(Beans.class), "spring.main.lazy-initialization=false");
        List<String> seen = server.getBean(Beans.class).seen;
        try (server;
                var client = start(StarterTest::addSmallMessages, "flotilla.seeds=" + addressOf(server))) {
            Shards shards = client.getBean(Shards.class);

            assertThat(say(shards, "key", "hello")).isEqualTo("hello");
            assertThatThrownBy(() -> say(shards, "secret", "hello")).hasMessageContaining("that key is closed");
            assertThatThrownBy(() -> shards.propose(new byte[1], "{\"txt\":1}".getBytes(UTF_8), TIMEOUT)
                            .join())
                    .hasCauseInstanceOf(FlotillaException.InvalidRequest.class)
                    .hasMessageContaining("cannot decode Say at /txt: unknown field");
            assertThat(client.getBean(ClusterClient.class).maxMessageBytes()).isEqualTo(2 << 20);
            assertThat(status(client, "flotilla")).isEqualTo(Status.UP);
            await().atMost(TIMEOUT).untilAsserted(() -> {
                assertThat(seen).contains("hello");
                assertThat(status(server, "flotilla")).isEqualTo(Status.UP);
                assertThat(server.getBean(MeterRegistry.class)
                                .get("flotilla.shards.groups")
                                .gauge()
                                .value())
                        .isEqualTo(2);
            });

            server.close();

            assertThat(seen).as("a bean calls the server while it is destroyed").contains("answered bye");
            assertThat(status(client, "flotilla")).isEqualTo(Status.DOWN);
            assertThat(status(client, "flotillaLiveness")).isEqualTo(Status.UP);
        }
    }

    /** Its sink publishes to Spring. One bean emits an event while the context starts, and one while it closes. */
    static final class Publishing {
        final List<String> accepted = new CopyOnWriteArrayList<>();
        final List<String> heard = new CopyOnWriteArrayList<>();

        @Bean
        Echo echo() {
            return new Echo();
        }

        @Bean
        EventSink sink(ApplicationEventPublisher spring) {
            return EventSink.forEach(event -> {
                spring.publishEvent(new Say(new String(event.payload(), UTF_8)));
                accepted.add(new String(event.payload(), UTF_8));
            });
        }

        @EventListener
        void hear(Say event) {
            heard.add(event.text());
        }

        @Bean
        DisposableBean slowCaller(Shards shards) {
            sayAndExpectNoDelivery(shards, "starting");
            return () -> sayAndExpectNoDelivery(shards, "closing");
        }

        private void sayAndExpectNoDelivery(Shards shards, String text) {
            say(shards, "key", text);
            await().during(Duration.ofMillis(500)).until(() -> !accepted.contains(text));
        }
    }

    @Test
    void sinkIsCalledOnlyWhileTheContextRuns(@TempDir Path directory) {
        Publishing beans;
        try (var server = startServer(
                directory, all -> all.registerBean(Publishing.class), "spring.main.lazy-initialization=false")) {
            beans = server.getBean(Publishing.class);
            await().atMost(TIMEOUT).untilAsserted(() -> assertThat(beans.heard).containsExactly("starting"));
        }
        assertThat(beans.accepted).containsExactly("starting");
    }

    @Test
    void lazyApplicationStartsItsServerWithAPrototypeForEachReplica(@TempDir Path directory) {
        AtomicInteger made = new AtomicInteger();
        Consumer<GenericApplicationContext> prototype = beans -> beans.registerBean(
                Echo.class,
                () -> {
                    made.incrementAndGet();
                    return new Echo();
                },
                definition -> definition.setScope(BeanDefinition.SCOPE_PROTOTYPE));
        try (var context = startServer(directory, prototype, "spring.main.lazy-initialization=true")) {
            // Two show the scope, one checks requests, and each of the two groups has one.
            await().atMost(TIMEOUT).until(() -> made.get() >= 5);
            assertThat(keepAliveThreads()).isEqualTo(1);

            context.getBean(ClusterServer.class).close();

            assertThat(status(context, "flotilla")).isEqualTo(Status.DOWN);
            assertThat(status(context, "flotillaLiveness")).isEqualTo(Status.DOWN);
        }
        await().atMost(TIMEOUT).until(() -> keepAliveThreads() == 0);
    }

    @Test
    void newClusterRequiresTheVersionOfItsBuild(@TempDir Path directory) {
        try (var context =
                startServer(directory, beans -> beans.registerBean(Echo.class), "flotilla.application.version=2")) {
            assertThat(say(context.getBean(Shards.class), "key", "version")).isEqualTo("2");
        }
    }

    @Test
    void serverWithoutItsPeersIsLiveButOutOfService(@TempDir Path directory) {
        try (var context = start(
                beans -> beans.registerBean(Echo.class),
                "flotilla.directory=" + directory,
                "flotilla.id=a",
                "flotilla.bootstrap=manual",
                "flotilla.initial.members=a=127.0.0.1:26110")) {
            assertThat(status(context, "flotilla")).isEqualTo(Status.OUT_OF_SERVICE);
            assertThat(status(context, "flotillaLiveness")).isEqualTo(Status.UP);
        }
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void wrongPropertyFailsTheStartInAFewLinesBeforeAnyFileIsWritten(@TempDir Path directory, CapturedOutput output)
            throws IOException {
        Path file = Files.writeString(directory.resolve("wrong.properties"), "# first\nflotilla.replica=5");

        assertThatThrownBy(() -> startServer(
                        directory.resolve("data"),
                        beans -> beans.registerBean(Echo.class),
                        "spring.config.import=" + file))
                .hasRootCauseInstanceOf(FlotillaException.InvalidRequest.class);

        assertThat(output.getAll())
                .contains("APPLICATION FAILED TO START", "wrong.properties] - 2:")
                .contains("flotilla.replica: unknown setting; did you mean flotilla.replicas?")
                .doesNotContain("\tat ");
        assertThat(directory.resolve("data")).doesNotExist();
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void directoryInUseNamesItsPropertyAndTheAnnotationForTests(@TempDir Path directory, CapturedOutput output) {
        Consumer<GenericApplicationContext> echo = beans -> beans.registerBean(Echo.class);
        try (var first = startServer(directory, echo, "flotilla.enabled=true")) {
            assertThatThrownBy(() -> startServer(directory, echo, "flotilla.enabled=true"))
                    .isInstanceOf(BeanCreationException.class);
        }
        assertThat(output.getAll()).contains("Origin of flotilla.directory", "@FlotillaTest");
    }

    @Test
    void switchesTurnOffTheStarterAndItsHealth() {
        try (var context = start(beans -> beans.registerBean(Echo.class), "flotilla.enabled=false")) {
            assertThat(context.getBeanDefinitionNames()).noneMatch(name -> name.startsWith("flotilla"));
        }
        try (var context =
                start(beans -> {}, "flotilla.seeds=127.0.0.1:26110", "management.health.flotilla.enabled=false")) {
            assertThat(context.getBeansOfType(Shards.class)).hasSize(1);
            assertThat(context.getBeanNamesForType(HealthIndicator.class))
                    .noneMatch(name -> name.startsWith("flotilla"));
        }
        assertThatThrownBy(() -> start(beans -> {}, "flotilla.enabled=flase"))
                .rootCause()
                .hasMessage("flotilla.enabled: it must be true or false, not flase");
    }

    /** Answers only while the test does not hold its lock, so that a callback is attached before the result. */
    static final class Gated implements PartitionMachine {
        @Override
        public synchronized Result update(PartitionCommand command, WriteView partition) {
            return Result.NONE;
        }

        @Override
        public synchronized byte[] lookup(byte[] query, ReadView partition) {
            return query;
        }
    }

    @Test
    void blockedCallbackOfAServerOrAClientDelaysNoLaterCall(@TempDir Path directory) {
        Gated machine = new Gated();
        byte[] key = {1};
        try (var server = startServer(
                        directory, beans -> beans.registerBean(Gated.class, () -> machine), "flotilla.enabled=true");
                var client = start(beans -> {}, "flotilla.seeds=" + addressOf(server))) {
            for (Shards shards : List.of(server.getBean(Shards.class), client.getBean(Shards.class))) {
                shards.propose(key, key, TIMEOUT).join();
                for (Supplier<CompletableFuture<?>> call : List.<Supplier<CompletableFuture<?>>>of(
                        () -> shards.propose(key, key, TIMEOUT), () -> shards.read(key, key, TIMEOUT))) {
                    CompletableFuture<String> thread = new CompletableFuture<>();
                    CompletableFuture<Boolean> released = new CompletableFuture<>();
                    synchronized (machine) {
                        var unused = call.get().thenRun(() -> {
                            thread.complete(Thread.currentThread().getName());
                            released.join();
                        });
                    }
                    try {
                        assertThat(thread).succeedsWithin(TIMEOUT).asString().startsWith("flotilla-completion-");
                        assertThat(shards.propose(key, key, TIMEOUT)).succeedsWithin(TIMEOUT);
                    } finally {
                        released.complete(true);
                    }
                }
            }
        }
    }

    @Test
    void blockedCallbackDelaysNoOtherResultOfItsBatch(@TempDir Path directory) {
        Gated machine = new Gated();
        byte[] key = {1};
        int calls = 20;
        try (var server = startServer(
                        directory, beans -> beans.registerBean(Gated.class, () -> machine), "flotilla.enabled=true");
                var client = start(beans -> {}, "flotilla.seeds=" + addressOf(server))) {
            for (Shards shards : List.of(server.getBean(Shards.class), client.getBean(Shards.class))) {
                shards.propose(key, key, TIMEOUT).join();
                AtomicInteger blocked = new AtomicInteger();
                CompletableFuture<Boolean> released = new CompletableFuture<>();
                synchronized (machine) {
                    for (int i = 0; i < calls; i++) {
                        var unused = shards.propose(key, key, TIMEOUT).thenRun(() -> {
                            blocked.incrementAndGet();
                            released.join();
                        });
                    }
                }
                try {
                    await().atMost(TIMEOUT).until(() -> blocked.get() == calls);
                } finally {
                    released.complete(true);
                }
            }
        }
    }

    @Test
    void manyCallbacksThatWaitForFurtherCallsAllEnd(@TempDir Path directory) {
        Gated machine = new Gated();
        byte[] key = {1};
        try (var server = startServer(
                        directory, beans -> beans.registerBean(Gated.class, () -> machine), "flotilla.enabled=true");
                var client = start(beans -> {}, "flotilla.seeds=" + addressOf(server))) {
            for (Shards shards : List.of(server.getBean(Shards.class), client.getBean(Shards.class))) {
                shards.propose(key, key, TIMEOUT).join();
                CompletableFuture<?>[] calls = new CompletableFuture<?>[300];
                synchronized (machine) {
                    Arrays.setAll(
                            calls,
                            i -> shards.propose(key, key, TIMEOUT)
                                    .thenApply(any ->
                                            shards.read(key, key, TIMEOUT).join()));
                }
                assertThat(CompletableFuture.allOf(calls)).succeedsWithin(TIMEOUT);
            }
        }
    }

    @Kind("greeter")
    static final class Greeter extends Entity<Greeter.State> {
        record State(int greetings) {}

        record Greet(String name) implements Command<String> {}

        private final String word;

        Greeter(@Value("${greeter.word:hello}") String word) {
            this.word = word;
        }

        String on(Greet greet, Context<State> greeter) {
            return word + " " + greet.name() + " "
                    + greeter.set(new State(greeter.state().greetings() + 1)).greetings();
        }
    }

    record Caller(EntityClient<Greeter> greeters) {
        String greet() {
            return greeters.call("door", new Greeter.Greet("ada")).join();
        }
    }

    @Test
    void entityBeansMakeAServerAndBothSidesInjectAClient(@TempDir Path directory) {
        Consumer<GenericApplicationContext> caller = beans -> beans.registerBean(Caller.class);
        try (var server = startServer(
                        directory, caller.andThen(beans -> beans.registerBean(Greeter.class)), "greeter.word=hi");
                var client = start(caller, "flotilla.seeds=" + addressOf(server))) {
            assertThat(server.getBean(Caller.class).greet()).isEqualTo("hi ada 1");
            assertThat(client.getBean(Caller.class).greet()).isEqualTo("hi ada 2");
        }
    }

    static final class Nameless extends Entity<Greeter.State> {}

    record VagueCaller(EntityClient<?> any) {}

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void wrongBeansFailTheStartInAFewLines(@TempDir Path directory, CapturedOutput output) {
        Consumer<GenericApplicationContext> greeter = beans -> beans.registerBean("greeter", Greeter.class);
        for (Class<?> other : List.of(Echo.class, Nameless.class)) {
            assertThatThrownBy(() -> startServer(
                            directory, greeter.andThen(beans -> beans.registerBean("other", other)), "greeter.word=hi"))
                    .isInstanceOf(BeanCreationException.class);
        }
        assertThatThrownBy(
                        () -> start(beans -> beans.registerBean(VagueCaller.class), "flotilla.seeds=127.0.0.1:26110"))
                .isInstanceOf(BeanCreationException.class);

        assertThat(output.getAll())
                .contains("the Entity beans [greeter] and the PartitionMachine beans [other]")
                .contains("Nameless has no stable name", "names no entity")
                .doesNotContain("\tat ");
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void shardsOfTheApplicationReplaceTheServer() {
        try (var context = start(beans -> {
            beans.registerBean(Echo.class);
            beans.registerBean(Shards.class, () -> InMemoryShards.of(new Echo()).shards());
        })) {
            assertThat(say(context.getBean(Shards.class), "key", "hello")).isEqualTo("hello");
            assertThat(context.getBeansOfType(ClusterServer.class)).isEmpty();
        }
    }

    private static void addSmallMessages(GenericApplicationContext beans) {
        beans.registerBean(FlotillaCustomizer.class, () -> new FlotillaCustomizer() {
            @Override
            public void customizeClient(ClientConfig.Builder client) {
                client.maxMessageBytes(2 << 20);
            }
        });
    }

    private static ConfigurableApplicationContext startServer(
            Path directory, Consumer<GenericApplicationContext> beans, String property) {
        return start(
                beans, "flotilla.directory=" + directory, "flotilla.listen=127.0.0.1:0", "flotilla.groups=2", property);
    }

    private static ConfigurableApplicationContext start(
            Consumer<GenericApplicationContext> beans, String... properties) {
        SpringApplication application = new SpringApplication(Application.class);
        application.addInitializers((ApplicationContextInitializer<GenericApplicationContext>) beans::accept);
        return application.run(Stream.concat(
                        Stream.of(properties),
                        Stream.of("spring.main.banner-mode=off", "spring.main.web-application-type=none"))
                .map(property -> "--" + property)
                .toArray(String[]::new));
    }

    private static String addressOf(ApplicationContext server) {
        return server.getBean(ClusterServer.class).host().localAddress();
    }

    private static String say(Shards shards, String key, String text) {
        return TypedShards.of(shards, CODEC)
                .propose(key, new Say(text), TIMEOUT)
                .join();
    }

    private static Status status(ApplicationContext context, String indicator) {
        return Objects.requireNonNull(context.getBean(indicator + "HealthIndicator", HealthIndicator.class)
                        .health())
                .getStatus();
    }

    private static long keepAliveThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals("flotilla-keep-alive") && !thread.isDaemon())
                .count();
    }
}
