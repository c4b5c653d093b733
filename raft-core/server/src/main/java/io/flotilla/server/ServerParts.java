package io.flotilla.server;

import io.flotilla.NodeHost;
import io.flotilla.config.NodeHostConfig;
import java.util.List;

/** The parts that the classes of one server share. */
record ServerParts(
        ServerSettings settings,
        NodeHostConfig config,
        NodeHost host,
        ServerResolver resolver,
        List<ServerExtension> extensions) {
    String id() {
        return settings.id();
    }

    /** Creates the daemon threads of one job. */
    Thread newThread(String job, Runnable task) {
        Thread thread = new Thread(task, "flotilla-" + id() + "-" + job);
        thread.setDaemon(true);
        return thread;
    }
}
