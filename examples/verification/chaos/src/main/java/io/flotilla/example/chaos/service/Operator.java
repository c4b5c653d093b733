package io.flotilla.example.chaos.service;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Lock;
import java.util.stream.Stream;

/** The procedures that change servers and shards. Each blocks until it is done, and throws if it fails. */
record Operator(ServiceCluster cluster) {
    /** Adds a server, and then removes one that is running. */
    void addAndRemove(ServerProcess added, ServerProcess removed) throws IOException, InterruptedException {
        start(added);
        Tool.repeat(() -> cluster.tool().runProcess("remove", removed.id(), Tool.TIMEOUT));
        removed.stop();
        cluster.forget(removed);
    }

    /** Loses a server permanently, adds another, and removes the lost one. */
    void replaceDead(ServerProcess added, ServerProcess dead) throws IOException {
        dead.loseDisk();
        added.start();
        awaitJoined(added);
        Tool.repeat(() -> cluster.tool().run("remove", dead.id(), Tool.TIMEOUT));
        cluster.forget(dead);
    }

    void wipe(ServerProcess server) throws IOException {
        server.loseDisk();
        cluster.writeSettings(server);
        start(server);
    }

    /**
     * Loses the disks of a majority of some groups, and recovers the other servers. The load pauses until they have
     * every write, so that the history must stay linearizable although a repair may lose writes.
     */
    void loseAndRecover(List<ServerProcess> lost) throws IOException, InterruptedException {
        List<ServerProcess> survivors =
                cluster.members().stream().filter(each -> !lost.contains(each)).toList();
        Lock pause = cluster.calls().writeLock();
        pause.lock();
        try {
            ReminderLoad.awaitMessages(cluster.store().keys().shards());
            Tool.repeat(() -> cluster.tool().run("check", Tool.TIMEOUT), Tool.PROBLEM);
            for (ServerProcess server : lost) {
                server.loseDisk();
                cluster.writeSettings(server);
                // As a supervisor would. Beside a majority, the server would get replicas and so become a survivor.
                if (survivors.size() < lost.size()) {
                    server.start();
                }
            }
            cluster.health().awaitJudgement();
        } finally {
            pause.unlock();
        }
        List<String> recover = new ArrayList<>(List.of("recover", "--force"));
        for (ServerProcess server : survivors) {
            server.stop();
        }
        for (ServerProcess server : lost) {
            server.start();
        }
        for (ServerProcess server : survivors) {
            Tool.Exit inspected = cluster.tool().run("inspect", "--json", "--settings=" + server.settingsFile());
            inspected.requireSuccess();
            String json = inspected.output().substring(inspected.output().indexOf("\n{"));
            recover.add(Files.writeString(cluster.directory().resolve(server.id() + ".json"), json)
                    .toString());
        }
        for (ServerProcess server : survivors) {
            cluster.tool()
                    .run(Stream.concat(recover.stream(), Stream.of("--settings=" + server.settingsFile()))
                            .toArray(String[]::new))
                    .requireSuccess();
            server.start();
        }
        cluster.awaitReady();
    }

    void restartAll() throws IOException, InterruptedException {
        for (ServerProcess server : cluster.members()) {
            // A drain exits with 1 if a killed server keeps the others from taking over.
            Tool.repeat(() -> cluster.tool().run("drain", server.id()), Tool.PROBLEM);
            Tool.repeat(() -> cluster.tool().run("check-stop", server.id()), Tool.RISK);
            server.stop();
            server.start();
            cluster.awaitReady();
        }
    }

    void resize(int groups) throws IOException {
        // The status at the end of a resize has a problem while a killed server leaves a group without a leader.
        Tool.repeat(() -> cluster.tool().run("resize", String.valueOf(groups), Tool.TIMEOUT), Tool.PROBLEM);
    }

    /** Begins a resize, and does not wait for its end. */
    void beginResize(int groups) throws IOException {
        Tool.repeat(
                () -> cluster.tool()
                        .run("resize", String.valueOf(groups), "--timeout=1s")
                        .orBegun(),
                Tool.PROBLEM);
    }

    private void start(ServerProcess server) throws IOException {
        server.start();
        awaitJoined(server);
        cluster.awaitReady();
    }

    private void awaitJoined(ServerProcess server) throws IOException {
        Tool.repeat(() -> cluster.tool().run("status", "--wait", "--ready", server.id(), Tool.TIMEOUT));
    }
}
