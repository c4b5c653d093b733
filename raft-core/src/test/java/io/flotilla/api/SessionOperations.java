package io.flotilla.api;

import static io.flotilla.api.ListMachines.HEADER_BYTES;
import static io.flotilla.api.ModelledCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException.Busy;
import io.flotilla.FlotillaException.InvalidRequest;
import io.flotilla.FlotillaException.PayloadTooBig;
import io.flotilla.FlotillaException.SessionExpired;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.client.Session;
import io.flotilla.client.SessionCommand;
import io.flotilla.config.Limits;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Client sessions. {@link InFlightWrites} also uses them during faults. */
final class SessionOperations {
    static final List<Operation> ALL = List.of(
            new Operation("session write", 5, step -> write(step, usable(step))),
            new Operation("prepare", 2, step -> usable(step).prepare(step.cluster.nextCommandId())),
            new Operation("propose on two hosts", 6, SessionOperations::proposeTwice),
            new Operation("repeat", 10, SessionOperations::repeat),
            new Operation("repeat after a timeout", 3, SessionOperations::repeatAfterTimeout),
            new Operation("close session", 2, SessionOperations::close),
            new Operation("invalid session calls", 2, SessionOperations::invalidCalls));

    private SessionOperations() {}

    static SessionModel open(Step step, String host) {
        Session session = step.cluster.await(step.on(host, "openSession").openSession(step.group.id, TIMEOUT));
        assertThat(session.groupId()).isEqualTo(step.group.id);
        SessionModel model = new SessionModel(step.cluster, step.group, host, session);
        step.group.sessions.add(model);
        return model;
    }

    private static SessionModel usable(Step step) {
        List<SessionModel> usable =
                step.group.sessions.stream().filter(SessionModel::isUsable).toList();
        return usable.isEmpty() ? open(step, step.proposer()) : step.pick(usable);
    }

    static void write(Step step, SessionModel model) {
        int id = step.cluster.nextCommandId();
        step.on(model.host, "propose " + id + " in a session");
        byte[] payload = SessionModel.payload(model.register(id));
        CompletableFuture<ProposalResult> call = model.session.propose(payload, TIMEOUT);
        Arrays.fill(payload, (byte) 0); // the call has copied the payload
        DataOperations.commit(step.group, id, step.cluster.await(call));
    }

    /** Without a leader change the result is cached, so both callers must get it. */
    private static void proposeTwice(Step step) {
        SessionModel model = usable(step);
        int id = step.cluster.nextCommandId();
        SessionCommand command = model.prepare(id);
        CompletableFuture<ProposalResult> elsewhere = step.on(
                        step.proposer(), "propose " + id + ", also on " + model.host)
                .propose(command, TIMEOUT);
        ProposalResult result = step.cluster.await(model.session.propose(command, TIMEOUT));
        DataOperations.commit(step.group, id, result);
        assertThat(step.cluster.await(elsewhere).index()).isEqualTo(result.index());
        SessionModel.checkAnswer(step.cluster, step.group, id, elsewhere);
    }

    private static void repeat(Step step) {
        SessionModel model = step.pick(step.group.sessions);
        model.repeat(step.pick(List.copyOf(model.prepared.keySet())), step.proposer());
        assertThat(step.cluster.read(step.group, step.member())).isEqualTo(step.group.data);
    }

    private static void repeatAfterTimeout(Step step) {
        SessionModel model = usable(step);
        int id = step.cluster.nextCommandId();
        SessionCommand command = model.prepare(id);
        String host = step.proposer();
        CompletableFuture<ProposalResult> call =
                step.on(host, "propose " + id + " within 1 ms").propose(command, Duration.ofMillis(1));
        if (!step.cluster.succeeds(call)) {
            assertThat(step.cluster.failure(() -> call).outcome()).isEqualTo(Outcome.UNKNOWN);
        }
        model.repeat(id, step.proposer());
    }

    private static void close(Step step) {
        SessionModel model = usable(step);
        model.prepare(step.cluster.nextCommandId()); // must never be applied
        step.on(model.host, "close a session twice");
        step.cluster.await(model.session.close(TIMEOUT));
        step.cluster.await(model.session.close(TIMEOUT));
        model.closed = true;
        step.cluster.assertRefused(SessionExpired.class, () -> model.session.propose(new byte[HEADER_BYTES], TIMEOUT));
        step.cluster.assertRefused(SessionExpired.class, () -> model.session.prepare(new byte[HEADER_BYTES]));
        model.repeatAll(step.proposer());
    }

    private static void invalidCalls(Step step) {
        ModelledCluster cluster = step.cluster;
        SessionCommand foreign = usable(step).prepare(cluster.nextCommandId());
        SessionModel model = open(step, step.proposer());
        Session session = model.session;
        cluster.assertRefused(InvalidRequest.class, () -> session.propose(foreign, TIMEOUT));
        cluster.assertRefused(
                InvalidRequest.class, () -> SessionCommand.fromBytes(new byte[step.pick(List.of(0, 8, 50))]));
        cluster.assertRefused(
                PayloadTooBig.class, () -> session.propose(new byte[Limits.MAX_SESSION_PAYLOAD_BYTES + 1], TIMEOUT));
        int id = cluster.nextCommandId();
        CompletableFuture<ProposalResult> oldest = session.propose(model.prepare(id), TIMEOUT);
        for (int i = 1; i < Limits.SESSION_WINDOW; i++) {
            session.prepare(new byte[HEADER_BYTES]);
        }
        cluster.assertRefused(Busy.class, () -> session.propose(new byte[HEADER_BYTES], TIMEOUT));
        DataOperations.commit(step.group, id, cluster.await(oldest));
        cluster.await(session.close(TIMEOUT));
        model.closed = true;
    }
}
