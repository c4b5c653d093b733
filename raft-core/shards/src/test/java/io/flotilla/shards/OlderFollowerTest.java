package io.flotilla.shards;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.entities.Entities;
import io.flotilla.entities.EntityClient;
import io.flotilla.shards.TwoBuilds.Get;
import io.flotilla.shards.TwoBuilds.Newer;
import io.flotilla.shards.TwoBuilds.Older;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Queries on h3, which alone has the older of {@link TwoBuilds}. */
@Tag("slow")
class OlderFollowerTest extends ShardFaults {
    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void slowLinkStillLeavesQueriesToTheNewerLeader() {
        cluster = new ShardStage(1, 1);
        cluster.machinesOf =
                id -> Entities.of(id.equals("h3") ? new Older() : new Newer()).get();
        cluster.sink = EventSink.forEach(event -> {});
        cluster.bootstrap();
        setH4(true); // the other three hosts are the voters
        cluster.await(EntityClient.of(cluster.on("h1"), Newer.class).call("a", new Newer.Freeze()));
        EntityClient<Older> cards = EntityClient.of(cluster.on("h3"), Older.class);
        assertThat(cluster.await(cards.query("a", new Get())).newer()).isTrue();

        // The questions about the peers' builds time out, but the leader still confirms reads.
        cluster.stage.setDelay("h3", "h1", 1_700);
        cluster.stage.setDelay("h3", "h2", 1_700);
        cluster.stage.runFor(5_000);

        assertThat(cluster.await(cards.query("a", new Get())).newer()).isTrue();
    }
}
