package io.flotilla.compatibility;

import io.flotilla.FlotillaException.Rejected;
import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entity;
import io.flotilla.entities.Event;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import io.flotilla.entities.Query;
import io.flotilla.entities.Rows;
import io.flotilla.entities.View;
import io.flotilla.shards.SortKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** The entity of the sample of release 0.10. Its stored names must never change. */
@Kind("notebook")
final class ReleasedNotebook extends Entity<ReleasedNotebook.State> {
    static final String FIRST = "first";
    static final String SECOND = "second";
    static final String REFUSED = "refused";

    private static final Rows<Note> NOTES = Rows.of("notes", Note.class);

    record State(List<String> copies, List<String> reminders) {}

    record Note(String text, UUID id) implements Event {}

    record Write(String text) implements Command<Note> {}

    record Copy(String text) implements Message {}

    record Remind(String text) implements Message {}

    record Get() implements Query<State> {}

    record Notes() implements Query<List<Note>> {}

    private final boolean wroteTheSample;

    /** @param wroteTheSample that build fails each timer and each second copy, and rejects one command */
    ReleasedNotebook(boolean wroteTheSample) {
        this.wroteTheSample = wroteTheSample;
    }

    Note on(Write write, Context<State> notebook) {
        if (wroteTheSample && write.text.equals(REFUSED)) {
            throw new Rejected(REFUSED);
        }
        Note note = new Note(write.text, UUID.randomUUID());
        notebook.put(NOTES, write.text, note);
        notebook.emit(note);
        notebook.index("all", SortKey.of(Long.parseLong(notebook.id())));
        notebook.send(ReleasedNotebook.class, "inbox-" + notebook.id(), new Copy(write.text));
        notebook.setTimer(write.text, new Remind(write.text), Duration.ZERO);
        notebook.setTimer("distant", new Remind("distant"), Duration.ofDays(365));
        return note;
    }

    void on(Copy copy, Context<State> inbox) {
        failIf(copy.text.equals(SECOND));
        inbox.set(new State(with(inbox.state().copies, copy.text), inbox.state().reminders));
    }

    void on(Remind remind, Context<State> notebook) {
        failIf(true);
        notebook.set(new State(notebook.state().copies, with(notebook.state().reminders, remind.text)));
    }

    State on(Get get, View<State> notebook) {
        return notebook.state();
    }

    List<Note> on(Notes notes, View<State> notebook) {
        return notebook.list(NOTES, null, 10).stream().map(Rows.Row::value).toList();
    }

    private void failIf(boolean condition) {
        if (wroteTheSample && condition) {
            throw new IllegalStateException("the sample's bug");
        }
    }

    private static List<String> with(List<String> texts, String text) {
        List<String> all = new ArrayList<>(texts);
        all.add(text);
        return all;
    }
}
