package io.flotilla.api;

import static io.flotilla.api.ListMachines.HEADER_BYTES;
import static io.flotilla.api.ModelledCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.FlotillaException.ResultUnavailable;
import io.flotilla.FlotillaException.SessionExpired;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.client.Session;
import io.flotilla.client.SessionCommand;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** A client session and its prepared commands, which outlive the host that opened it. */
final class SessionModel {
    final Session session;
    final String host;
    /** The commands that can be repeated, by command id. */
    final Map<Integer, SessionCommand> prepared = new TreeMap<>();
    /** The sequence number of every command, by command id. */
    final Map<Integer, Long> sequences = new TreeMap<>();

    boolean closed;

    private final ModelledCluster cluster;
    private final GroupModel group;
    private final NodeHost node;

    SessionModel(ModelledCluster cluster, GroupModel group, String host, Session session) {
        this.cluster = cluster;
        this.group = group;
        this.host = host;
        this.node = cluster.host(host);
        this.session = session;
    }

    /** Whether the session is open, and its host has not restarted and can reach the group. */
    boolean isUsable() {
        return !closed && cluster.routes(group, host) && cluster.host(host).equals(node);
    }

    /** Records {@code id} as the session's next command, and returns it. */
    int register(int id) {
        sequences.put(id, sequences.size() + 1L);
        return id;
    }

    static byte[] payload(int id) {
        return ListMachines.command(id, HEADER_BYTES, Integer.BYTES);
    }

    SessionCommand prepare(int id) {
        SessionCommand command =
                SessionCommand.fromBytes(session.prepare(payload(register(id))).toBytes());
        assertThat(command.groupId()).isEqualTo(group.id);
        assertThat(command.sequence()).isEqualTo(sequences.get(id));
        prepared.put(id, command);
        return command;
    }

    void repeatAll(String caller) {
        prepared.keySet().forEach(id -> repeat(id, caller));
    }

    void repeat(int id, String caller) {
        SessionCommand command = Objects.requireNonNull(prepared.get(id));
        cluster.log(caller + ": propose " + id + " as " + command);
        CompletableFuture<ProposalResult> call = cluster.host(caller).propose(command, TIMEOUT);
        if (closed) {
            FlotillaException failure = cluster.failure(() -> call);
            assertThat(failure).isInstanceOf(SessionExpired.class);
            assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN);
        } else {
            checkAnswer(cluster, group, id, call);
            if (!cluster.stage.hosts().containsValue(node)) {
                cluster.covered.add("repeat after a restart");
            }
        }
    }

    /** A new command must be applied. A duplicate must return the first result, or report that it was applied. */
    static void checkAnswer(ModelledCluster cluster, GroupModel group, int id, CompletableFuture<ProposalResult> call) {
        if (!group.data.contains(id)) {
            DataOperations.commit(group, id, cluster.await(call));
        } else if (cluster.succeeds(call)) {
            assertThat(call.join().value()).as("position of proposal %d", id).isEqualTo(group.data.indexOf(id) + 1L);
            assertThat(call.join().data()).isEqualTo(ListMachines.resultData(id, Integer.BYTES));
        } else {
            FlotillaException failure = cluster.failure(() -> call);
            assertThat(failure).isInstanceOf(ResultUnavailable.class);
            assertThat(failure.outcome()).isEqualTo(Outcome.APPLIED);
        }
    }
}
