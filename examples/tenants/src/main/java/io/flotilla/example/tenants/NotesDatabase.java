package io.flotilla.example.tenants;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.DirectoryStateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StorageFullException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.sqlite.ProgressHandler;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteErrorCode;

/**
 * One tenant's notes, in SQLite. A command is the text of a new note, and its result is the note's number. A query is
 * a text to search for, and its answer is a JSON array of the notes that contain the text.
 */
@SuppressWarnings("NullAway.Init") // open comes before all other calls
public final class NotesDatabase implements DirectoryStateMachine {
    private static final String FILE = "notes.db";
    private static final int STEPS_PER_CHECK = 10_000;

    private Path file;
    private Connection writer;
    /** Has a read transaction from {@link #checkpoint} until {@link #finishCheckpoint}. */
    private @Nullable Connection view;

    public static StateMachineFactory factory(Path root) {
        return StateMachineFactory.inDirectory(root, (group, replica) -> new NotesDatabase());
    }

    @Override
    public long open(Path directory, StopSignal stop) throws SQLException {
        file = directory.resolve(FILE);
        var config = new SQLiteConfig();
        config.setJournalMode(SQLiteConfig.JournalMode.WAL); // so that queries and checkpoints delay no update
        config.setSynchronous(SQLiteConfig.SynchronousMode.FULL);
        writer = config.createConnection("jdbc:sqlite:" + file.toUri());
        writer.setAutoCommit(false);
        execute("CREATE TABLE IF NOT EXISTS notes(number INTEGER PRIMARY KEY, text TEXT NOT NULL)");
        execute("CREATE TABLE IF NOT EXISTS progress AS SELECT 0 AS applied");
        writer.commit();
        return appliedIndex(writer);
    }

    /** One transaction stores the notes and the index, so a crash leaves both or neither. */
    @Override
    public void update(CommandBatch batch) throws SQLException {
        try (var insert = writer.prepareStatement("INSERT INTO notes(text) VALUES(?) RETURNING number")) {
            long index = 0;
            while (batch.next()) {
                index = batch.command().index();
                insert.setString(1, new String(batch.command().copyBytes(), UTF_8));
                try (var row = insert.executeQuery()) {
                    batch.result(row.getLong(1));
                }
            }
            execute("UPDATE progress SET applied = " + index);
            writer.commit();
        } catch (SQLException e) {
            if (e.getErrorCode() == SQLiteErrorCode.SQLITE_FULL.code) { // the replica then resumes once there is room
                throw new SQLException(new StorageFullException("no space for " + file, e));
            }
            throw e;
        }
    }

    @Override
    public boolean updateMayBlock() {
        return true;
    }

    /** Each update is durable already. */
    @Override
    public void sync() {}

    @Override
    public Object lookup(Object query) throws SQLException {
        String sql = "SELECT json_group_array(text ORDER BY number) FROM notes WHERE instr(text, ?)";
        try (Connection reader = openReader();
                var search = reader.prepareStatement(sql)) {
            interruptAt(StopSignal.ofLookup(), reader);
            search.setString(1, new String((byte[]) query, UTF_8));
            return search.executeQuery().getString(1).getBytes(UTF_8);
        }
    }

    @Override
    public boolean lookupMayBlock(Object query) {
        return true;
    }

    @Override
    public void checkpoint(Path target) throws IOException, SQLException {
        Files.createDirectory(target);
        view = openReader();
        view.setAutoCommit(false);
        appliedIndex(view); // the first read fixes what the transaction sees
    }

    @Override
    public void finishCheckpoint(Path target, StopSignal stop) throws Exception {
        try (var source = (SQLiteConnection) Objects.requireNonNull(view)) {
            stop.throwIfStopped();
            // Each check of the signal tells the engine that the copy makes progress.
            int code = source.getDatabase()
                    .backup("main", target.resolve(FILE).toString(), (left, all) -> stop.isStopped());
            if (code != SQLiteErrorCode.SQLITE_OK.code) {
                throw new SQLException("cannot copy " + file + ": " + SQLiteErrorCode.getErrorCode(code));
            }
        }
    }

    @Override
    public void close() throws SQLException {
        if (writer != null) {
            writer.close();
        }
    }

    private Connection openReader() throws SQLException {
        var config = new SQLiteConfig();
        config.setReadOnly(true);
        return config.createConnection("jdbc:sqlite:" + file.toUri());
    }

    private void execute(String sql) throws SQLException {
        try (var statement = writer.createStatement()) {
            statement.execute(sql);
        }
    }

    private static long appliedIndex(Connection connection) throws SQLException {
        try (var statement = connection.createStatement()) {
            return statement.executeQuery("SELECT applied FROM progress").getLong(1);
        }
    }

    private static void interruptAt(StopSignal stop, Connection connection) throws SQLException {
        ProgressHandler.setHandler(connection, STEPS_PER_CHECK, new ProgressHandler() {
            @Override
            protected int progress() {
                return stop.isStopped() ? 1 : 0;
            }
        });
    }
}
