package io.flotilla.cli;

import static io.flotilla.server.TestCluster.GROUPS;
import static io.flotilla.server.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonParser;
import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.Groups;
import io.flotilla.NamedGroups;
import io.flotilla.server.ServerSettings;
import io.flotilla.server.TestCluster;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands, their output and their exit codes. */
class ToolTest {
    private final Path root;
    private final Map<String, String> environment = new HashMap<>();

    ToolTest(@TempDir Path root) {
        this.root = root;
    }

    @Test
    void mistakesAreNamed() {
        assertThat(run(2)).contains("Usage: flotilla");
        assertThat(run(2, "stauts")).contains("status");
        assertThat(run(2, "status", "--timeout=soon")).contains("such as 30s");
        assertThat(run(2, "status", "--seeds=nowhere")).contains("host:port");
        assertThat(run(2, "status", "--tls.ca=ca.pem")).contains("--tls.cert");
        assertThat(run(2, "inspect")).contains("--settings");
        assertThat(run(2, "certs", root.toString(), "--deployment=d", "--servers=a=x", "--clients=a"))
                .contains("both a server and a client");
        assertThat(run(1, "verify", root + "/\u001b[2Jx")).contains("\\x1b[2Jx").doesNotContain("\u001b");
        assertThat(run(0, "help", "backup")).contains("while the service runs");
    }

    @Test
    void certificateOfAnotherDeploymentIsAProblem() {
        run(0, "certs", root.toString(), "--deployment=old", "--clients=ops");
        assertThat(run(1, "certs", root.toString(), "--deployment=new", "--clients=ops"))
                .contains("another deployment");
    }

    @Test
    @Tag("slow")
    void serverWithoutAClusterPassesNoCheckAndBeginsNothing() {
        try (TestCluster cluster = new TestCluster(root, "orders", "a")) {
            cluster.start("a");
            environment.putAll(Map.of("FLOTILLA_DEPLOYMENT", "orders", "FLOTILLA_SEEDS", cluster.address("a")));

            assertThat(run(4, "groups", "--timeout=1s")).contains("not part of a cluster");
            assertThat(run(1, "status", "--ready=z")).contains("there is no server z");
            run(4, "backup", root + "/backup", "--timeout=1s");
            run(4, "require-version", "1");
        }
    }

    @Test
    @Tag("slow")
    void discardCanBeRepeatedAndRepairNamesAbsentGroups() throws IOException {
        try (TestCluster cluster = new TestCluster(root, "orders").startReady("a")) {
            cluster.write(1);
            cluster.write(2);
            cluster.stop("a");
            environment.put(
                    "FLOTILLA_SETTINGS",
                    settings(cluster, "orders", "a", List.of(), "").toString());
            run(0, "discard", "1", "--force");

            assertThat(run(0, "discard", "1", "2", "--force")).contains("Discarded 1 replica.");
            assertThat(run(2, "repair", "2", "--force")).contains("no replica of the groups [2]");
        }
    }

    @Test
    @Tag("slow")
    void namedGroupsLoseDataOnlyWithForce() {
        try (TestCluster cluster = new TestCluster(root, "orders").startReady("a")) {
            environment.putAll(Map.of("FLOTILLA_DEPLOYMENT", "orders", "FLOTILLA_SEEDS", cluster.address("a")));
            String file = root.resolve("acme.snapshot").toString();
            long id = JsonParser.parseString(run(0, "create-group", "acme", "--json"))
                    .getAsJsonObject()
                    .get("groupId")
                    .getAsLong();
            cluster.write(id);
            run(0, "export-group", "acme", file);
            assertThat(run(3, "export-group", "acme", file)).contains("exists");
            assertThat(run(2, "restore-group", "acme", file)).contains("acme");
            assertThat(run(3, "restore-group", "acme", file, "--replace=" + id)).contains("would be lost");
            assertThat(run(3, "destroy-group", "acme")).contains("would be lost");
            assertThat(cluster.count(id)).isEqualTo(1);

            assertThat(run(0, "restore-group", "copy", file)).contains("has the restored group");
            assertThat(run(0, "restore-group", "copy", file))
                    .contains("already restored; later writes are kept", "--replace=");
            run(0, "restore-group", "acme", file, "--replace=" + id, "--force");
            assertThat(run(0, "groups")).contains("acme", "copy").doesNotContain(id + " acme");
            run(0, "destroy-group", "acme", "--force");
            assertThat(run(0, "names")).contains("copy").doesNotContain("acme");
        }
    }

