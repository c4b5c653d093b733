package io.flotilla.example.tutorial;

import static io.flotilla.Blocking.await;

import io.flotilla.NodeHost;
import io.flotilla.client.SessionCommand;
import java.time.Duration;

/** Restarts two of the hosts after {@link Crash}, and submits one command on both. */
public final class Recover {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private Recover() {}

    /** Keeps its data under {@code data} in the working directory. */
    public static void main(String[] args) throws InterruptedException {
        try (NodeHost b = Hosts.startMember("b", 2);
                NodeHost c = Hosts.startMember("c", 3)) {
            System.out.println("after the crash: " + await(b.read(1, "total", TIMEOUT)));
            writeOnce(b, c);
        }
    }

    private static void writeOnce(NodeHost b, NodeHost c) throws InterruptedException {
        SessionCommand command = await(b.sessions().prepare(1, new byte[] {7}, TIMEOUT));
        await(b.propose(command, TIMEOUT));
        await(c.propose(command, TIMEOUT)); // a retry, as after a lost response
        System.out.println("after two attempts: " + await(c.read(1, "total", TIMEOUT)));
    }
}
