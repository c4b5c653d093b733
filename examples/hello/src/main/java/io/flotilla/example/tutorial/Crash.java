package io.flotilla.example.tutorial;

import static io.flotilla.Blocking.await;

import io.flotilla.NodeHost;
import java.time.Duration;
import java.util.List;

/** Writes to a group on three hosts, and ends the process without closing them. */
public final class Crash {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private Crash() {}

    /** Keeps its data under {@code data} in the working directory. */
    public static void main(String[] args) throws InterruptedException {
        NodeHost a = Hosts.startMember("a", 1);
        NodeHost b = Hosts.startMember("b", 2);
        NodeHost c = Hosts.startMember("c", 3);
        for (NodeHost host : List.of(a, b, c)) {
            await(host.ready(1, TIMEOUT));
        }
        await(a.propose(1, new byte[] {5}, TIMEOUT));
        System.out.println("total on c: " + await(c.read(1, "total", TIMEOUT)));

        Runtime.getRuntime().halt(0);
    }
}
