package io.flotilla.example.kv.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.GroupInfo;
import io.flotilla.Outcome;
import io.flotilla.example.kv.api.KvService;
import io.flotilla.example.kv.api.MemberChange;
import io.flotilla.example.kv.store.KvCommand;
import io.flotilla.example.kv.store.KvValue;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What each path does.
 *
 * <pre>
 *   GET    /raft/key?key=K[&amp;sync=true][&amp;raw=true]   {"value": text or null, "revision": n}; raw: the bytes alone, 404 if absent
 *   POST   /raft/key?key=K&amp;val=V                    "OK"; parameters in the query or a form body
 *   DELETE /raft/key?key=K                          "OK"
 *   GET    /raft/info                               an array with an object per group
 *   GET    /raft/members                            what a host has to know to join: {"deployment","groups","hosts"}
 *   POST   /raft/join?addr=HOST:PORT[&amp;host=ID]      202 "waits for ID"; "OK" once that host has a vote in every group
 *   DELETE /raft/del?addr=HOST:PORT or host=ID      202 "ID is leaving"; "OK" once it is a member of none
 *   POST   /raft/cancel                             "OK" once no membership change is pending
 *   POST   /raft/resume?group=N                     "OK" once this host's replica of a group that failed has started again
 *   GET    /healthz                                 200 while the process serves HTTP
 *   GET    /readyz                                  200 while every group can be read and written here
 * </pre>
 *
 * <p>HEAD is GET without the body. Parameters that a path does not know are refused, but for paths that take none.
 */
final class Router {
    private final KvService service;

    Router(KvService service) {
        this.service = service;
    }

    /** Answers a request; never throws, and the future never fails. */
    CompletableFuture<Answer> answer(Request request) {
        try {
            return switch (request.path()) {
                case "/raft/key" -> key(request);
                case "/raft/info" -> readOnly(request, () -> Answer.ok(info()));
                case "/raft/members" ->
                    readOnly(request, () -> Answer.ok(service.deployment().fields()));
                case "/raft/join" -> join(request);
                case "/raft/del" -> remove(request);
                case "/raft/cancel" -> cancel(request);
                case "/raft/resume" -> resume(request);
                case "/healthz" -> readOnly(request, () -> Answer.ok("OK"));
                case "/readyz" -> readOnly(request, this::readiness);
                default ->
                    throw new BadRequestException(
                            404,
                            "unknown path " + request.path()
                                    + "; valid paths: /raft/key, /raft/info, /raft/members, /raft/join, /raft/del, "
                                    + "/raft/cancel, /raft/resume, /healthz, /readyz");
            };
        } catch (BadRequestException | RuntimeException e) {
            return CompletableFuture.completedFuture(Failures.ofRead(e)); // nothing was begun
        }
    }

    private CompletableFuture<Answer> key(Request request) throws BadRequestException {
        return switch (request.method()) {
            case "GET", "HEAD" -> get(request.parameters().only("key", "sync", "raw"));
            case "POST" -> post(request.parameters().only("key", "val"));
            case "DELETE" -> delete(request.parameters().only("key"));
            default -> throw wrongMethod(request, "GET, HEAD, POST, DELETE");
        };
    }

    private CompletableFuture<Answer> get(Parameters parameters) throws BadRequestException {
        byte[] key = keyOf(parameters);
        boolean raw = parameters.isTrue("raw");
        return service.get(key, parameters.isTrue("sync"))
                .handle((value, failure) -> failure != null ? Failures.ofRead(failure) : value(value, raw));
    }

    private CompletableFuture<Answer> post(Parameters parameters) throws BadRequestException {
        byte[] key = keyOf(parameters);
        byte[] value = parameters.require("val");
        if (value.length > KvCommand.MAX_VALUE_BYTES) {
            throw new BadRequestException(
                    413,
                    "a value of " + value.length + " bytes is too long; at most " + KvCommand.MAX_VALUE_BYTES
                            + " are allowed");
        }
        return written(service.put(key, value));
    }

    private CompletableFuture<Answer> delete(Parameters parameters) throws BadRequestException {
        return written(service.delete(keyOf(parameters)));
    }

    private CompletableFuture<Answer> join(Request request) throws BadRequestException {
        if (!request.method().equals("POST")) {
            throw wrongMethod(request, "POST");
        }
        HostParameters host = HostParameters.of(request.parameters().only("addr", "host", "store"));
        return changed(service.join(host.requiredAddress(), host.id(), host.store()));
    }

    private CompletableFuture<Answer> remove(Request request) throws BadRequestException {
        if (!request.method().equals("DELETE")) {
            throw wrongMethod(request, "DELETE");
        }
        HostParameters host = HostParameters.of(request.parameters().only("addr", "host", "store"));
        if ((host.address() == null) == (host.id() == null)) {
            throw new BadRequestException("give exactly one of the parameters \"addr\" and \"host\"");
        }
        return changed(service.remove(host.address(), host.id()));
    }

    private CompletableFuture<Answer> cancel(Request request) throws BadRequestException {
        if (!request.method().equals("POST")) {
            throw wrongMethod(request, "POST");
        }
        if (!request.parameters().isEmpty()) {
            throw new BadRequestException("/raft/cancel takes no parameters; it cancels all pending changes");
        }
        return changed(service.cancel());
    }

