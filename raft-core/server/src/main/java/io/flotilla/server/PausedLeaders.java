package io.flotilla.server;

import io.flotilla.GroupInfo;
import io.flotilla.NodeHost;
import io.flotilla.server.AdminCall.Position;
import io.flotilla.server.AdminCall.Positions;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** The leaders' part of a {@link CommandPause}. Thread safe, and no method blocks. */
record PausedLeaders(NodeHost host, Layers extensions) {
    /** Answers the term and the last index of those groups that this server leads. */
    CompletableFuture<Positions> pause(List<Long> groups) {
        if (!extensions.pauseCommands(groups, CommandPause.LIMIT)) {
            return CompletableFuture.completedFuture(new Positions(null));
        }
        // Each call passes through the group's worker, which has then published its last append.
        return CompletableFuture.allOf(groups.stream()
                        .map(group -> host.ready(group, CommandPause.LIMIT))
                        .toArray(CompletableFuture<?>[]::new))
                .thenApply(ready -> positionsOf(groups));
    }

    AdminCall.Done resume(List<Long> groups) {
        extensions.resumeCommands(groups);
        return new AdminCall.Done();
    }

    private Positions positionsOf(List<Long> groups) {
        SortedMap<Long, Position> positions = new TreeMap<>();
        for (long group : groups) {
            GroupInfo info = host.info(group);
            if (info.leader().replicaId() == info.replicaId()) {
                positions.put(group, new Position(info.leader().term(), info.lastIndex()));
            }
        }
        return new Positions(positions);
    }
}
