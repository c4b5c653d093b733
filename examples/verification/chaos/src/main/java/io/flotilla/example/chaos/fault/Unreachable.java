package io.flotilla.example.chaos.fault;

import io.flotilla.example.chaos.Deployment;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Cuts all links to one node, which can still send. It lasts long enough to check that node's readiness probe. */
final class Unreachable implements Fault<Deployment> {
    private static final long SHORTEST_SECONDS = 12;

    private long untilNs;

    @Override
    public String kind() {
        return "unreachable";
    }

    @Override
    public String inject(Deployment deployment, Random random) {
        int victim = random.nextInt(deployment.size());
        for (int i = 0; i < deployment.size(); i++) {
            if (i != victim) {
                deployment.link(i, victim).cut();
            }
        }
        untilNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(SHORTEST_SECONDS);
        return "no traffic to " + deployment.node(victim).id() + " for at least " + SHORTEST_SECONDS + " s";
    }

    @Override
    public void heal(Deployment deployment) {
        while (System.nanoTime() - untilNs < 0 && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(untilNs - System.nanoTime());
        }
        deployment.heal();
    }
}
