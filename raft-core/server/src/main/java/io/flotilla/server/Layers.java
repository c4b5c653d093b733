package io.flotilla.server;

import io.flotilla.Problem;
import io.flotilla.server.internal.BackupHold;
import io.flotilla.statemachine.StateMachineFactory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What the parts of a server ask of all its extensions together. An extension depends on the whole server, so the parts
 * see only this. Thread safe.
 */
interface Layers {
    /** Null for a group of the application. */
    @Nullable
    StateMachineFactory factory(long groupId);

    Map<Long, String> systemGroups();

    /** The least that the extensions need. */
    int applicationVersion();

    List<Problem> problems();

    List<String> warnings();

    List<String> pendingWork();

    Map<Long, String> groupContents();

    void initialize(Duration timeout);

    void onRecovery(List<String> survivors, Duration timeout);

    /** Passes on one token for each extension, so that the caller has them even if a later one throws. */
    void beginBackup(Consumer<String> tokens, Duration timeout);

    void continueBackup(List<String> tokens, Duration timeout);

    void finishBackup(List<String> tokens, Duration timeout);

    void abortBackup(List<String> tokens, Duration timeout);

    /** Returns a hold for each extension, with an empty token if it has none. After an exception, no hold remains. */
    List<BackupHold> holdForBackup(Duration timeout);

    void continueHold(List<String> tokens, Duration timeout);

    /** Returns whether no hold has lapsed. */
    boolean endHold(List<String> tokens, Duration timeout);

    boolean pauseCommands(List<Long> groups, Duration limit);

    void resumeCommands(List<Long> groups);
}