    private CompletableFuture<Answer> resume(Request request) throws BadRequestException {
        if (!request.method().equals("POST")) {
            throw wrongMethod(request, "POST");
        }
        String group = new String(request.parameters().only("group").require("group"), UTF_8);
        try {
            return service.resume(Long.parseLong(group))
                    .handle((nothing, failure) -> failure != null ? Failures.ofWrite(failure) : Answer.DONE);
        } catch (NumberFormatException e) {
            throw new BadRequestException("parameter \"group\" must be the number of a group, not \"" + group + "\"");
        }
    }

    private static CompletableFuture<Answer> changed(CompletableFuture<MemberChange> change) {
        return change.handle((found, failure) -> failure != null ? Failures.ofWrite(failure) : answer(found));
    }

    private static Answer answer(MemberChange change) {
        return switch (change.state()) {
            case DONE -> Answer.ok(change.words(), change.detail());
            case UNDER_WAY -> Answer.accepted(change.words(), change.detail());
            case CONFLICT -> Answer.error(409, change.words(), Outcome.NOT_APPLIED);
            case UNKNOWN -> Answer.error(404, change.words(), Outcome.NOT_APPLIED);
        };
    }

    private static CompletableFuture<Answer> written(CompletableFuture<Long> write) {
        return write.handle((index, failure) -> failure != null ? Failures.ofWrite(failure) : Answer.DONE);
    }

    private static Answer value(KvValue found, boolean raw) {
        byte[] bytes = found.value();
        if (raw) {
            return bytes == null ? Answer.ABSENT : Answer.raw(bytes);
        }
        Map<String, @Nullable Object> result = new LinkedHashMap<>();
        result.put("value", bytes == null ? null : new String(bytes, UTF_8));
        result.put("revision", found.revision());
        return Answer.ok(result);
    }

    private Answer readiness() {
        String reason = service.notReady();
        String warnings = String.join("; ", service.warnings());
        if (reason.isEmpty()) {
            return Answer.ok("OK", warnings);
        }
        return Answer.error(503, warnings.isEmpty() ? reason : reason + "\n" + warnings, Outcome.NOT_APPLIED);
    }

    /** The fields of the model under its names, and more of ours. */
    private List<Map<String, Object>> info() {
        Map<String, String> addresses = service.addresses();
        List<Map<String, Object>> groups = new ArrayList<>();
        for (GroupInfo group : service.groups()) {
            Map<String, Object> fields = new LinkedHashMap<>();
            fields.put("ClusterId", group.groupId());
            fields.put("ConfigChangeId", group.membershipIndex());
            fields.put("Nodes", members(group.membership().voters(), addresses));
            fields.put("Observers", members(group.membership().learners(), addresses));
            fields.put("Members", roles(group, addresses));
            fields.put("LeaderId", group.leader().replicaId());
            fields.put("LeaderValid", group.leader().isKnown());
            fields.put("LeaderHost", group.leader().hostId());
            fields.put("ReplicaId", group.replicaId());
            fields.put("Role", group.role());
            fields.put("Term", group.leader().term());
            fields.put("LastIndex", group.lastIndex());
            fields.put("CommitIndex", group.commitIndex());
            fields.put("AppliedIndex", group.appliedIndex());
            fields.put("Status", group.status());
            groups.add(fields);
        }
        return groups;
    }

    private static Map<String, String> members(SortedMap<Long, String> hosts, Map<String, String> addresses) {
        Map<String, String> members = new LinkedHashMap<>();
        hosts.forEach(
                (replicaId, hostId) -> members.put(Long.toString(replicaId), addresses.getOrDefault(hostId, hostId)));
        return members;
    }

    private static List<Map<String, Object>> roles(GroupInfo group, Map<String, String> addresses) {
        List<Map<String, Object>> members = new ArrayList<>();
        group.membership().members().forEach((replicaId, member) -> {
            Map<String, Object> fields = new LinkedHashMap<>();
            fields.put("ReplicaId", replicaId);
            fields.put("Host", member.hostId());
            fields.put("Address", addresses.getOrDefault(member.hostId(), member.address()));
            fields.put("Role", member.role().words());
            fields.put("Becomes", member.target().words());
            Long matched = group.matched().get(replicaId);
            if (matched != null) {
                fields.put("MatchIndex", matched);
            }
            members.add(fields);
        });
        return members;
    }

    private static byte[] keyOf(Parameters parameters) throws BadRequestException {
        byte[] key = parameters.require("key");
        KvService.checkKey(key);
        return key;
    }

    private static CompletableFuture<Answer> readOnly(Request request, Supplier<Answer> answer)
            throws BadRequestException {
        if (!request.method().equals("GET") && !request.method().equals("HEAD")) {
            throw wrongMethod(request, "GET, HEAD");
        }
        return CompletableFuture.completedFuture(answer.get());
    }

    private static BadRequestException wrongMethod(Request request, String allowed) {
        return BadRequestException.wrongMethod(request.method(), request.path(), allowed);
    }
}
