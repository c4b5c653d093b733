package io.flotilla.entities;

import static io.flotilla.entities.Builds.assertFails;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.flotilla.FlotillaException;
import io.flotilla.FlotillaException.CallFailed;
import io.flotilla.FlotillaException.InvalidRequest;
import io.flotilla.FlotillaException.Rejected;
import io.flotilla.FlotillaException.Unsupported;
import io.flotilla.shards.KeyedCommand;
import io.flotilla.shards.LoadFailedException;
import io.flotilla.shards.LoadReport;
import io.flotilla.shards.MatchPage;
import io.flotilla.shards.SortKey;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EntityCallsTest {
    @Kind("box")
    static final class Box extends Entity<Box.State> {
        static final Rows<State> ITEMS = Rows.of("items", State.class);

        record State(int count, @Nullable String text) {}

        /** Runs the test's {@link #script}. */
        record Run(int number) implements Command<String> {}

        record Form(
                int discount,
                boolean gift,
                @Nullable String note,
                List<String> tags,
                @Nullable Instant at,
                @Nullable OffsetDateTime due,
                @Nullable UUID id)
                implements Command<Form> {
            Form {
                if (discount < 0) {
                    throw new IllegalArgumentException("a discount must not be negative");
                }
            }
        }

        record Note(String text) implements Message {}

        record Get() implements Query<State> {}

        record Changed(int count, boolean full, List<String> tags) implements Event {}

        final List<String> notes = new ArrayList<>();
        Function<Context<State>, String> script = box -> "";
        BiConsumer<Note, Context<State>> onNote = (note, box) -> {};
        Consumer<Returned<Note>> onReturned = returned -> {};
        int runs;

        String on(Run run, Context<State> box) {
            runs++;
            return script.apply(box);
        }

        Form on(Form form, Context<State> box) {
            runs++;
            return form;
        }

        void on(Note note, Context<State> box) {
            onNote.accept(note, box);
            notes.add(note.text);
        }

        void on(Returned<Note> returned, Context<State> box) {
            onReturned.accept(returned);
            notes.add(returned.message().text + " from " + returned.id() + ": " + returned.code());
        }

        @Nullable
        State on(Get get, View<State> box) {
            if (box.id().equals("secret")) {
                throw new Rejected("forbidden");
            }
            return box.exists() ? box.state() : null;
        }
    }

    @Kind("shelf")
    static final class Shelf extends Entity<Box.State> {
        record Fill() implements Command<Void> {}

        void on(Fill fill, Context<Box.State> shelf) {
            shelf.set(new Box.State(9, null));
            shelf.index("all");
        }
    }

    private final Box box = new Box();
    private final Builds service = new Builds(box, new Shelf());
    private final EntityClient<Box> boxes = service.client(Box.class);

    @Test
    void exceptionFailsItsCallAndChangesNothing() {
        run("a", each -> each.set(new Box.State(1, "kept")).toString()).join();

        assertFails(
                        run("a", each -> {
                            each.set(new Box.State(2, null));
                            each.emit(new Box.Changed(2, false, List.of()));
                            each.send(Box.class, "b", new Box.Note("lost"));
                            throw new NullPointerException("email");
                        }),
                        CallFailed.class)
                .hasMessageContainingAll("\"box/a\"", "NullPointerException: email");

        assertThat(boxes.query("a", new Box.Get()).join()).isEqualTo(new Box.State(1, "kept"));
        assertThat(service.memory.deliverMessages()).isZero();
        assertThat(service.memory.takeEvents()).isEmpty();
    }

    @Test
    void stackOverflowFailsItsCall() {
        assertFails(run("a", each -> String.valueOf("word ".repeat(100_000).matches("(\\w|\\s)*"))), CallFailed.class)
                .hasMessageContaining("StackOverflowError");
        assertThat(run("a", each -> "fine").join()).isEqualTo("fine");
    }

    @Test
    void repetitionGetsTheFirstAnswerOrRejectionButRunsAgainAfterABug() {
        box.script = each -> UUID.randomUUID().toString();
        assertThat(boxes.call("a", "r1", new Box.Run(1)).join())
                .isEqualTo(boxes.call("a", "r1", new Box.Run(1)).join());
        assertFails(boxes.call("a", "r1", new Box.Run(2)), FlotillaException.RequestIdReused.class);
        assertThat(box.runs).isOne();

        box.script = each -> {
            throw new Rejected("sold-out", "try: tomorrow");
        };
        assertFails(boxes.call("a", "r2", new Box.Run(1)), Rejected.class);
        box.script = each -> {
            throw new IllegalStateException();
        };
        assertFails(boxes.call("a", "r3", new Box.Run(1)), CallFailed.class);

        box.script = each -> "fixed";
        assertFails(boxes.call("a", "r2", new Box.Run(1)), Rejected.class)
                .hasMessage("try: tomorrow")
                .hasFieldOrPropertyWithValue("code", "sold-out");
        assertThat(boxes.call("a", "r3", new Box.Run(1)).join()).isEqualTo("fixed");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'discount':0}",
                "{'discount':2.0}",
                "{'gift':false}",
                "{'note':null}",
                "{'tags':[]}",
                "{'later':null}",
                "{'at':'2030-01-31T12:00:00.000Z'}",
                "{'at':'2030-01-31T12:00:01+01:00'}",
                "{'due':'2030-01-31T12:00:00+01:00'}",
                "{'id':'6F9619FF-8B86-4011-B42D-00C04FC964FF'}",
                "null"
            })
    void ordinaryJsonIsAcceptedAndItsAnswerHasAllFields(String form) {
        assertThat(service.send("box/a", "r", " {'Form': " + form + "}").join())
                .contains("'at':", "'discount':", "'due':", "'gift':false", "'id':", "'note':null", "'tags':[]");
    }

    @Test
    void spellingsOfOneCommandShareItsRequestId() {
        service.send("box/a", "r", "{'Form':{'id':null,'note':'a','discount':2.0}}")
                .join();
        service.send("box/a", "r", "{'Form':{'discount':2,'note':'a'}}").join();

        assertThat(box.runs).isOne();
        assertFails(service.send("box/a", "r", "{'Form':{'discount':2}}"), FlotillaException.RequestIdReused.class);
    }

    @Test
    void badCallNamesItsCause() {
        assertFails(service.send("crate/a", "r", "{'Run':{}}"), Unsupported.class)
                .hasMessageContaining("[box, shelf]");
        assertFails(service.send("a", "r", "{'Run':{}}"), InvalidRequest.class).hasMessageContaining("a slash");
        assertFails(service.send("box/a", "r", "{'Fill':{}}"), Unsupported.class)
                .hasMessageContaining("Form");
        assertFails(service.send("box/a", "r", "{'Run':{'extra':1}}"), Unsupported.class)
                .hasMessageContaining("extra");
        assertFails(service.send("box/a", "r", "{'Note':{}}"), InvalidRequest.class)
                .hasMessageContaining("only entities");
        assertFails(service.send("box/a", "r", "{'Get':{}}"), InvalidRequest.class)
                .hasMessageContaining("is a query");
        assertFails(service.send("box/a", "r", "{'Run':{'number':2.9}}"), InvalidRequest.class);
        assertFails(service.send("box/a", "r", "{'Form':{'discount':-1}}"), InvalidRequest.class)
                .hasMessageContaining("negative");
        assertFails(service.send("box/a", "r", "{'Run"), InvalidRequest.class);
        assertFails(boxes.call("a", new Shelf.Fill()), InvalidRequest.class).hasMessageContaining("no handler");
        assertFails(boxes.call("", new Box.Run(1)), InvalidRequest.class);
        assertFails(boxes.query("secret", new Box.Get()), Rejected.class);
        assertThat(box.runs).isZero();
    }

    @Test
    void callBeyondALimitChangesNothing() {
        assertFails(
                        run(
                                "a",
                                each -> each.set(new Box.State(1, "x".repeat(600_000)))
                                        .toString()),
                        InvalidRequest.class)
                .hasMessageContaining("524288 bytes");
        assertFails(run("a", each -> "x".repeat(600_000)), InvalidRequest.class);
        assertFails(
                run("a", each -> {
                    for (int i = 0; ; i++) {
                        each.put(Box.ITEMS, "i" + i, each.set(new Box.State(i, null)));
                    }
                }),
                InvalidRequest.class);

        assertThat(boxes.query("a", new Box.Get()).join()).isNull();
    }

    @Test
    void callReadsItsOwnChanges() {
        run("a", each -> {
                    List.of("a", "b", "d").forEach(key -> each.put(Box.ITEMS, key, new Box.State(1, key)));
                    return "";
                })
                .join();

        assertThat(run("a", each -> {
                            each.remove(Box.ITEMS, "a");
                            each.put(Box.ITEMS, "c", new Box.State(2, null));
                            each.put(Box.ITEMS, "e", new Box.State(2, null));
                            String seen = keys(each, null, 2) + keys(each, "c", 9) + each.get(Box.ITEMS, "a");
                            each.delete();
                            each.put(Box.ITEMS, "z", new Box.State(3, null));
                            return seen + keys(each, null, 9) + each.exists();
                        })
                        .join())
                .isEqualTo("[b, c][d, e]Optional.empty[z]false");
        assertThat(run("a", each -> keys(each, null, 9)).join()).isEqualTo("[z]");
    }

    @Test
    void contextEndsWithItsCall() {
        List<Context<Box.State>> leaked = new ArrayList<>();
        run("a", each -> String.valueOf(leaked.add(each))).join();

        assertThatThrownBy(() -> leaked.get(0).set(new Box.State(1, null))).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void failedMessageHoldsBackOnlyItsPairAndRejectedOneReturns() {
        box.onNote = (note, each) -> {
            if (note.text().equals("bug")) {
                throw new IllegalStateException();
            } else if (note.text().equals("no")) {
                throw new Rejected("closed", "for people");
            }
        };
        box.onReturned = returned -> {
            throw new IllegalStateException();
        };
        run("a", each -> {
                    each.send(Box.class, "b", new Box.Note("bug"));
                    each.send(Box.class, "b", new Box.Note("behind"));
                    each.send(Box.class, "c", new Box.Note("beside"));
                    each.send(Box.class, "d", new Box.Note("no"));
                    return "";
                })
                .join();

        assertThat(service.memory.deliverMessages()).isOne();
        assertThat(box.notes).containsExactly("beside");

        box.onNote = (note, each) -> {};
        box.onReturned = returned -> {};
        assertThat(service.memory.deliverMessages()).isEqualTo(3);
        assertThat(box.notes)
                .containsExactlyInAnyOrder("beside", "bug", "behind", "no from d: closed")
                .containsSubsequence("bug", "behind");
    }

    @Test
    void failedTimerIsRetriedWithGrowingPausesAndKeepsTheOrderOfItsKey() {
        List<Long> attempts = new ArrayList<>();
        box.onNote = (note, each) -> {
            if (note.text().equals("z-bug")) {
                attempts.add(each.now().getEpochSecond() % 60);
                throw new IllegalStateException();
            } else if (note.text().equals("no")) {
                throw new Rejected("late");
            }
        };
        run("a", each -> timers(each, "z-bug", "y", "x", "w")).join();
        run("b", each -> timers(each, "no", "beside")).join();

        service.memory.advance(Duration.ofSeconds(20));
        assertThat(attempts).containsExactly(1L, 2L, 4L, 8L, 16L);
        assertThat(box.notes).containsExactly("beside");

        run("a", each -> {
                    each.cancelTimer("x", Box.Note.class);
                    return timers(each, "later");
                })
                .join();
        box.onNote = (note, each) -> {};
        service.memory.advance(Duration.ofDays(1));
        assertThat(box.notes).containsExactly("beside", "z-bug", "y", "w", "later");
    }

    @Test
    void searchExportAndLoadKeepToTheirKind() {
        service.client(Shelf.class).call("s", new Shelf.Fill()).join();
        box.script = each -> {
            if (each.exists()) {
                throw new Rejected("exists");
            }
            each.index("all", SortKey.of(each.id()));
            return each.set(new Box.State(1, each.id())).toString();
        };
        List<String> rejected = new ArrayList<>();

        LoadReport<?> report = assertThrows(
                        LoadFailedException.class,
                        () -> boxes.load(
                                Stream.of("b", "a", "a", "", "c").map(id -> new KeyedCommand<>(id, new Box.Run(1))),
                                4,
                                (command, rejection) -> rejected.add(command.key() + " " + rejection.code())))
                .report();

        assertThat(report.applied()).isEqualTo(3);
        assertThat(report.rejected()).isOne();
        assertThat(report.complete()).isFalse();
        assertThat(report.inputLeft()).isFalse();
        assertThat(report.failures())
                .singleElement()
                .matches(failure -> failure.command().key().isEmpty());
        assertThat(rejected).containsExactly("a exists");
        assertThat(boxes.load(Stream.of(new KeyedCommand<>("a", new Box.Run(1))), 4))
                .isEqualTo(new LoadReport<>(0, 1, List.of(), false));
        assertThat(boxes.search("all", Box.Get.class)
                        .descending()
                        .run(new Box.Get())
                        .join()
                        .matches())
                .map(MatchPage.Match::keyText)
                .containsExactly("c", "b", "a");
        assertThat(boxes.export(new Box.Get())
                        .map(match -> match.keyText() + match.answer().text()))
                .containsExactlyInAnyOrder("aa", "bb", "cc");
    }

    @Test
    void eventHasItsNameAndAllItsFields() {
        Box.Changed changed = new Box.Changed(0, false, List.of());
        run("a/1", each -> {
                    each.emit(changed);
                    return "";
                })
                .join();

        EmittedEvent event = new EmittedEvent(service.memory.takeEvents().get(0));

        assertThat(new String(event.raw().payload(), UTF_8).replace('"', '\''))
                .isEqualTo("{'@type':'Changed','count':0,'full':false,'tags':[]}");
        assertThat(event.as(Box.Changed.class)).contains(changed);
        assertThat(List.of(event.kind(), event.entityId())).containsExactly("box", "a/1");
    }

    private CompletableFuture<String> run(String id, Function<Context<Box.State>, String> script) {
        box.script = script;
        return boxes.call(id, new Box.Run(0));
    }

    private static String keys(View<Box.State> view, @Nullable String after, int limit) {
        return view.list(Box.ITEMS, after, limit).stream()
                .map(Rows.Row::key)
                .toList()
                .toString();
    }

    /** Sets one timer for each of the next seconds. */
    private static String timers(Context<Box.State> context, String... texts) {
        for (int i = 0; i < texts.length; i++) {
            context.setTimer(texts[i], new Box.Note(texts[i]), Duration.ofSeconds(i + 1L));
        }
        return "";
    }
}
