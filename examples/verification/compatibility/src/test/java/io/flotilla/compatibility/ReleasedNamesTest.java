package io.flotilla.compatibility;

import static io.flotilla.compatibility.ReleasedService.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.NamedGroups;
import io.flotilla.compatibility.ReleasedRepliesAndSharedStoreTest.Journal;
import io.flotilla.server.StoppedServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens three servers of version 0.13.0 with named groups in a shared store, their backup, and an export of "acme". All
 * servers were killed.
 *
 * <p>Each name got the command "first" before the export, the backup and a snapshot of the metadata group. The later
 * changes are only in that group's log: "gone" was destroyed, "again" was destroyed and created, and "copy" was
 * restored from the export. "acme" got "lost", and was then replaced by the export, which discards that command.
 * Finally, each name got "second".
 */
@Tag("long")
class ReleasedNamesTest {
    static final int PORT = 27_680;
    static final String UNUSUAL = "Zoë/世界 😀";

    private final Path directory;

    ReleasedNamesTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        ReleasedArchive.unpack("servers-edb44ce1", directory);
    }

    @Test
    void eachNameKeepsItsGroup() {
        try (ReleasedService service = new ReleasedService(directory, "names", PORT)) {
            NamedGroups names = start(service);
            assertThat(journals(names))
                    .isEqualTo(Map.of(
                            "acme",
                            "first second",
                            "again",
                            "second",
                            "copy",
                            "first second",
                            UNUSUAL,
                            "first second"));

            names.create("gone", TIMEOUT).join();
            names.restore("later", directory.resolve("export"), TIMEOUT).join();
            assertThat(journals(names)).containsEntry("gone", "").containsEntry("later", "first");

            assertThatThrownBy(() -> replace(names, "again")).hasCauseInstanceOf(FlotillaException.BadSnapshot.class);
            replace(names, "acme");
            assertThat(journals(names)).containsEntry("again", "second").containsEntry("acme", "first");
        }
    }

    @Test
    void backupIsRestoredWithItsNames() {
        try (ReleasedService service = new ReleasedService(directory, "restored", PORT)) {
            service.settings.forEach(each -> StoppedServer.restore(each, directory.resolve("backup"), line -> {}));

            assertThat(journals(start(service)))
                    .isEqualTo(Map.of("acme", "first", "again", "first", "gone", "first", UNUSUAL, "first"));
        }
    }

    private void replace(NamedGroups names, String name) {
        long groupId = names.idOf(name, TIMEOUT).join();
        names.replace(name, groupId, directory.resolve("export"), TIMEOUT).join();
    }

    private static NamedGroups start(ReleasedService service) {
        service.startShared(Journal::new, 0);
        return NamedGroups.of(service.client);
    }

    private static Map<String, String> journals(NamedGroups names) {
        Map<String, String> journals = new TreeMap<>();
        for (NamedGroups.Entry each :
                names.list("", "", NamedGroups.MAX_PAGE, TIMEOUT).join()) {
            byte[] journal = names.query(each.name(), new byte[0], TIMEOUT).join();
            journals.put(each.name(), new String(Objects.requireNonNull(journal), UTF_8));
        }
        return journals;
    }
}
