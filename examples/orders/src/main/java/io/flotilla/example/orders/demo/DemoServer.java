package io.flotilla.example.orders.demo;

import io.flotilla.example.infrastructure.Feed;
import io.flotilla.example.infrastructure.Hosts;
import io.flotilla.example.orders.Order;
import io.flotilla.example.orders.OrdersApplication;
import io.flotilla.shards.EventSink;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.support.GenericApplicationContext;

/** One server of the demo. Its orders expire after seconds, and its feed goes to a file that all servers share. */
public final class DemoServer {
    static final Duration TIME_TO_PAY = Duration.ofSeconds(8);
    static final int FIRST_GROUPS = 2;

    private DemoServer() {}

    /** The argument is a settings file, whose lines become the application's properties. */
    public static void main(String[] args) throws IOException {
        Path settings = Path.of(args[0]);
        List<String> properties = new ArrayList<>(List.of(
                "--flotilla.groups=" + FIRST_GROUPS,
                "--flotilla.state.memory.bytes=64MiB",
                "--orders.time-to-pay=" + TIME_TO_PAY,
                "--server.port=0",
                "--spring.main.lazy-initialization=true")); // three servers start at once, and one of them twice
        for (String line : Files.readAllLines(settings)) {
            String[] parts = line.split(" = ", 2);
            properties.add("--flotilla." + parts[0] + "="
                    + (parts[0].equals("directory") ? settings.resolveSibling(parts[1]) : parts[1]));
        }
        SpringApplication application = new SpringApplication(OrdersApplication.class);
        ApplicationContextInitializer<GenericApplicationContext> feedToFile = context -> context.registerBean(
                EventSink.class, () -> Order.sink(Feed.beside(settings)::append), bean -> bean.setPrimary(true));
        application.addInitializers(feedToFile);
        var context = application.run(properties.toArray(String[]::new));
        Files.writeString(portFile(settings), context.getEnvironment().getRequiredProperty("local.server.port"));
    }

    /** Waits until the server with these settings has started for the first time. */
    static int awaitHttpPort(Path settings) {
        return Hosts.retry(() -> {
            try {
                return Integer.valueOf(Files.readString(portFile(settings)));
            } catch (IOException | NumberFormatException e) {
                throw new CompletionException("the server of " + settings + " has not started; see its log", e);
            }
        });
    }

    private static Path portFile(Path settings) {
        return Path.of(settings + ".port");
    }
}
