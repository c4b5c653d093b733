package io.flotilla.compatibility.orders;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.compatibility.orders.Model.Get;
import io.flotilla.compatibility.orders.Model.Place;
import io.flotilla.compatibility.orders.Model.State;
import io.flotilla.compatibility.orders.Model.Status;
import io.flotilla.example.infrastructure.Ports;
import io.flotilla.shards.Shards;
import io.flotilla.shards.TypedShards;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;

/** Release 0.9 wrote the directory: it added 10 to the stock of tea, and ada placed and paid the order a, of 2. */
@Tag("long")
class ReleasedOrdersDataTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final int port = Ports.nonEphemeral(1).get(0);
    private final Path directory;

    ReleasedOrdersDataTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        try (FileSystem zip = FileSystems.newFileSystem(Path.of("src/test/resources/orders-d6df9380.zip"));
                Stream<Path> entries = Files.walk(zip.getPath("/"))) {
            for (Path entry : entries.skip(1).toList()) {
                Files.copy(entry, directory.resolve(entry.toString().substring(1)));
            }
        }
    }

    @Test
    void applicationOfTheReleaseOpensItsData() {
        try (var context = start(OrdersApplication.class)) {
            var orders = TypedShards.of(context.getBean(Shards.class), Model.CODEC);

            assertThat(orders.read("a", new Get(), TIMEOUT).join())
                    .returns(Status.PAID, State::status)
                    .returns("ada", State::customer);
            assertThat(orders.read("stock/tea", new Get(), TIMEOUT).join()).returns(8L, State::quantity);
            assertThat(orders.propose("b", new Place("ada", "tea", 1), TIMEOUT).join())
                    .returns(Status.UNPAID, State::status);
        }
    }

    @Test
    void applicationWithEntitiesChangesNothing() throws IOException {
        List<String> before = files();

        assertThatThrownBy(() -> start(io.flotilla.example.orders.OrdersApplication.class))
                .hasRootCauseInstanceOf(FlotillaException.BadDirectory.class);

        assertThat(files()).isEqualTo(before);
    }

    private ConfigurableApplicationContext start(Class<?> application) {
        return SpringApplication.run(
                application,
                "--flotilla.directory=" + directory,
                "--flotilla.listen=127.0.0.1:" + port,
                "--spring.main.web-application-type=none",
                "--spring.main.banner-mode=off");
    }

    /** The name, the date and a hash of each file and directory. */
    private List<String> files() throws IOException {
        List<String> lines = new ArrayList<>();
        try (Stream<Path> all = Files.walk(directory)) {
            for (Path each : all.sorted().toList()) {
                int hash = Files.isDirectory(each) ? 0 : Arrays.hashCode(Files.readAllBytes(each));
                lines.add(each + " " + Files.getLastModifiedTime(each) + " " + hash);
            }
        }
        return lines;
    }
}
