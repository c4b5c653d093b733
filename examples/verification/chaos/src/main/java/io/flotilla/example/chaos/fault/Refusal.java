package io.flotilla.example.chaos.fault;

import io.flotilla.engine.identity.RefusedHosts;
import io.flotilla.example.chaos.fault.Fault.Violation;
import io.flotilla.example.kv.demo.NodeClient;
import java.io.IOException;
import java.util.Collection;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/**
 * Checks that every other node refuses a wiped node, which may have sent any of them a vote or an acknowledgement. The
 * wiped node quotes the refusals in {@code /readyz}. Being unready is not enough, because a hung node is unready too.
 */
final class Refusal {
    private final String id;
    /** Nodes whose refusal has not been seen yet. */
    private final TreeSet<String> missing;

    private String last = "nothing";

    /** Requests the wiped node's {@code /readyz}. */
    @FunctionalInterface
    interface Probe {
        NodeClient.Reply send() throws IOException;
    }

    /**
     * @param id the wiped node
     * @param others all other nodes
     */
    Refusal(String id, Collection<String> others) {
        this.id = id;
        this.missing = new TreeSet<>(others);
    }

    /**
     * Polls until every other node has refused the wiped one.
     *
     * @param again pauses, and returns whether to poll again
     * @throws Violation if the node is ready, or a refusal is still missing when polling ends
     */
    void await(Probe question, BooleanSupplier again) throws Violation {
        do {
            try {
                check(question.send());
            } catch (IOException e) {
                last = "no response: " + e.getMessage();
            }
        } while (!missing.isEmpty() && again.getAsBoolean());
        if (!missing.isEmpty()) {
            throw new Violation("node " + id + " was wiped, and " + String.join(" and ", missing)
                    + " did not refuse it in time; last response: " + last);
        }
    }

    private void check(NodeClient.Reply reply) throws Violation {
        if (reply.status() == 200) {
            throw new Violation("node " + id + " was wiped but reports ready");
        }
        last = reply.text();
        missing.removeIf(other -> last.contains(other + ": " + RefusedHosts.describeAnyNewStore(id)));
    }
}
