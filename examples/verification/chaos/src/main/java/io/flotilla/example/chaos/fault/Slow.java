package io.flotilla.example.chaos.fault;

import io.flotilla.example.chaos.Deployment;
import java.util.Random;

/** Delays some links by up to 400 ms each, which can exceed the heartbeat interval but not the election timeout. */
final class Slow implements Fault<Deployment> {
    private static final int MAX_DELAY_MS = 400;

    @Override
    public String kind() {
        return "slow";
    }

    @Override
    public String inject(Deployment deployment, Random random) {
        for (int i = 0; i < deployment.size(); i++) {
            for (int j = 0; j < deployment.size(); j++) {
                if (i != j && random.nextBoolean()) {
                    deployment.link(i, j).slow(1 + random.nextInt(MAX_DELAY_MS));
                }
            }
        }
        return "slow links, each at most " + MAX_DELAY_MS + " ms";
    }

    @Override
    public void heal(Deployment deployment) {
        deployment.heal();
    }
}
