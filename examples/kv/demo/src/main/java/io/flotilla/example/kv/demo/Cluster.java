package io.flotilla.example.kv.demo;

import io.flotilla.example.infrastructure.Directories;
import io.flotilla.example.infrastructure.Launcher;
import io.flotilla.example.infrastructure.Ports;
import io.flotilla.example.kv.api.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The three nodes of the demo and their directory. */
final class Cluster {
    private static final int NODES = 3;
    private static final Pattern LEADER = Pattern.compile("\"LeaderId\":(\\d+)");

    private final Path directory;
    private final Launcher<NodeProcess> launcher = new Launcher<>();

    /** Empty if Thrift is disabled. */
    private final List<Integer> thriftPorts;

    /** Chooses free loopback ports. It starts no node. */
    Cluster(Path directory, int groups, boolean thrift) throws IOException {
        this.directory = directory;
        List<Integer> ports = Ports.free((thrift ? 3 : 2) * NODES);
        thriftPorts = ports.subList(2 * NODES, ports.size());
        List<String> members = new ArrayList<>();
        for (int i = 0; i < NODES; i++) {
            members.add("n" + (i + 1) + "=127.0.0.1:" + ports.get(i));
        }
        for (int i = 0; i < NODES; i++) {
            launcher.add(new NodeProcess(
                    "n" + (i + 1), ports.get(NODES + i), ports.get(i), directory, String.join(",", members), groups));
        }
        for (int i = 0; i < thriftPorts.size(); i++) {
            nodes().get(i).with("--thrift.port=" + thriftPorts.get(i));
        }
    }

    /** Returns each node's Thrift port; empty if Thrift is disabled. */
    List<Integer> thriftPorts() {
        return thriftPorts;
    }

    List<NodeProcess> nodes() {
        return launcher.all();
    }

    /** Makes {@link #remove} end a further node. */
    NodeProcess add(NodeProcess node) {
        return launcher.add(node);
    }

    /** The node that leads most groups, as the first node sees it. */
    NodeProcess nodeWithMostLeaders() throws IOException {
        int[] led = new int[NODES + 1];
        try (NodeClient client = new NodeClient(nodes().get(0).httpPort())) {
            Matcher leaders = LEADER.matcher(client.get("/raft/info", true).text());
            while (leaders.find()) {
                int leader = Integer.parseInt(leaders.group(1));
                if (leader <= NODES) {
                    led[leader]++;
                }
            }
        }
        int best = 1;
        for (int i = 2; i <= NODES; i++) {
            best = led[i] > led[best] ? i : best;
        }
        if (led[best] == 0) {
            throw new IOException("no node leads any group");
        }
        return nodes().get(best - 1);
    }

    /** Stops every node and removes the directory. */
    void remove() {
        launcher.close();
        Directories.removeOrWarn(directory);
    }

    /** Writes {@code nodes.json}, with the addresses and the restart command of each node. */
    Path writeNodesJson() throws IOException {
        List<Map<String, Object>> all = new ArrayList<>();
        for (int i = 0; i < NODES; i++) {
            NodeProcess node = nodes().get(i);
            Map<String, Object> one = new LinkedHashMap<>();
            one.put("id", node.id());
            one.put("pid", node.pid());
            one.put("http", "127.0.0.1:" + node.httpPort());
            if (!thriftPorts.isEmpty()) {
                one.put("thrift", "127.0.0.1:" + thriftPorts.get(i));
            }
            one.put("raft", "127.0.0.1:" + node.raftPort());
            one.put("dataDir", node.dataDir().toString());
            one.put("command", node.command());
            all.add(one);
        }
        return Files.writeString(directory.resolve("nodes.json"), Json.write(all) + "\n");
    }
}
