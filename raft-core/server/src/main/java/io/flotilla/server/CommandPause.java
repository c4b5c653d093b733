package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.server.AdminCall.Position;
import io.flotilla.server.AdminCall.Positions;
import io.flotilla.server.AdminCall.Request;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Cuts groups at one point in time, while their leaders append no commands.
 *
 * <p><b>Safety.</b> Each leader reports its term and its last index. Let T be the moment of the last report. Every cut
 * begins after T with a linearizable read, so it has each command that was acknowledged before T. A cut counts only if
 * its replica then has no later term, and has applied no later index. So each of its commands was appended before T.
 * The pause only makes that likely: a pause that ends early fails the check.
 */
final class CommandPause {
    /** A leader ends a pause by itself after this time. */
    static final Duration LIMIT = Duration.ofSeconds(2);

    /**
     * The servers that take part for one group.
     *
     * @param leader empty if the group has none
     * @param cutter keeps the cut
     */
    record Servers(long groupId, String leader, String cutter) {}

    /** The cuts are not one point in time. */
    static final class Missed extends Exception {
        private static final long serialVersionUID = 1;

        /** The server that has failed or was too slow; empty if the cause is another. */
        final String server;

        Missed(String reason) {
            this(reason, "");
        }

        Missed(String reason, String server) {
            super(reason);
            this.server = server;
        }
    }

    private CommandPause() {}

    /** Leaves the cuts on their servers, each named by the prefix and its group id, also after a failure. Blocks.
     *
     * @return false if the service has no pause, so that nothing was cut
     */
    static boolean cutAll(AdminCaller caller, List<Servers> groups, String prefix) throws Missed {
        for (Servers group : groups) {
            if (group.leader.isEmpty()) {
                throw new Missed("group " + group.groupId + " has no leader");
            }
        }
        Map<String, List<Long>> leaders = by(groups, Servers::leader);
        Map<String, List<Long>> cutters = by(groups, Servers::cutter);
        // The search for a route to a server must not lengthen the pause.
        groups.stream()
                .flatMap(group -> List.of(caller.isDirect(group.leader), caller.isDirect(group.cutter)).stream())
                .toList()
                .forEach(Await::get);
        try {
            Map<Long, Position> paused = ask(caller, leaders, AdminCall.PAUSE, "");
            if (paused == null) {
                return false;
            }
            Map<Long, Position> cut = Objects.requireNonNull(ask(caller, cutters, AdminCall.CUT_ALL, prefix));
            for (Servers group : groups) {
                check(group.groupId, paused.get(group.groupId), cut.get(group.groupId));
            }
            return true;
        } finally {
            leaders.forEach((server, ids) -> {
                var unused = caller.on(server, AdminCall.END_PAUSE, Request.ofGroups("", ids), LIMIT);
            });
        }
    }

    /** A position is null if its server has not reported it. */
    static void check(long groupId, @Nullable Position paused, @Nullable Position cut) throws Missed {
        if (paused == null || cut == null || cut.term() > paused.term()) {
            throw new Missed("the leader of group " + groupId + " has changed");
        } else if (cut.index() > paused.index()) {
            throw new Missed("group " + groupId + " was not cut within the pause of 2 s");
        }
    }

    private static Map<String, List<Long>> by(List<Servers> groups, Function<Servers, String> server) {
        return groups.stream()
                .collect(Collectors.groupingBy(
                        server, TreeMap::new, Collectors.mapping(Servers::groupId, Collectors.toList())));
    }

    private static @Nullable Map<Long, Position> ask(
            AdminCaller caller, Map<String, List<Long>> servers, AdminCall<Positions> call, String prefix)
            throws Missed {
        Map<String, CompletableFuture<Positions>> answers = new TreeMap<>();
        servers.forEach(
                (server, ids) -> answers.put(server, caller.on(server, call, Request.ofGroups(prefix, ids), LIMIT)));
        Map<Long, Position> all = new TreeMap<>();
        for (Map.Entry<String, CompletableFuture<Positions>> answer : answers.entrySet()) {
            String server = "server " + answer.getKey();
            try {
                Map<Long, Position> positions = Await.get(answer.getValue()).byGroup();
                if (positions == null) {
                    return null;
                }
                all.putAll(positions);
            } catch (FlotillaException.DeadlineExceeded e) {
                throw new Missed(server + " has not answered within the pause of 2 s", answer.getKey());
            } catch (FlotillaException e) {
                throw new Missed(server + " has failed: " + e.getMessage(), answer.getKey());
            }
        }
        return all;
    }
}
