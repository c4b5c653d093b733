package io.flotilla.server;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.server.AdminCall.Request;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;

/**
 * Answers the questions that any reader may ask. Callers share the polls, so monitors cannot keep an administrator
 * waiting. A server that knows no configuration, as after the loss of its disk, passes the question to one that does.
 */
final class StatusCalls {
    private static final int MAX_PAGE = 20_000;

    private final ServerParts server;
    private final ExecutorService threads;
    private final SharedPoll<ClusterStatus.Report> report;
    private final SharedPoll<ClusterStatus> status;
    private final SharedPoll<List<GroupStatus>> groups;
    private final SharedPoll<Optional<String>> member;

    StatusCalls(ServerParts server, StatusPoll poll) {
        this.server = server;
        this.threads = Executors.newCachedThreadPool(task -> server.newThread("status", task));
        this.report = new SharedPoll<>(poll.local()::get, threads);
        this.status = new SharedPoll<>(poll::cluster, threads);
        this.groups = new SharedPoll<>(poll::groups, threads);
        this.member = new SharedPoll<>(this::findMember, threads);
    }

    CompletableFuture<ClusterStatus.Report> report() {
        return report.get();
    }

    CompletableFuture<ClusterStatus> status(Request request) {
        return answer(AdminCall.STATUS, request, status::get)
                .thenApply(found -> found.servers().stream()
                                        .anyMatch(each -> each.id().equals(server.id()))
                                || found.answeredBy().equals(server.id())
                        ? found
                        : found.withProblem(Problem.ofHost(
                                ProblemKind.SERVER_NOT_JOINED,
                                server.id(),
                                "server " + server.id() + " has not joined yet; its log says what it waits for")));
    }

    CompletableFuture<AdminCall.Groups> groups(Request request) {
        return answer(
                AdminCall.GROUPS,
                request,
                () -> groups.get()
                        .thenApply(all -> new AdminCall.Groups(all.stream()
                                .filter(group -> group.id() >= request.groupId())
                                .limit(Math.max(1, Math.min(request.limit(), MAX_PAGE)))
                                .toList())));
    }

    void close() {
        threads.shutdownNow();
    }

    /** A server that has joined passes nothing on, so a question makes at most one hop. */
    private <R> CompletableFuture<R> answer(AdminCall<R> call, Request request, Supplier<CompletableFuture<R>> own) {
        if (Hello.of(server).configured()) {
            return own.get();
        }

        return member.get()
                .thenCompose(
                        found -> found.map(id -> LargeAnswers.call(server.host(), id, call, request.timeout(), request))
                                .orElseGet(own));
    }

    private Optional<String> findMember() {
        List<String> connected = server.host().info().connections().entrySet().stream()
                .filter(each -> each.getValue().connected())
                .map(Map.Entry::getKey)
                .toList();
        return Await.get(Hello.ask(server, connected)).entrySet().stream()
                .filter(each -> each.getValue().configured())
                .map(Map.Entry::getKey)
                .findFirst();
    }
}
