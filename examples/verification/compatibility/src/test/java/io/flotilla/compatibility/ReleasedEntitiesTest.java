package io.flotilla.compatibility;

import static io.flotilla.compatibility.ReleasedMessagesTest.total;
import static io.flotilla.compatibility.ReleasedNotebook.FIRST;
import static io.flotilla.compatibility.ReleasedNotebook.REFUSED;
import static io.flotilla.compatibility.ReleasedNotebook.SECOND;
import static io.flotilla.compatibility.ReleasedService.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.FlotillaException;
import io.flotilla.compatibility.ReleasedNotebook.Get;
import io.flotilla.compatibility.ReleasedNotebook.Note;
import io.flotilla.compatibility.ReleasedNotebook.Notes;
import io.flotilla.compatibility.ReleasedNotebook.Write;
import io.flotilla.entities.EmittedEvent;
import io.flotilla.entities.Entities;
import io.flotilla.entities.EntityClient;
import io.flotilla.server.StoppedServer;
import io.flotilla.shards.EventSink;
import io.flotilla.shards.MatchPage;
import io.flotilla.shards.ShardService;
import io.flotilla.shards.ShardStatus;
import io.flotilla.shards.Shards;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens three servers with entities in the shards' format 4, and their backup. The servers had no sink. Each notebook
 * got the note "first" before the backup, and "second" after it, and one command was rejected. All due timers and the
 * second messages were failing. The servers were then killed, so their last recordings are only in the log.
 * {@code first.txt} and {@code second.txt} have the random ids of the notes.
 */
@Tag("long")
class ReleasedEntitiesTest {
    static final int PORT = 27_660;
    static final List<String> IDS =
            IntStream.range(0, 20).mapToObj(String::valueOf).toList();

    private final Path directory;
    private final Map<String, Note> events = new ConcurrentHashMap<>();

    ReleasedEntitiesTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        ReleasedArchive.unpack("servers-5e8de2af", directory);
    }

    @Test
    void serversKeepTheirAnswersAndFinishTheirFailedCalls() throws IOException {
        try (ReleasedService service = new ReleasedService(directory, "golden", PORT)) {
            assertServes(service, List.of(FIRST, SECOND));
        }
    }

    @Test
    void backupIsRestored() throws IOException {
        try (ReleasedService service = new ReleasedService(directory, "restored", PORT)) {
            service.settings.forEach(each -> StoppedServer.restore(each, directory.resolve("backup"), line -> {}));
            assertServes(service, List.of(FIRST));
        }
    }

    private void assertServes(ReleasedService service, List<String> texts) throws IOException {
        EventSink sink = EmittedEvent.sink(
                event -> events.put(event.raw().id(), event.as(Note.class).orElseThrow()));
        service.start(own -> ShardService.builder(own, Entities.of(new ReleasedNotebook(false)))
                .sink(sink)
                .build());
        Shards shards = Shards.of(service.client);
        var notebooks = EntityClient.of(shards, ReleasedNotebook.class).withTimeout(TIMEOUT);

        // The stored request ids make these calls repetitions.
        List<Note> notes = new ArrayList<>();
        for (String text : texts) {
            List<Note> answers = writeToEach(notebooks, text);
            assertThat(answers)
                    .map(note -> note.id().toString())
                    .isEqualTo(Files.readAllLines(directory.resolve(text + ".txt")));
            notes.addAll(answers);
        }
        assertThatThrownBy(notebooks.call("0", REFUSED, new Write(REFUSED))::join)
                .hasCauseInstanceOf(FlotillaException.Rejected.class);

        await().atMost(TIMEOUT)
                .until(() -> total(shards, hidden -> hidden.messages() + hidden.events()) == 0
                        && total(shards, ShardStatus.Hidden::timers) == IDS.size());
        assertThat(events.values()).containsExactlyInAnyOrderElementsOf(notes);
        List<MatchPage.Match<List<Note>>> found =
                notebooks.search("all", Notes.class).stream(new Notes()).toList();
        assertThat(found).map(MatchPage.Match::keyText).isEqualTo(IDS);
        assertThat(found).flatMap(MatchPage.Match::answer).containsExactlyInAnyOrderElementsOf(notes);
        for (String id : IDS) {
            assertThat(notebooks.query(id, new Get()).join().reminders()).isEqualTo(texts);
            assertThat(notebooks.query("inbox-" + id, new Get()).join().copies())
                    .isEqualTo(texts);
        }
    }

    static List<Note> writeToEach(EntityClient<ReleasedNotebook> notebooks, String text) {
        return IDS.stream()
                .map(id -> notebooks.call(id, text, new Write(text)).join())
                .toList();
    }
}
