package io.flotilla.example.chaos.fault;

import io.flotilla.example.chaos.Deployment;
import io.flotilla.example.kv.demo.NodeProcess;
import java.io.IOException;
import java.util.Random;

/**
 * Fills the last node's file system, and later frees it. Half the time, the node is restarted on the full disk. It is
 * always restarted after the space is freed, although it does not need that: the restart discards the writes that its
 * state machine held in memory, so it must recover them from its log.
 */
final class DiskFull implements Fault<Deployment> {
    @Override
    public String kind() {
        return "disk_full";
    }

    @Override
    public String skipReason(Deployment deployment) {
        return deployment.mountFailure();
    }

    @Override
    public String inject(Deployment deployment, Random random) throws IOException {
        int victim = deployment.size() - 1;
        deployment.disk().fillUp();
        boolean restarted = random.nextBoolean();
        if (restarted) {
            deployment.node(victim).kill();
            deployment.start(deployment.node(victim));
        }
        return "disk full at " + deployment.node(victim).id()
                + (restarted ? ", then SIGKILL and restart on the full disk" : "");
    }

    @Override
    public void heal(Deployment deployment) throws IOException {
        NodeProcess node = deployment.node(deployment.size() - 1);
        deployment.disk().free();
        node.kill();
        deployment.start(node);
    }
}
