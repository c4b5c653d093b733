package io.flotilla.example.chaos.fault;

import io.flotilla.example.chaos.Deployment;
import io.flotilla.example.kv.api.Json;
import io.flotilla.example.kv.demo.NodeClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/** Pins every group to other nodes, and begins a fault while the replicas move. */
record DuringMoves(Fault<Deployment> fault) implements Fault<Deployment> {
    private static final int TIMEOUT_MS = 8_000;
    private static final int MAX_HEAD_START_MS = 800;

    @Override
    public String kind() {
        return fault.kind();
    }

    @Override
    public String skipReason(Deployment deployment) {
        return fault.skipReason(deployment);
    }

    @Override
    public String inject(Deployment deployment, Random random) throws IOException {
        Map<Integer, List<String>> pins = new TreeMap<>();
        for (int group = 0; group < Deployment.GROUPS; group++) {
            List<String> nodes = new ArrayList<>(IntStream.range(0, deployment.size())
                    .mapToObj(i -> deployment.node(i).id())
                    .toList());
            Collections.shuffle(nodes, random);
            pins.put(group, nodes.subList(0, deployment.replicas()));
        }
        String moves = "moves to " + pins;
        try (NodeClient client = new NodeClient(
                deployment.node(random.nextInt(deployment.size())).httpPort(), TIMEOUT_MS)) {
            client.configure("\"pins\":" + Json.write(pins));
        } catch (IOException e) {
            moves = "no new moves (that node has not recovered)";
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(random.nextInt(MAX_HEAD_START_MS)));
        return moves + ", then " + fault.inject(deployment, random);
    }

    @Override
    public void heal(Deployment deployment) throws IOException, Violation {
        fault.heal(deployment);
    }
}
