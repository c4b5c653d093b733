package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.NamedGroups;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/** Reads the names of a cluster's groups. Methods block. */
record GroupNames(NamedGroups names) {
    /** Returns all names by group id. After a repair, it needs an answer of all servers. */
    SortedMap<Long, String> byId(Duration timeout) {
        SortedMap<Long, String> all = new TreeMap<>();
        try {
            for (String after = ""; ; ) {
                List<NamedGroups.Entry> page = Await.get(names.list("", after, NamedGroups.MAX_PAGE, timeout));
                page.forEach(entry -> all.put(entry.groupId(), entry.name()));
                if (page.size() < NamedGroups.MAX_PAGE) {
                    return all;
                }
                after = page.get(page.size() - 1).name();
            }
        } catch (FlotillaException.Unsupported e) {
            return all; // a server of release 0.12 takes part, so there are none
        }
    }

    /** The name's present group; empty if it has none. */
    OptionalLong idOf(String name, Duration timeout) {
        try {
            return OptionalLong.of(Await.get(names.idOf(name, timeout)));
        } catch (FlotillaException.UnknownGroup e) {
            return OptionalLong.empty();
        }
    }
}