    @Test
    @Tag("slow")
    void printedNameCanBeTypedAgain() {
        try (TestCluster cluster = new TestCluster(root, "orders").startReady("a")) {
            environment.putAll(Map.of("FLOTILLA_DEPLOYMENT", "orders", "FLOTILLA_SEEDS", cluster.address("a")));
            Map<String, String> printed =
                    Map.of("acme\u200b", "acme\\xe2\\x80\\x8b", "a\\x41", "a\\\\x41", "Zo\u00eb", "Zo\\xc3\\xab");
            printed.forEach((name, text) -> {
                long id = NamedGroups.of(cluster.client()).create(name, TIMEOUT).join();
                assertThat(run(0, "names", text)).contains(id + "  " + text);
                assertThat(run(0, "groups")).contains(id + " " + text);
                assertThat(run(0, "destroy-group", text, "--force")).contains(text + "\" no longer has group " + id);
            });
            assertThat(run(0, "create-group", "a\\b")).contains("a\\\\b");
            assertThat(run(2, "create-group", "a\\xff")).contains("not UTF-8");
            assertThat(run(2, "create-group", "a\\x20")).contains("white space");
            assertThat(Bytes.escapeName(" a b ")).isEqualTo("\\x20a b\\x20");
        }
    }

    @Test
    @Tag("slow")
    void stuckCreationIsAbortedByItsName() {
        try (TestCluster cluster = new TestCluster(root, "orders").startReady("a")) {
            environment.putAll(Map.of("FLOTILLA_DEPLOYMENT", "orders", "FLOTILLA_SEEDS", cluster.address("a")));
            run(0, "create-group", "other");
            cluster.beforeOpen = () -> {
                throw new IllegalStateException("no file handles");
            };
            var unused = NamedGroups.of(cluster.client())
                    .create("acme", Duration.ofSeconds(1))
                    .exceptionally(e -> 0L)
                    .join();
            Groups groups = cluster.server("a").host().groups();
            await().until(() -> groups.list(TIMEOUT).join().containsValue(GroupState.CREATING));

            assertThat(run(0, "destroy-group", "acme", "--force")).contains("unfinished group");

            assertThat(groups.list(TIMEOUT).join()).doesNotContainValue(GroupState.CREATING);
            assertThat(run(1, "destroy-group", "acme", "--force")).contains("no group has the name");
        }
    }

    @Test
    @Tag("slow")
    void rolesApplyOverTls() throws IOException {
        String pki = root.resolve("pki").toString();
        run(0, "certs", pki, "--deployment=orders", "--servers=a=127.0.0.1", "--clients=web,ops");
        assertThat(run(0, "certs", pki, "--deployment=orders", "--clients=ops,guest"))
                .contains("guest.pem");
        try (TestCluster cluster = new TestCluster(root, "orders")) {
            Path file = settings(cluster, "orders", "a", List.of(), """
                    tls.ca = pki/ca.pem
                    tls.certificate = pki/a.pem
                    tls.key = pki/a.key
                    clients.writers = web
                    clients.admins = ops
                    """);
            cluster.start(ServerSettings.load(file, "")).ready(TIMEOUT).join();
            environment.put("FLOTILLA_SETTINGS", file.toString());

            useCertificate(pki, "guest");
            assertThat(run(5, "status")).contains("guest needs the role reader");
            useCertificate(pki, "web");
            assertThat(run(0, "status", "--wait")).contains("4 groups of 1 replica,", "No problems.");
            assertThat(run(5, "backup", root + "/backup")).contains("web needs the role admin");
            assertThat(run(5, "names")).contains("web needs the role admin");
            assertThat(run(5, "create-group", "acme")).contains("web needs the role admin");
            useCertificate(pki, "ops");
            assertThat(run(0, "backup", root + "/backup")).contains("4 groups");
            assertThat(run(2, "remove", "a", "--force")).contains("is the last one");
        }
    }

