package io.flotilla.example.chaos.fault;

import io.flotilla.example.chaos.Deployment;
import java.util.ArrayList;
import java.util.List;

/** The catalogue of faults. */
public final class Faults {
    private Faults() {}

    /** One fault of each kind. */
    public static List<Fault<Deployment>> all() {
        List<Fault<Deployment>> faults =
                new ArrayList<>(List.of(new Kill(), new Pause(), new Slow(), new Reset(), new DiskFull(), new Wipe()));
        for (Partition.Shape shape : Partition.Shape.values()) {
            faults.add(new Partition(shape));
        }
        return faults;
    }

    /** The faults that still work when all links to a node share one proxy. */
    public static List<Fault<Deployment>> forSharedLinks(boolean mayStopNodes) {
        List<Fault<Deployment>> faults = new ArrayList<>(List.of(new Slow(), new Reset(), new Unreachable()));
        if (mayStopNodes) {
            faults.addAll(List.of(new Kill(), new Pause()));
        }
        return faults;
    }

    /** Each shape of partition, and as many kills. */
    public static List<Fault<Deployment>> killsAndPartitions() {
        List<Fault<Deployment>> faults = new ArrayList<>();
        for (Partition.Shape shape : Partition.Shape.values()) {
            faults.add(new Partition(shape));
            faults.add(new Kill());
        }
        return faults;
    }

    /** The same faults, injected while replicas are moving. */
    public static List<Fault<Deployment>> duringMoves(List<Fault<Deployment>> faults) {
        return faults.stream().<Fault<Deployment>>map(DuringMoves::new).toList();
    }
}
