package io.flotilla.entities.training;

import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Query;
import io.flotilla.entities.View;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.server.training.TrainingCluster;
import io.flotilla.server.training.TrainingLoad;
import io.flotilla.shards.ShardServer;
import io.flotilla.shards.ShardService;
import io.flotilla.shards.Shards;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** The training run for a service of entities on RocksDB. It runs an entity of its own, and none of the service's. */
public final class EntityTraining {
    private static final int KEYS = 1_000;
    private static final long MEMORY_BYTES = 32 << 20;

    private EntityTraining() {}

    /** @param args a scratch directory */
    public static void main(String[] args) throws IOException {
        TrainingCluster cluster = TrainingCluster.create(Path.of(args[0]));
        run(cluster, tallies -> tallies.call("first", new Tally.Add("first", 1)).join());
        run(
                cluster,
                tallies -> TrainingLoad.run(n -> n % 3 == 0
                        ? tallies.query("key-" + n % KEYS, new Tally.Get())
                        : tallies.call("key-" + n % KEYS, new Tally.Add("call " + n, n))));
    }

    private static void run(TrainingCluster cluster, Consumer<EntityClient<Tally>> work) {
        List<RocksDbStores> stores = new ArrayList<>();
        try {
            cluster.run(
                    settings -> {
                        stores.add(new RocksDbStores(settings.stateDirectory(), MEMORY_BYTES));
                        var service = ShardService.builder(stores.getLast(), Entities.of(new Tally()));
                        return ShardServer.builder(settings, service.groups(2).build());
                    },
                    client -> work.accept(EntityClient.of(Shards.of(client), Tally.class)));
        } finally {
            stores.forEach(RocksDbStores::close);
        }
    }

    /** A sum, and the note of its last change. */
    @Kind("tally")
    public static final class Tally extends Entity<Tally.State> {
        public record State(String note, long sum) {}

        public record Add(String note, int amount) implements Command<State> {}

        public record Get() implements Query<State> {}

        State on(Add add, Context<State> tally) {
            return tally.set(new State(add.note, tally.state().sum + add.amount));
        }

        State on(Get get, View<State> tally) {
            return tally.state();
        }
    }
}