    @Test
    @Tag("long")
    void operatorRestartsChecksAndRecoversFromQuorumLoss() throws IOException {
        List<String> ids = List.of("a", "b", "c");
        try (TestCluster cluster = new TestCluster(root, "orders", "a", "b", "c").startReady("a", "b", "c")) {
            environment.put(
                    "FLOTILLA_SETTINGS",
                    settings(cluster, "orders", "a", ids, "").toString());
            run(0, "status", "--wait");
            cluster.miscounting.add("c");
            cluster.write(2);
            assertThat(run(1, "check")).contains("run flotilla rebuild c 2", "3 of 4 groups");
            cluster.miscounting.clear();
            run(0, "rebuild", "c", "2");
            run(0, "check", "2");
            run(0, "resume");
            assertThat(JsonParser.parseString(run(0, "groups", "--json")).getAsJsonArray())
                    .hasSize(GROUPS);
            assertThat(run(0, "group", "2")).contains("follower");
            run(1, "group", "99");
            assertThat(run(1, "require-version", "1")).contains("a has version 0");
            assertThat(run(3, "remove", "c")).contains("2 copies in place of 3", "--force");
            run(0, "drain", "c");
            // As in the manual: a new leader may not have heard from every member yet.
            await().atMost(TIMEOUT).untilAsserted(() -> run(0, "check-stop", "c"));
            assertThat(run(3, "check-stop", "b")).contains("Do not stop b");
            run(0, "undrain", "c");
            assertThat(run(0, "open-reserve", "--for=1m")).contains("open for 60 s on a, b, c");
            assertThat(run(2, "open-reserve", "--for=25h")).contains("0 s to one day");
            assertThat(run(0, "open-reserve", "--close")).contains("closed on a, b, c");
            assertThat(run(1, "inspect")).contains("in use");
            long count = cluster.write(1);
            cluster.server("a").host().query(1, new byte[0], TIMEOUT).join();

            cluster.stop("b", "c");
            assertThat(run(1, "status")).contains("server b is down");
            assertThat(run(1, "status", "--json"))
                    .containsIgnoringWhitespaces("\"kind\": \"SERVER_DOWN\", \"host\": \"b\"");
            run(4, "check-stop", "b");
            assertThat(run(1, "check", "--timeout=1s")).contains("server b is down, so none");
            cluster.stop("a");
            run(4, "status", "--timeout=1s");
            assertThat(run(0, "inspect")).contains("has 4 replicas, and 2 of system groups", "metadata");
            assertThat(run(3, "repair", "--all")).contains("splits in two");
            run(3, "discard", "1");
            assertThat(run(0, "repair", "--all", "--force")).contains("Repaired 6 of 6");
            cluster.startReady("a");
            run(0, "remove", "b", "--force", "--timeout=1m");
            run(0, "remove", "c", "--force", "--timeout=1m");
            cluster.startReady("d", "e");

            assertThat(cluster.awaitStatus(status -> status.replicas() == 3).servers())
                    .hasSize(3);
            run(0, "status", "--wait", "--timeout=1m");
            assertThat(cluster.write(1)).isEqualTo(count + 1);
        }
    }

    @Test
    @Tag("long")
    void backupOfOneServerIsRestoredOntoThree() throws IOException {
        String backup = root.resolve("backup").toString();
        try (TestCluster old = new TestCluster(root, "old", "a")) {
            String file = settings(old, "old", "a", List.of("a"), "").toString();
            run(0, "bootstrap", "--settings", file);
            old.startReady("a").write(1);
            run(0, "backup", backup, "--deployment=old", "--seeds=" + old.address("a"));
        }
        run(0, "verify", backup);
        List<String> ids = List.of("a", "b", "c");
        try (TestCluster next = new TestCluster(root, "new", "a", "b", "c")) {
            for (String id : ids) {
                run(
                        0,
                        "restore",
                        backup,
                        "--settings",
                        settings(next, "new", id, ids, "").toString());
            }

            assertThat(next.startReady("a", "b", "c").write(1)).isEqualTo(2);
            assertThat(run(2, "status", "--deployment=old", "--seeds=" + next.address("a")))
                    .contains("deployment new, not old");
        }
    }

    @Test
    @Tag("slow")
    void resumeThatFailsOnALaterServerReportsTheOthers() {
        AtomicInteger calls = new AtomicInteger();
        try (TestCluster cluster = new TestCluster(root, "orders", "a", "b")) {
            cluster.adjust = builder -> builder.access(request -> {
                if (request.service().endsWith("resume") && calls.incrementAndGet() > 1) {
                    throw new FlotillaException.Busy("not now");
                }
            });
            cluster.startReady("a", "b");

            assertThat(run(1, "resume", "--deployment=orders", "--seeds=" + cluster.address("a")))
                    .contains("a: started 0 replicas again", "error: server b");
        }
    }

