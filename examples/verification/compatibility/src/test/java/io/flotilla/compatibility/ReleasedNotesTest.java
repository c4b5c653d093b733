package io.flotilla.compatibility;

import static io.flotilla.compatibility.ReleasedService.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.FlotillaException;
import io.flotilla.LogEntry;
import io.flotilla.LogPosition;
import io.flotilla.NamedGroups;
import io.flotilla.server.Backup;
import io.flotilla.server.ClusterServer;
import io.flotilla.server.StoppedServer;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens three servers of release 0.13, which were copied while they ran. They have group 1, and names that were
 * created, destroyed, used again, restored and replaced. All commands came through the default {@code propose}, in
 * three rounds of 20. The state is in memory, so the last round is only in the log.
 *
 * <p>The export of "acme" followed the first round. The backup and a subscriber's stored position followed the second.
 * {@code expected.properties} has that position and the ids of the groups.
 */
@Tag("long")
class ReleasedNotesTest {
    private static final int PORT = 28_020;
    private static final int ROUND = 20;
    private static final byte[] QUERY = {};
    /** These names got every round. */
    private static final List<String> PLAIN = List.of("acme", "acme/ 世界", "ö".repeat(127) + "x");

    private final Path directory;
    private final Properties expected = new Properties();

    /** Its text shows the order of its commands, and any repetition. */
    private static final class Notes implements StateMachine {
        private String text = "";

        @Override
        public Result update(Command command) {
            text += text(command.copyBytes()) + " ";
            return Result.of(text.length());
        }

        @Override
        public Object lookup(Object query) {
            return text.getBytes(UTF_8);
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
            out.write(text.getBytes(UTF_8));
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            text = text(in.readAllBytes());
        }
    }

    ReleasedNotesTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        ReleasedArchive.unpack("names-6ce2ddc8", directory);
        try (InputStream in = Files.newInputStream(directory.resolve("expected.properties"))) {
            expected.load(in);
        }
    }

    @Test
    void namesCommandsAndAStoredPositionAreKept() {
        try (ReleasedService service = new ReleasedService(directory, "crashed", PORT)) {
            start(service);
            String all = notes("first", "second", "third");

            assertEveryReplicaHasItsState(service, all);
            for (String name : List.of("gone", "again", "replaced")) {
                assertThatThrownBy(() -> service.client
                                .query(id("former." + name), QUERY, TIMEOUT)
                                .join())
                        .hasCauseInstanceOf(FlotillaException.GroupDestroyed.class);
            }
            LogPosition stored = LogPosition.fromBytes(HexFormat.of().parseHex(expected.getProperty("position")));
            assertThat(follow(service, stored, ROUND)).isEqualTo(notes("third"));
            assertThat(follow(service, LogPosition.START, 3 * ROUND)).isEqualTo(all);
            assertServesChanges(service, all);
        }
    }

    @Test
    void backupIsRestoredWithItsNamesAndIds() {
        try (ReleasedService service = new ReleasedService(directory, "copy", PORT)) {
            Path backup = directory.resolve("backup");
            Backup.verify(backup, line -> {});
            service.settings.forEach(each -> StoppedServer.restore(each, backup, line -> {}));
            start(service);

            assertEveryReplicaHasItsState(service, notes("first", "second"));
            assertServesChanges(service, notes("first", "second"));
        }
    }

    private static void start(ReleasedService service) {
        service.startPlain(StateMachineFactory.inMemory((group, replica) -> new Notes()), 1);
    }

    private void assertEveryReplicaHasItsState(ReleasedService service, String rounds) {
        NamedGroups names = NamedGroups.of(service.client);
        Map<String, String> states = new TreeMap<>(
                Map.of("empty", "", "copy", notes("first") + "later ", "again", "later ", "replaced", "kept later "));
        PLAIN.forEach(name -> states.put(name, rounds));

        assertThat(names.list("", "", 100, TIMEOUT).join())
                .isEqualTo(states.keySet().stream()
                        .map(name -> new NamedGroups.Entry(name, id("id." + name)))
                        .toList());
        states.forEach((name, state) -> {
            assertThat(read(names, name)).as(name).isEqualTo(state);
            assertReplicas(service, id("id." + name), state);
        });
        assertReplicas(service, 1, rounds);
        assertThatThrownBy(() -> names.idOf("gone", TIMEOUT).join())
                .hasCauseInstanceOf(FlotillaException.UnknownGroup.class);
    }

    private static void assertReplicas(ReleasedService service, long groupId, String state) {
        for (ClusterServer server : service.servers) {
            // The read fails until the replica has started.
            Object found = await().atMost(TIMEOUT)
                    .pollDelay(Duration.ZERO)
                    .ignoreExceptions()
                    .until(() -> server.host().read(groupId, "", TIMEOUT).join(), Objects::nonNull);
            assertThat(text((byte[]) found)).as("group %d", groupId).isEqualTo(state);
        }
    }

    /** Old groups take commands, the old export restores and replaces, and no id is given twice. */
    private void assertServesChanges(ReleasedService service, String rounds) {
        NamedGroups names = NamedGroups.of(service.client);
        Path export = directory.resolve("acme.export");

        service.client.propose(1, "new".getBytes(UTF_8), TIMEOUT).join();
        names.propose("acme", "new".getBytes(UTF_8), TIMEOUT).join();
        assertThat(text(service.client.query(1, QUERY, TIMEOUT).join())).isEqualTo(rounds + "new ");
        assertThat(read(names, "acme")).isEqualTo(rounds + "new ");

        assertThatThrownBy(() ->
                        names.replace("copy", id("id.copy"), export, TIMEOUT).join())
                .hasCauseInstanceOf(FlotillaException.BadSnapshot.class);
        assertThat(List.of(
                        names.create("gone", TIMEOUT).join(),
                        names.restore("other", export, TIMEOUT).join(),
                        names.replace("acme", id("id.acme"), export, TIMEOUT).join()))
                .noneMatch(groupId -> expected.containsValue(groupId.toString()));
        assertThat(List.of(read(names, "gone"), read(names, "other"), read(names, "acme")))
                .containsExactly("", notes("first"), notes("first"));
    }

    /** The next commands of group 1. */
    private static String follow(ReleasedService service, LogPosition from, int count) {
        CompletableFuture<String> result = new CompletableFuture<>();
        service.client.subscribe(1, from).subscribe(new Flow.Subscriber<LogEntry>() {
            private final List<String> commands = new ArrayList<>();

            @Override
            public void onSubscribe(Flow.Subscription subscription) {
                var unused = result.whenComplete((text, cause) -> subscription.cancel());
                subscription.request(count);
            }

            @Override
            public void onNext(LogEntry entry) {
                commands.add(text(entry.command()) + " ");
                if (commands.size() == count) {
                    result.complete(String.join("", commands));
                }
            }

            @Override
            public void onError(Throwable cause) {
                result.completeExceptionally(cause);
            }

            @Override
            public void onComplete() {}
        });
        return result.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    }

    private long id(String key) {
        return Long.parseLong(expected.getProperty(key));
    }

    private static String read(NamedGroups names, String name) {
        return text(names.query(name, QUERY, TIMEOUT).join());
    }

    /** The state after these rounds. */
    private static String notes(String... rounds) {
        return Stream.of(rounds)
                .flatMap(round -> IntStream.range(0, ROUND).mapToObj(i -> round + i + " "))
                .collect(Collectors.joining());
    }

    private static String text(byte @Nullable [] bytes) {
        return new String(Objects.requireNonNull(bytes), UTF_8);
    }
}
