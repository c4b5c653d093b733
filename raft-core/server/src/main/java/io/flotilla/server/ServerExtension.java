package io.flotilla.server;

import io.flotilla.ClientAccess;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.server.internal.BackupHold;
import io.flotilla.statemachine.Meters;
import io.flotilla.statemachine.StateMachineFactory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A layer on a {@link ClusterServer} that has groups, access rules or calls of its own, or a say in backups. Give every
 * server the same extensions, in the same order. Its methods may be called concurrently.
 */
public interface ServerExtension {
    /** Returns the state machines of a group of this layer, or null for any other group. */
    default @Nullable StateMachineFactory factory(long groupId) {
        return null;
    }

    /**
     * Returns a short name for each group without which this layer cannot serve, by id. Such a group has up to five
     * voters, and does not count as load. It must not block, and must always return the same.
     */
    default Map<Long, String> systemGroups() {
        return Map.of();
    }

    /**
     * Returns the least application version that the host must have for this layer. The server raises its own to that,
     * and a new cluster requires it.
     */
    default int applicationVersion() {
        return 0;
    }

    /** Returns the check for clients' requests, given the server's. It must not block. */
    default ClientAccess access(ClientAccess server) {
        return server;
    }

    /** Called once when the host is open, before any replica starts. Register calls here. */
    default void start(ClusterServer server) {}

    /**
     * Returns a line for each problem that needs an operator, for the server's health. It must not block, and may be
     * called before {@link #start}. An exception is reported as a problem.
     */
    default List<String> problems() {
        return List.of();
    }

    /** Returns {@link #problems} with the kind {@code EXTENSION}. Override it instead, to give kinds and groups. */
    default List<Problem> problemValues() {
        return problems().stream()
                .map(text -> Problem.of(ProblemKind.EXTENSION, text))
                .toList();
    }

    /** As {@link #problems}, for risks that keep nothing from working now. */
    default List<String> warnings() {
        return List.of();
    }

    /** As {@link #problems}, for work that ends by itself. {@code flotilla status --wait} waits for it. */
    default List<String> pendingWork() {
        return List.of();
    }

    /**
     * Returns a short description of the data in each group of this layer, such as its keys; empty while this server
     * does not know. The server stores the last answer, so that a {@link RecoveryPlan} can name the data that is lost
     * with a group. Called every few seconds. It must not block, and should change rarely.
     */
    default Map<Long, String> groupContents() {
        return Map.of();
    }

    /**
     * Adds this layer's meters to those of {@code monitor.listen}. Called once, after {@link #start}, if that is set.
     */
    default void register(Meters meters) {}

    /**
     * Creates what this layer needs to serve. Called on each initial member of a new, empty cluster once it has joined,
     * and again after a restart, or after an exception, which says what it waits for. That server is not ready until
     * this has returned. May block for {@code timeout}.
     */
    default void initialize(Duration timeout) {}

    /**
     * Called on each survivor of a {@link RecoveryPlan} once the metadata group answers, and again after an exception
     * or a crash. May block for {@code timeout}.
     *
     * @param survivors all servers that have kept their data
     */
    default void onRecovery(List<String> survivors, Duration timeout) {}

    /**
     * Called once when the server begins to close, if {@link #start} has returned. The host has begun its drain and
     * still serves, so the extension can finish work that needs it. May block for {@code timeout}.
     */
    default void beforeStop(Duration timeout) {}

    /** Called once before the host closes, if {@link #start} has returned. */
    default void stop() {}

    /**
     * Called on any one server before a backup lists the groups. May block for {@code timeout}. An exception fails the
     * backup.
     *
     * @return a text for {@link #finishBackup}
     */
    default String beginBackup(Duration timeout) {
        return "";
    }

    /** Called on any one server about every ten seconds while a backup runs. The backup ignores an exception. */
    default void continueBackup(String begun, Duration timeout) {}

    /**
     * Called on any one server after the last group was exported, but not if the backup has failed. Throw a {@link
     * io.flotilla.FlotillaException} if the exports may not fit together; the backup then gets no manifest.
     */
    default void finishBackup(String begun, Duration timeout) {}

    /** Called on any one server when a backup has failed, if its caller can still say so. An exception is ignored. */
    default void abortBackup(String begun, Duration timeout) {}

    /**
     * Called on any one server after {@link #beginBackup}, if this layer's groups send each other data. Pause that
     * traffic until {@link #endHold}, or until {@link #continueHold} has not been called for some time. The backup
     * meanwhile cuts the groups. It takes a new hold if it must cut them again. May block for {@code timeout}.
     *
     * @return empty if the layer needs no hold, or cannot take one
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
    default Optional<BackupHold> holdForBackup(Duration timeout) {
        return Optional.empty();
    }

    /**
     * Called within a hold on each server that leads some of its groups. Keep commands out of their logs until {@link
     * #resumeCommands}, for {@code limit} at most, so that the backup is one point in time. Must not block.
     *
     * @return false if the layer has no such pause
     */
    default boolean pauseCommands(List<Long> groups, Duration limit) {
        return false;
    }

    /** Ends the pause of {@link #pauseCommands}, if there is one. Must not block. */
    default void resumeCommands(List<Long> groups) {}

    /** Called on any one server about every three seconds during a hold. The backup ignores an exception. */
    default void continueHold(String token, Duration timeout) {}

    /**
     * Called on any one server after the last cut, or after a failure. May block for {@code timeout}.
     *
     * @return whether the hold has never lapsed
     */
    default boolean endHold(String token, Duration timeout) {
        return true;
    }
}