    @Test
    @Tag("slow")
    void settingsFlagOverridesTheEnvironment() throws IOException {
        try (TestCluster production = new TestCluster(root, "production").startReady("a");
                TestCluster staging = new TestCluster(root, "staging").startReady("a")) {
            environment.putAll(Map.of("FLOTILLA_DEPLOYMENT", "production", "FLOTILLA_SEEDS", production.address("a")));
            String file = "--settings=" + settings(staging, "staging", "a", List.of(), "");
            assertThat(run(2, "remove", "a", "--force", file))
                    .contains("Cluster staging ("
                            + staging.server("a").clusterId().orElseThrow());
            assertThat(run(2, "remove", "a", "--force")).contains("Cluster production");
        }
    }

    @Test
    @Tag("slow")
    void changingCommandPrintsItsClusterOrDirectory() throws IOException {
        try (TestCluster staging = new TestCluster(root, "staging").startReady("a")) {
            environment.putAll(Map.of("FLOTILLA_DEPLOYMENT", "staging", "FLOTILLA_SEEDS", staging.address("a")));
            environment.putAll(Map.of("ORDERS_DIRECTORY", "other", "XDG_SESSION_ID", "1"));
            String file = "--settings=" + settings(staging, "staging", "a", List.of(), "");
            assertThat(run(2, "remove", "a", "--force")).contains("Cluster staging");
            assertThat(run(0, "groups")).contains("metadata", "servers").doesNotContain("92233");
            assertThat(run(0, "group", "metadata")).contains("the metadata group: leader a");
            staging.stop("a");
            assertThat(run(3, "discard", "servers", file))
                    .contains("directory " + staging.directory("a"), "[ORDERS_DIRECTORY] look like overrides");
            assertThat(run(3, "discard", "servers", file, "--env-prefix=")).doesNotContain("overrides");
        }
    }

    @Test
    void valuesThatAreNoLocalPathsAreRefused() {
        assertThat(run(2, "backup", "s3://bucket/monday")).contains("not a local path");
        assertThat(run(2, "backup", "")).contains("the path is empty");
        assertThat(run(0, "--version")).matches("flotilla [0-9.]+\\s");
    }

    @Test
    void keptCertificatesAreVerified() throws IOException {
        String[] certs = {"certs", root.toString(), "--deployment=orders", "--clients=web, ops"};
        CertificateAuthority.open(root, "CN=flotilla CA", Instant.now().minus(Duration.ofDays(360)))
                .issueClient("web", List.of("flotilla://orders/client/web"));
        assertThat(run(1, certs)).contains("web.pem expires at").doesNotContain("warning: ops");
        Files.move(root.resolve("web.key"), root.resolve("ops.key"), StandardCopyOption.REPLACE_EXISTING);
        assertThat(run(1, certs)).contains("web.key is missing", "ops.pem does not match ops.key");
        Files.copy(root.resolve("ops.key"), root.resolve("ca.key"), StandardCopyOption.REPLACE_EXISTING);
        assertThat(run(1, certs)).contains("is not the key of a CA");
        Files.delete(root.resolve("ca.key"));
        Files.delete(root.resolve("ca.pem"));
        assertThat(run(1, certs)).contains("ops.pem was not issued by a CA");
    }

    private void useCertificate(String pki, String name) {
        environment.put("FLOTILLA_CLIENT_CERT", pki + "/" + name + ".pem");
        environment.put("FLOTILLA_CLIENT_KEY", pki + "/" + name + ".key");
    }

    private Path settings(TestCluster cluster, String deployment, String id, List<String> members, String more)
            throws IOException {
        String initial =
                members.stream().map(each -> each + "=" + cluster.address(each)).collect(Collectors.joining(","));
        return Files.writeString(
                root.resolve(deployment + "-" + id + ".conf"),
                "deployment = " + deployment + "\nid = " + id + "\ndirectory = " + cluster.directory(id) + "\nlisten = "
                        + cluster.address(id) + (members.isEmpty() ? "" : "\ninitial.members = " + initial) + "\n"
                        + more);
    }

    /** Returns the output of a command, and its errors if it fails. */
    private String run(int exitCode, String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int found = Flotilla.run(arguments, environment, new PrintWriter(out), new PrintWriter(err));
        assertThat(found).as("%s:%n%s%s", List.of(arguments), out, err).isEqualTo(exitCode);
        return found == 0 ? out.toString() : out.toString() + err;
    }
}
