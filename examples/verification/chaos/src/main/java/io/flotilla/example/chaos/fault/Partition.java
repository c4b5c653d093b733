package io.flotilla.example.chaos.fault;

import io.flotilla.example.chaos.Deployment;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/** A network partition in one of five shapes. */
final class Partition implements Fault<Deployment> {
    private final Shape shape;

    /** Which links are cut. The nodes are in random order. */
    enum Shape {
        /** One node is isolated. */
        ISOLATE {
            @Override
            void cut(Deployment deployment, List<Integer> nodes) {
                for (int i = 1; i < nodes.size(); i++) {
                    deployment.partition(nodes.get(0), nodes.get(i));
                }
            }
        },
        /** Two halves that cannot reach each other. */
        HALVES {
            @Override
            void cut(Deployment deployment, List<Integer> nodes) {
                for (int i = 0; i < nodes.size() / 2; i++) {
                    for (int j = nodes.size() / 2; j < nodes.size(); j++) {
                        deployment.partition(nodes.get(i), nodes.get(j));
                    }
                }
            }
        },
        /** Two halves that are connected only through the last node. */
        BRIDGE {
            @Override
            void cut(Deployment deployment, List<Integer> nodes) {
                int last = nodes.size() - 1;
                for (int i = 0; i < last / 2; i++) {
                    for (int j = last / 2; j < last; j++) {
                        deployment.partition(nodes.get(i), nodes.get(j));
                    }
                }
            }
        },
        /** One node receives but cannot send. */
        ONE_WAY {
            @Override
            void cut(Deployment deployment, List<Integer> nodes) {
                for (int i = 1; i < nodes.size(); i++) {
                    deployment.link(nodes.get(0), nodes.get(i)).cut();
                }
            }
        },
        /** Each node receives only from its predecessor, in a ring. */
        RING {
            @Override
            void cut(Deployment deployment, List<Integer> nodes) {
                for (int i = 0; i < nodes.size(); i++) {
                    for (int j = 0; j < nodes.size(); j++) {
                        if (j != i && j != (i + 1) % nodes.size()) {
                            deployment.link(nodes.get(i), nodes.get(j)).cut();
                        }
                    }
                }
            }
        };

        abstract void cut(Deployment deployment, List<Integer> nodes);
    }

    Partition(Shape shape) {
        this.shape = shape;
    }

    @Override
    public String kind() {
        return "partition_" + shape.name().toLowerCase(java.util.Locale.ROOT);
    }

    @Override
    public String inject(Deployment deployment, Random random) {
        List<Integer> nodes = new ArrayList<>();
        for (int i = 0; i < deployment.size(); i++) {
            nodes.add(i);
        }
        Collections.shuffle(nodes, random);
        shape.cut(deployment, nodes);
        List<String> cut = new ArrayList<>();
        for (int i : nodes) {
            for (int j : nodes) {
                if (i != j && deployment.link(i, j).isCut()) {
                    cut.add(deployment.link(i, j).name());
                }
            }
        }
        return "partition, cut: " + String.join(" ", cut);
    }

    @Override
    public void heal(Deployment deployment) {
        deployment.heal();
    }
}
