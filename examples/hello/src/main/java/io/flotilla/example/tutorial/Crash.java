package io.flotilla.example.tutorial;

import io.flotilla.NodeHost;
import java.time.Duration;
import java.util.List;

/** Writes to a group on three hosts, and ends the process without closing them. */
public final class Crash {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private Crash() {}

    /** Keeps its data under {@code data} in the working directory. */
    public static void main(String[] args) {
        NodeHost a = Hosts.startMember("a", 1);
        NodeHost b = Hosts.startMember("b", 2);
        NodeHost c = Hosts.startMember("c", 3);
        List.of(a, b, c).forEach(host -> host.ready(1, TIMEOUT).join());
        a.propose(1, new byte[] {5}, TIMEOUT).join();
        System.out.println("total on c: " + c.read(1, "total", TIMEOUT).join());

        Runtime.getRuntime().halt(0);
    }
}
