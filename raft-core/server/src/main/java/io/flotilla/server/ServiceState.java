package io.flotilla.server;

import io.flotilla.ClusterId;
import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.Routing;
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
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * What the servers of a cluster store in their own group. A command is another such state, which is merged in. So all
 * commands are idempotent, and need no session.
 *
 * @param firstGroups the number of groups to create at first; the first value of at least 0 stays
 * @param complete whether those groups were created, and the destroyed ids of a backup recorded
 * @param backupId the backup from which the cluster was restored; empty for none
 * @param requiredVersion the application version that every group must require
 * @param removed the servers that may not add themselves again. A command's list is ignored if it was judged
 *     against another than the stored one. Without a version, that is taken to be so if it lacks a stored name
 * @param cluster the base of the cluster's id; the first stays. Null in data of release 0.7
 * @param removedVersion counts the changes of {@code removed} since then; null for none
 */
record ServiceState(
        int firstGroups,
        boolean complete,
        String backupId,
        int requiredVersion,
        List<String> removed,
        @Nullable String cluster,
        @Nullable Long removedVersion) {
    static final ServiceState EMPTY = new ServiceState(-1, false, "", 0, List.of());
    static final StateMachineFactory FACTORY = StateMachineFactory.inMemory((group, replica) -> new Machine());

    ServiceState {
        Objects.requireNonNull(backupId, "backupId");
        removed = List.copyOf(removed);
    }

    ServiceState(int firstGroups, boolean complete, String backupId, int requiredVersion, List<String> removed) {
        this(firstGroups, complete, backupId, requiredVersion, removed, null, null);
    }

    static ServiceState requiring(int version) {
        return new ServiceState(-1, false, "", version, List.of());
    }

    /** The command that replaces the list of this state. */
    ServiceState replacingRemoved(List<String> all) {
        return new ServiceState(-1, false, "", 0, all, null, nextRemovedVersion());
    }

    ServiceState withCluster(@Nullable ClusterId id) {
        return new ServiceState(
                firstGroups,
                complete,
                backupId,
                requiredVersion,
                removed,
                id == null ? null : id.base(),
                removedVersion);
    }

    /** A linearizable read. Fails with {@code Unavailable} while the group does not exist. */
    static CompletableFuture<ServiceState> read(NodeHost host, Duration timeout) {
        return decoded(host.query(ReservedGroups.SERVERS, new byte[0], timeout), false);
    }

    /** Merges this state into the stored one, and returns the result. */
    CompletableFuture<ServiceState> store(NodeHost host, Duration timeout) {
        return decoded(
                host.propose(ReservedGroups.SERVERS, Json.encode(this), timeout, Routing.FORWARD)
                        .thenApply(result -> Objects.requireNonNull(result.data())),
                true);
    }

    private static CompletableFuture<ServiceState> decoded(CompletableFuture<byte[]> answer, boolean isWrite) {
        return answer.handle((bytes, cause) -> {
            if (cause != null) {
                FlotillaException failure = Await.unwrap(cause);
                throw new FlotillaException.Unavailable(
                        isWrite ? failure.outcome() : Outcome.NOT_APPLIED,
                        "the servers' own group does not answer: " + failure.getMessage(),
                        failure);
            }
            return Json.decode(bytes, ServiceState.class);
        });
    }

    ServiceState merge(ServiceState other) {
        boolean replaces = other.removedVersion != null
                ? other.removedVersion > Objects.requireNonNullElse(removedVersion, 0L)
                : other.removed.containsAll(removed) && other.removed.size() > removed.size();
        Long version = other.removedVersion != null ? other.removedVersion : nextRemovedVersion();
        return new ServiceState(
                firstGroups >= 0 ? firstGroups : other.firstGroups,
                complete || other.complete,
                firstGroups >= 0 ? backupId : other.backupId,
                Math.max(requiredVersion, other.requiredVersion),
                replaces ? other.removed.stream().sorted().toList() : removed,
                cluster != null ? cluster : other.cluster,
                replaces ? version : removedVersion);
    }

    private @Nullable Long nextRemovedVersion() {
        return cluster == null ? null : Objects.requireNonNullElse(removedVersion, 0L) + 1;
    }

    private static final class Machine implements StateMachine {
        private ServiceState state = EMPTY;

        @Override
        public Result update(Command command) {
            try {
                state = state.merge(Json.decode(command.copyBytes(), ServiceState.class));
            } catch (FlotillaException.InvalidRequest e) {
                // Only a stray proposal of the application is malformed, and every replica ignores it alike.
            }
            return Result.of(Json.encode(state));
        }

        @Override
        public Object lookup(Object query) {
            return Json.encode(state);
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
            out.write(Json.encode(state));
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            state = Json.decode(in.readAllBytes(), ServiceState.class);
        }
    }
}
