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
        deployment.signal(victim, "STOP");
        return "SIGSTOP to " + deployment.node(victim).id();
    }

    @Override
    public void heal(Deployment deployment) throws IOException {
        deployment.signal(victim, "CONT");
    }
}
