package io.flotilla.example.orders.tutorial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.entities.Entities;
import io.flotilla.example.infrastructure.Ports;
import io.flotilla.example.orders.Stock;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.server.ClusterServer;
import io.flotilla.server.ServerSettings;
import io.flotilla.shards.ShardServer;
import io.flotilla.shards.ShardService;
import io.flotilla.shards.Shards;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A real Prometheus scrapes two servers, with the shipped rules unchanged. */
@Tag("long")
@Tag("release")
class AlertsTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Path RULES = Path.of("deploy/alerts.yml").toAbsolutePath();
    private static final int GROUPS = 3;

    @Test
    void alertsFireForADeadServerAndAStoppedGroup(@TempDir Path root) throws Exception {
        assumeTrue(
                Stream.of(System.getenv("PATH").split(":", -1))
                        .anyMatch(each -> Files.isExecutable(Path.of(each, "prometheus"))),
                "prometheus is not installed");
        List<String> addresses =
                Ports.free(5).stream().map(port -> "127.0.0.1:" + port).toList();
        String web = addresses.get(4);
        Files.writeString(root.resolve("prometheus.yml"), """
                global: { scrape_interval: 2s, evaluation_interval: 1s }
                rule_files: ["%s"]
                scrape_configs: [{ job_name: orders, static_configs: [{ targets: ["%s", "%s"] }] }]
                """.formatted(RULES, addresses.get(2), addresses.get(3)));
        Process prometheus = new ProcessBuilder(
                        "prometheus",
                        "--config.file=prometheus.yml",
                        "--storage.tsdb.path=tsdb",
                        "--web.listen-address=" + web)
                .directory(root.toFile())
                .redirectErrorStream(true)
                .redirectOutput(root.resolve("prometheus.log").toFile())
                .start();
        try (var storesOfA = new RocksDbStores(root.resolve("a/state"), 16 << 20);
                var storesOfB = new RocksDbStores(root.resolve("b/state"), 16 << 20);
                var a = start(root, "a", storesOfA, addresses);
                var b = start(root, "b", storesOfB, addresses)) {
            a.ready(TIMEOUT).join();
            assertThat(Shards.of(a.host()).status(TIMEOUT).join().groups())
                    .as("the first shards, once ready")
                    .hasSize(GROUPS);
            List<String> used = Pattern.compile("flotilla_\\w+")
                    .matcher(Files.readString(RULES))
                    .results()
                    .map(name -> "\n" + name.group() + "{")
                    .toList();
            assertThat(get(addresses.get(2), "/metrics"))
                    .contains(used)
                    .contains("flotilla_shards_groups", "flotilla_rocksdb_disk_bytes", "role=\"quarantined\"");
            await().atMost(TIMEOUT)
                    .ignoreExceptions()
                    .until(() -> query(web, "sum(flotilla_server_ready)==2").contains("value")
                            && !query(web, "ALERTS{severity='critical'}").contains("value"));

            b.close();
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(query(web, "ALERTS{alertstate='firing'}"))
                            .contains("FlotillaServerDown", "FlotillaGroupStopped"));
        } finally {
            prometheus.destroyForcibly().waitFor();
        }
    }

    private static ClusterServer start(Path root, String id, RocksDbStores stores, List<String> addresses) {
        ServerSettings settings = ServerSettings.builder(root.resolve(id))
                .id(id)
                .initialMembers(Map.of("a", addresses.get(0), "b", addresses.get(1)))
                .monitorAddress(addresses.get(id.equals("a") ? 2 : 3))
                .build();
        return ShardServer.builder(
                        settings,
                        ShardService.builder(stores, Entities.of(new Stock()))
                                .groups(GROUPS)
                                .build())
                .start();
    }

    private static String query(String address, String expression) throws IOException {
        return get(address, "/api/v1/query?query=" + URLEncoder.encode(expression, StandardCharsets.UTF_8));
    }

    private static String get(String address, String path) throws IOException {
        try (InputStream in = URI.create("http://" + address + path)
                .toURL()
                .openConnection(Proxy.NO_PROXY)
                .getInputStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
