package io.flotilla.example.tenants;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.testkit.DirectoryStateMachineContract;
import java.nio.file.Path;

class NotesDatabaseTest extends DirectoryStateMachineContract {
    @Override
    protected StateMachineFactory factory(Path directory) {
        return NotesDatabase.factory(directory);
    }

    @Override
    protected byte[] command(int number) {
        return ("(" + number + ")").getBytes(UTF_8);
    }

    @Override
    protected Object query(int number) {
        return command(number);
    }
}
