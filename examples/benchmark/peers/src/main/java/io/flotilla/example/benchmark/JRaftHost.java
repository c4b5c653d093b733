package io.flotilla.example.benchmark;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.rpc.RaftRpcServerFactory;
import com.alipay.sofa.jraft.rpc.RpcServer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** A host process of {@link FailoverBench} on SOFAJRaft, whose election timeout is 1 s by default. */
@NullMarked
public final class JRaftHost {
    private JRaftHost() {}

    /** See {@link HostProcess} for the arguments. */
    public static void main(String[] arguments) throws IOException {
        List<PeerId> peers = List.of(arguments).subList(3, arguments.length).stream()
                .map(port -> new PeerId("127.0.0.1", Integer.parseInt(port)))
                .toList();
        PeerId own = peers.get(Integer.parseInt(arguments[0]));
        RpcServer server = RaftRpcServerFactory.createRaftRpcServer(own.getEndpoint());
        server.init(null);
        List<Node> nodes = new ArrayList<>();
        for (int group = 1; group <= Integer.parseInt(arguments[2]); group++) {
            NodeOptions settings = JRaftCluster.settings(Path.of(arguments[1], "g" + group), peers);
            settings.setFsm(new JRaftCluster.Counter());
            nodes.add(new RaftGroupService("g" + group, own, settings, server, true).start(false));
        }
        HostProcess.serve(request -> {
            CompletableFuture<Long> answer = new CompletableFuture<>();
            if (request > 0) {
                nodes.get((int) request - 1)
                        .apply(new Task(ByteBuffer.allocate(16), status -> answer.complete(status.isOk() ? 1L : 0L)));
            } else {
                answer.complete(
                        request == HostProcess.LEADERS
                                ? nodes.stream().filter(Node::isLeader).count()
                                : 0);
            }
            return answer;
        });
    }
}
