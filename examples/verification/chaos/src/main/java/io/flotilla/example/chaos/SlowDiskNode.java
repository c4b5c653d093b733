package io.flotilla.example.chaos;

import io.flotilla.example.infrastructure.SlowLogStore;
import io.flotilla.example.kv.KvNode;
import io.flotilla.logdb.LmdbLogDb;
import java.util.List;

/** Runs a key-value node whose log commits are slow. */
public final class SlowDiskNode {
    private SlowDiskNode() {}

    /** The first argument is the flush time in milliseconds; the others are the node's. */
    public static void main(String[] arguments) {
        KvNode.launch(
                List.of(arguments).subList(1, arguments.length),
                SlowLogStore.factory(LmdbLogDb.factory(), Integer.parseInt(arguments[0])));
    }
}
