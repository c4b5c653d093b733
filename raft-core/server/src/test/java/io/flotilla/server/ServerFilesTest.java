package io.flotilla.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Properties of settings and manifests, on the seed {@code -Dproperty.seed}. */
@Tag("slow")
class ServerFilesTest {
    private static final List<String> LINES = List.of(
            "directory=data",
            "id=a",
            "initial.members=a=127.0.0.1:1,b=127.0.0.1:2",
            "bootstrap=manual",
            "replicas=5",
            "election.timeout=2s",
            "replace.after=10m",
            "log.budget.bytes=4GiB",
            "monitor.listen=localhost:9",
            "clients.admins=ops,web");
    private static final List<String> INSERTS =
            List.of("", "=", ",", ":", "\n", "\0", "\"", "null", "[", "{", "-", "9".repeat(30), "..", "$", "#", " ");
    private final Random random = new Random(Long.getLong("property.seed", 1));

    @Test
    void orderSpacesAndEncodingDoNotMatter() throws IOException {
        for (int i = 0; i < 50; i++) {
            List<String> lines = new ArrayList<>(LINES);
            Collections.shuffle(lines, random);
            lines.replaceAll(line ->
                    line.replaceAll("^|[=,]|$", " ".repeat(random.nextInt(2)) + "$0" + "\t".repeat(random.nextInt(2))));
            String text = String.join(random.nextBoolean() ? "\r\n" : "\n# note\n", lines);
            ServerSettings read = ServerFiles.settings(
                            text.getBytes(random.nextBoolean() ? UTF_8 : StandardCharsets.UTF_16))
                    .orElseThrow();
            assertThat(read.initialMembers() + " " + read.bootstrap() + " " + read.tuning() + " "
                            + read.logBudgetBytes().orElseThrow())
                    .as(text)
                    .isEqualTo(
                            "{a=127.0.0.1:1, b=127.0.0.1:2} MANUAL {election.timeout=2000ms, replace.after=600s} 4294967296");
        }
    }

    @Test
    void damagedSettingsAreValidOrRefused() throws IOException {
        List<Boolean> accepted = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            accepted.add(ServerFiles.settings(damaged(String.join("\n", LINES))).isPresent());
        }
        assertThat(accepted).contains(true, false);
    }

    @Test
    void damagedManifestNeverVerifiesAMissingFile() throws IOException {
        List<Backup.Group> groups = List.of(new Backup.Group(1, 9, Backup.fileOf(1), 100, "ab"));
        String text =
                new String(Json.encode(new Backup(1, "b", "d", "now", 3, 2, groups, List.of(7L), null, null)), UTF_8);
        for (int i = 0; i < 500; i++) {
            assertThat(ServerFiles.manifest(damaged(text))).isEmpty();
        }
    }

    private byte[] damaged(String text) {
        int at = random.nextInt(text.length());
        return new StringBuilder(text)
                .replace(at, at + random.nextInt(6), INSERTS.get(random.nextInt(INSERTS.size())))
                .toString()
                .getBytes(UTF_8);
    }
}
