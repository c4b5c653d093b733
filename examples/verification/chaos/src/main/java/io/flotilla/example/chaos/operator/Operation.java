package io.flotilla.example.chaos.operator;

import io.flotilla.example.chaos.Deployment;
import io.flotilla.example.infrastructure.Directories;
import io.flotilla.example.kv.demo.NodeProcess;
import java.io.IOException;

/** One task of an operator. It uses only the commands and {@code /readyz}, and blocks until it is done. */
enum Operation {
    /** Removes a node and stops it, then adds it again with an empty directory. */
    REMOVE_AND_ADD(true) {
        @Override
        void run(Deployment deployment, NodeProcess node) throws IOException {
            Commands.runUntilSuccess(deployment, "remove", node.id());
            replaceDisk(deployment, node);
        }
    },
    WIPE(true) {
        @Override
        void run(Deployment deployment, NodeProcess node) throws IOException {
            replaceDisk(deployment, node);
        }
    },
    /** Wipes a second node as soon as the first is ready, which loses data if the first reports ready too early. */
    WIPE_TWO(true) {
        @Override
        void run(Deployment deployment, NodeProcess node) throws IOException {
            replaceDisk(deployment, node);
            replaceDisk(deployment, deployment.node(node.equals(deployment.node(0)) ? 1 : 0));
        }
    },
    ROLLING_RESTART(true) {
        @Override
        void run(Deployment deployment, NodeProcess first) throws IOException {
            for (int i = 0; i < deployment.size(); i++) {
                deployment.node(i).signal("TERM");
                deployment.node(i).awaitExit();
                deployment.start(deployment.node(i));
                deployment.node(i).awaitReady(READY_SECONDS);
            }
        }
    },
    DRAIN(false) {
        @Override
        void run(Deployment deployment, NodeProcess node) throws IOException {
            Commands.runUntilSuccess(deployment, "drain", node.id());
            Commands.runUntilSuccess(deployment, "drain", "--undo", node.id());
        }
    },
    BACKUP(false) {
        @Override
        void run(Deployment deployment, NodeProcess node) throws IOException {
            String file = deployment.directory().resolve("backup.fkvb").toString();
            Commands.runUntilSuccess(deployment, "backup", file);
            Commands.runOnce(deployment, "verify", file);
        }
    },
    CHECK(false) {
        @Override
        void run(Deployment deployment, NodeProcess node) throws IOException {
            Commands.runUntilSuccess(deployment, "check");
        }
    };

    private static final long READY_SECONDS = 120;

    /** Whether this operation stops and starts nodes. If so, a concurrent fault must not stop any. */
    final boolean controlsProcesses;

    Operation(boolean controlsProcesses) {
        this.controlsProcesses = controlsProcesses;
    }

    /** @throws IOException if it fails, or does not finish in time */
    abstract void run(Deployment deployment, NodeProcess node) throws IOException;

    private static void replaceDisk(Deployment deployment, NodeProcess node) throws IOException {
        node.kill();
        Directories.removeOrWarn(node.dataDir());
        deployment.start(node);
        node.awaitReady(READY_SECONDS);
    }
}
