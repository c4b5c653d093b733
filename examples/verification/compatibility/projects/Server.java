import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.RocksDbStateMachine;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.server.ClusterServer;
import io.flotilla.server.ServerSettings;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import java.nio.file.Path;
import java.time.Duration;

/** Starts a server twice, so that it also reads its files, and commits a command each time. */
public final class Server implements RocksDbStateMachine {
    @Override
    public Result update(Command command, WriteView store) {
        return Result.of(command.index());
    }

    @Override
    public Object lookup(Object query, ReadView store) {
        return query;
    }

    public static void main(String[] args) {
        Duration timeout = Duration.ofMinutes(1);
        var settings = ServerSettings.builder(Path.of("data")).listenAddress("127.0.0.1:24630").build();
        for (int run = 0; run < 2; run++) {
            try (var stores = new RocksDbStores(settings.stateDirectory(), 16 << 20);
                    var server = ClusterServer.builder(settings, stores.factory((group, replica) -> new Server()))
                            .start()) {
                server.ready(timeout).join();
                server.host().sessions().propose(1, new byte[1], timeout).join();
            }
        }
    }
}
