package io.flotilla.fleet.clients;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.LogPosition;
import io.flotilla.Routing;
import io.flotilla.codec.ClientProtocol;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.LogFetch;
import io.flotilla.config.EngineConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.RecordingSubscriber;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A client that floods a server with long polls delays no other subscriber. */
@Tag("slow")
class ClientFetchFloodTest {
    @Test
    void peersAndOtherClientsStillSubscribe() {
        Service service =
                new Service((host, config) -> config.engine(EngineConfig.DEFAULT.withMaxBytesInMemory(256 << 20)));
        Fleet fleet = service.fleet.create(2, 1);
        fleet.await(fleet.host(1).propose(2, COMMAND, TIMEOUT, Routing.FORWARD));
        RawClient raw = new RawClient(service);
        byte[] fetch = new LogFetch(1, LogPosition.ofIndex(1_000), 60_000, 1).encode();
        HostRequest[] frame = new HostRequest[ClientProtocol.MAX_REQUESTS_PER_FRAME];
        Arrays.fill(frame, new HostRequest.CallHost(1, 60_000, "flotilla.client.follow", fetch));
        for (int i = 0; i < 257; i++) {
            raw.send(frame);
        }
        fleet.poll(
                () -> service.gauge(1, "client_bytes")
                        >= 131_072L * (fetch.length + ClientProtocol.REQUEST_OVERHEAD_BYTES),
                5_000);
        service.stage.runFor(500);

        var peer = new RecordingSubscriber<>(fleet.host(4).subscribe(2, LogPosition.START), 1);
        var client = new RecordingSubscriber<>(service.start("h1:1").client().subscribe(2, LogPosition.START), 1);

        service.stage.runFor(2_000);
        assertThat(peer.items).hasSize(1);
        assertThat(client.items).hasSize(1);
    }
}
