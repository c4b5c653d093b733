package io.flotilla.example.tutorial;

import io.flotilla.NodeHost;
import io.flotilla.client.SessionCommand;
import java.time.Duration;

/** Restarts two of the hosts after {@link Crash}, and submits one command on both. */
public final class Recover {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private Recover() {}

    /** Keeps its data under {@code data} in the working directory. */
    public static void main(String[] args) {
        try (NodeHost b = Hosts.startMember("b", 2);
                NodeHost c = Hosts.startMember("c", 3)) {
            System.out.println("after the crash: " + b.read(1, "total", TIMEOUT).join());
            writeOnce(b, c);
        }
    }

    private static void writeOnce(NodeHost b, NodeHost c) {
        SessionCommand command =
                b.sessions().prepare(1, new byte[] {7}, TIMEOUT).join();
        b.propose(command, TIMEOUT).join();
        c.propose(command, TIMEOUT).join(); // a retry, as after a lost response
        System.out.println("after two attempts: " + c.read(1, "total", TIMEOUT).join());
    }
}
