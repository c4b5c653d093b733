package io.flotilla.example.orders.tutorial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.cli.Flotilla;
import io.flotilla.server.ClusterServer;
import io.flotilla.server.ServerSettings;
import io.flotilla.transport.ClientEnvironment;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The files in {@code deploy} fit the server and each other. */
class DeploymentFilesTest {
    @Test
    void manifestHasValidSettingsAndACertificateForEachPod(@TempDir Path root) throws IOException {
        String manifest = read("statefulset.yaml");
        String text = manifest.substring(manifest.indexOf("    deployment ="), manifest.indexOf("---"));
        ServerSettings settings =
                ServerSettings.load(Files.writeString(root.resolve("pod.conf"), text + "id = orders-1"), "");
        assertThat(settings.bootstrap()).isEqualTo(ServerSettings.BootstrapMode.MANUAL);
        String port = settings.monitorAddress().orElseThrow().replaceFirst(".*:", "");
        assertThat(manifest.lines().filter(line -> line.contains("httpGet")))
                .hasSize(3)
                .allMatch(line -> line.matches(".*/(livez|readyz), port: " + port + " }"));
        var tls = Objects.requireNonNull(settings.transport().tls());
        assertThat(manifest)
                .contains(
                        tls.certificate() + ", subPathExpr: $(ORDERS_ID).pem",
                        tls.key() + ", subPathExpr: $(ORDERS_ID).key");

        List<String> certs = new ArrayList<>(List.of("certs", root.toString()));
        Pattern.compile("--(deployment|clients|servers)=\\S+")
                .matcher(manifest)
                .results()
                .forEach(option -> certs.add(option.group()));
        PrintWriter out = new PrintWriter(new StringWriter());
        assertThat(Flotilla.run(certs.toArray(String[]::new), Map.of(), out, out))
                .isZero();
        settings.initialMembers().forEach((id, address) -> {
            assertThat(root.resolve(id + ".key")).exists();
            assertThat(certs.toString()).contains(id + "=" + address.replaceFirst(":.*", ""));
        });
    }

    @Test
    void manifestStartsPodsTogetherNeverRollsThemAndMeetsTheRestrictedStandard() throws IOException {
        assertThat(read("statefulset.yaml").lines().map(String::strip))
                .contains(
                        "podManagementPolicy: Parallel",
                        "publishNotReadyAddresses: true",
                        "updateStrategy: { type: OnDelete }",
                        "enableServiceLinks: false",
                        "runAsNonRoot: true",
                        "seccompProfile: { type: RuntimeDefault }",
                        "allowPrivilegeEscalation: false",
                        "capabilities: { drop: [ALL] }");
    }

    @Test
    void unitAndImageRunThisRelease() throws IOException {
        ServerSettings settings = ServerSettings.load(Path.of("deploy/orders.conf"), "");
        assertThat(settings.bootstrap()).isEqualTo(ServerSettings.BootstrapMode.MANUAL);
        assertThat(read("orders.service")).contains("RequiresMountsFor=" + settings.directory());
        assertThat(read("Dockerfile")).contains("COPY flotilla-" + ClusterServer.release());
    }

    @ParameterizedTest
    @CsvSource({
        "replicas = many, 2, replicas",
        "tls.ca = ca.pem;tls.certificate = .;tls.key = a.key, 2, tls.certificate",
        "directory = a.conf/data, 1, a.conf"
    })
    @Tag("slow")
    void unitGivesUpOnlyForInvalidSettings(String lines, int exitCode, String named, @TempDir Path root)
            throws IOException, InterruptedException {
        String directory = lines.startsWith("directory") ? "" : "directory = data\n";
        Path settings = Files.writeString(root.resolve("a.conf"), directory + lines.replace(';', '\n'));
        Path output = root.resolve("output");
        Process server = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Djava.io.tmpdir=" + root,
                        "-cp",
                        System.getProperty("java.class.path"),
                        Server.class.getName(),
                        settings.toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(server.waitFor(1, TimeUnit.MINUTES)).isTrue();
        } finally {
            server.destroyForcibly().waitFor();
        }

        assertThat(output).content().contains(named);
        assertThat(server.exitValue()).isEqualTo(exitCode);
        assertThat(read("orders.service").lines()).contains("Restart=on-failure", "RestartPreventExitStatus=2");
    }

    /** Without its readiness probe, a sleeping pod is ready, and the disruption budget lets a second server go. */
    @Test
    void recipesForAStoppedPodKeepTheReadinessProbeAndRestoreTheTemplate() throws IOException {
        for (String page : List.of("../../raft-core/docs/operate/deploy.md", "../kv/docs/operations.md")) {
            assertThat(Path.of(page))
                    .content()
                    .contains("$c/startupProbe", "$c/livenessProbe", "kubectl rollout undo")
                    .doesNotContain("/readinessProbe");
        }
    }

    @Test
    void serversFindANewAddressSoonAndTheirAbsenceIsAnAlert() throws IOException {
        for (String file : List.of("Dockerfile", "orders.service")) {
            assertThat(read(file))
                    .contains("-Dsun.net.inetaddr.ttl=2", "-Djava.security.properties=/opt/orders/dns.security");
        }
        assertThat(read("Dockerfile")).contains("COPY deploy/dns.security /opt/orders/dns.security");
        assertThat(read("dns.security").lines()).contains("networkaddress.cache.negative.ttl=1");
        assertThat(read("alerts.yml")).contains("expr: absent(up{job=\"orders\"})");
    }

    @Test
    void monitorLeavesThePortOfTheNodeExporterFree() throws IOException {
        String address = ServerSettings.load(Path.of("deploy/orders.conf"), "")
                .monitorAddress()
                .orElseThrow();
        assertThat(address).doesNotEndWith(":9100");
        assertThat(read("statefulset.yaml")).contains("monitor.listen = " + address);
        assertThat(read("Dockerfile")).contains("EXPOSE 7001 " + address.replaceFirst(".*:", ""));
    }

    @Test
    void clientReadsTheVariablesOfTheTool() {
        var config = ClientEnvironment.load(Map.of("FLOTILLA_DEPLOYMENT", "orders", "FLOTILLA_SEEDS", "a:1, b:2"))
                .build();
        assertThat(config.deployment() + config.seeds()).isEqualTo("orders[a:1, b:2]");
        assertThatThrownBy(() -> ClientEnvironment.load(Map.of("FLOTILLA_CLIENT_CA", "ca.pem")))
                .hasMessageContaining("set [FLOTILLA_CLIENT_CERT, FLOTILLA_CLIENT_KEY]");
    }

    private static String read(String name) throws IOException {
        return Files.readString(Path.of("deploy", name));
    }
}
