package io.flotilla.example.ondisk;

import com.google.gson.Gson;
import io.flotilla.GroupInfo;
import io.flotilla.HostInfo;
import io.flotilla.example.ondisk.node.DiskNode;
import io.flotilla.example.ondisk.node.Flags;
import io.flotilla.example.ondisk.node.HttpFailure;
import io.flotilla.example.ondisk.node.HttpFront;
import io.flotilla.example.ondisk.node.HttpRequest;
import io.flotilla.example.ondisk.node.Program;
import io.flotilla.example.ondisk.thrift.RaftAttribute;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** A node of the attribute store, with its HTTP routes. HTTP is served once every group has a leader. */
public final class OnDisk implements AutoCloseable {
    private static final String USAGE = """
        -node N -port N [-dir ./raftdata-ondisk] [-ip 127.0.0.1] [-base-raft-port 11000]
        [-peers 10000,10001,10002,10003,10004,10005] [-insecure false]
          -node            node id. Nodes 10003 to 10005, and any not in -peers, join a running cluster when
                           GET /mraft/join?nodeID=N&nodeAddr=IP:PORT is sent to a member
          -port            HTTP port
          -base-raft-port  Raft port of node 10000; node 10001 uses the next port, and so on
          -insecure true   allows plaintext when -ip is not a loopback address\
        """;

    private static final List<Long> GROUPS = List.of(14_000L, 14_100L, 14_200L);

    /** These nodes are never initial members. They join a running cluster. */
    private static final Set<Integer> JOINING = Set.of(10_003, 10_004, 10_005);

    private static final int FIRST_NODE = 10_000;
    private static final int LAST_NODE = 65_535;
    private static final int MAX_PORT = 65_535;

    private final OnDiskRaft raft;
    private final HttpFront http;

    private OnDisk(OnDiskRaft raft, HttpFront http) {
        this.raft = raft;
        this.http = http;
    }

    /** Serves until SIGTERM or SIGINT. */
    public static void main(String[] arguments) {
        Program.serve(arguments, USAGE, all -> {
            Flags flags = Flags.parse(
                    all,
                    Map.of(
                            "node", "",
                            "port", "",
                            "dir", "./raftdata-ondisk",
                            "ip", "127.0.0.1",
                            "base-raft-port", "11000",
                            "peers", "10000,10001,10002,10003,10004,10005",
                            "insecure", "false"));
            int port = flags.number("port", 0, MAX_PORT);
            return start(settings(flags), flags.text("ip"), port);
        });
    }

    private static DiskNode.Settings settings(Flags flags) {
        Map<Long, String> initialMembers = new TreeMap<>();
        for (String peer : flags.text("peers").split(",", -1)) {
            int node = Flags.number("a node of -peers", peer.strip(), FIRST_NODE, LAST_NODE);
            if (!JOINING.contains(node)) {
                initialMembers.put((long) node, address(flags, node));
            }
        }
        int node = flags.number("node", FIRST_NODE, LAST_NODE);
        boolean joins = initialMembers.putIfAbsent((long) node, address(flags, node)) == null;
        return new DiskNode.Settings(
                "ondisk",
                node,
                initialMembers,
                GROUPS,
                Path.of(flags.text("dir")),
                Boolean.parseBoolean(flags.text("insecure")),
                joins);
    }

    private static String address(Flags flags, int node) {
        return flags.text("ip") + ":" + (flags.number("base-raft-port", 1, MAX_PORT) + node - FIRST_NODE);
    }

    /**
     * Starts a node; blocks until every group has a leader.
     *
     * @param port the HTTP port; 0 selects a free one
     */
    static OnDisk start(DiskNode.Settings settings, String ip, int port) throws IOException, InterruptedException {
        OnDiskRaft raft = OnDiskRaft.start(settings);
        try {
            return new OnDisk(raft, HttpFront.start(ip, port, routes(raft)));
        } catch (IOException | RuntimeException e) {
            raft.close();
            throw e;
        }
    }

    int port() {
        return http.port();
    }

    @Override
    public void close() {
        http.close();
        raft.close();
    }

    private static Map<String, HttpFront.Route> routes(OnDiskRaft raft) {
        return Map.of(
                "GET /mraft/info", request -> info(raft.info(), raft.addresses()),
                "GET /mraft/metrics",
                        request -> new Gson().toJson(raft.metrics()), // a string, as mraft's clients expect
                "GET /mraft/key", request -> get(raft, request),
                "POST /mraft/key",
                        request -> {
                            raft.upsert(AttributeJson.read(request.body()));
                            return "OK";
                        },
                "DELETE /mraft/key",
                        request -> {
                            raft.delete(AttributeJson.read(request.body()));
                            return "OK";
                        },
                "GET /mraft/join", request -> join(raft, request),
                "GET /mraft/del", request -> remove(raft, request));
    }

    private static Object get(OnDiskRaft raft, HttpRequest request) {
        String key = request.text("key");
        byte[] found = raft.read(key, request.unsigned("hashKey"), !request.isFalse("sync"));
        if (found == null) {
            throw new HttpFailure(404, "not found: " + key);
        }
        return AttributeJson.write(ThriftBytes.decode(found, new RaftAttribute()));
    }

    private static Object join(OnDiskRaft raft, HttpRequest request) {
        long node = nodeId(request);
        return raft.join(node, request.text("nodeAddr")) ? "OK" : new HttpFront.Accepted("waits for node " + node);
    }

    private static Object remove(OnDiskRaft raft, HttpRequest request) {
        long node = nodeId(request);
        return raft.remove(node) ? "OK" : new HttpFront.Accepted("node " + node + " is leaving");
    }

    private static long nodeId(HttpRequest request) {
        return Flags.number("nodeID", request.text("nodeID"), FIRST_NODE, LAST_NODE);
    }

    /** Uses the field names that mraft's clients expect. */
    private static Map<String, Object> info(HostInfo host, Map<Long, String> addresses) {
        Map<String, Object> info = new LinkedHashMap<>();
        info.put("RaftAddress", host.address());
        info.put(
                "ClusterInfoList",
                host.groups().stream()
                        .map(group -> info(host, group, addresses))
                        .toList());
        info.put(
                "LogInfo",
                host.groups().stream()
                        .map(group -> Map.of("ClusterID", group.groupId(), "NodeID", DiskNode.nodeOf(host.hostId())))
                        .toList());
        return info;
    }

    private static Map<String, Object> info(HostInfo host, GroupInfo group, Map<Long, String> addresses) {
        Map<Long, String> nodes = new TreeMap<>();
        group.membership().voters().values().forEach(hostId -> {
            long node = DiskNode.nodeOf(hostId);
            nodes.put(node, addresses.getOrDefault(node, hostId));
        });
        Map<String, Object> info = new LinkedHashMap<>();
        info.put("ClusterID", group.groupId());
        info.put("NodeID", DiskNode.nodeOf(host.hostId()));
        info.put("Nodes", nodes);
        info.put("ConfigChangeIndex", group.membershipIndex());
        info.put("IsLeader", group.leader().replicaId() == group.replicaId());
        info.put("LeaderID", DiskNode.nodeOf(group.leader().hostId()));
        info.put("AppliedIndex", group.appliedIndex());
        info.put("Status", group.status());
        return info;
    }
}
