package io.flotilla.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A set of configurations that drops the dominated ones. */
final class DominanceSet {
    private final Window window;
    /** By a hash of the state and the placed certain CAS steps. Hashes may collide. */
    private final Map<Integer, List<Branch>> alike = new HashMap<>();

    private int size;

    DominanceSet(Window window) {
        this.window = window;
    }

    /** Adds a configuration. Returns false if another one dominates it. */
    boolean add(Branch added) {
        List<Branch> same = alike.computeIfAbsent(window.swapsHash(added), hash -> new ArrayList<>(2));
        for (int i = 0; i < same.size(); i++) {
            if (same.get(i).state() == added.state() && window.dominates(same.get(i), added)) {
                return false;
            }
        }
        int before = same.size();
        same.removeIf(each -> each.state() == added.state() && window.dominates(added, each));
        same.add(added);
        size += same.size() - before;
        return true;
    }

    List<Branch> all() {
        List<Branch> all = new ArrayList<>(size);
        alike.values().forEach(all::addAll);
        return all;
    }
}
