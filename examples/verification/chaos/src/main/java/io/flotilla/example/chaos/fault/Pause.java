package io.flotilla.example.chaos.fault;

import io.flotilla.example.chaos.Deployment;
import java.io.IOException;
import java.util.Random;

/** Freezes a node with SIGSTOP, and resumes it with SIGCONT. */
final class Pause implements Fault<Deployment> {
    private int victim;

    @Override
    public String kind() {
        return "pause";
    }

    @Override
    public String inject(Deployment deployment, Random random) throws IOException {
        victim = random.nextInt(deployment.size());
        deployment.node(victim).signal("STOP");
        return "SIGSTOP to " + deployment.node(victim).id();
    }

    @Override
    public void heal(Deployment deployment) throws IOException {
        deployment.node(victim).signal("CONT");
    }
}
