package io.flotilla.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ClusterClient;
import io.flotilla.config.ClientConfig;
import io.flotilla.spi.ClientChannel;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Neither an address that hangs nor a slow lookup keeps a client from the other servers. */
class SeedNamesTest {
    private static final NettyTransportConfig PLAIN = NettyTransportConfig.plaintext();

    @Test
    void clientDialsTheOtherAddressesOfASeedWhileTheFirstHangs() throws Exception {
        InetAddress[] addresses = {InetAddress.getAllByName("127.0.0.2")[0], InetAddress.getAllByName("127.0.0.1")[0]};
        try (ClientRig rig = new ClientRig()) {
            int port = HostAddress.parse(rig.server(PLAIN).localAddress()).port();
            ClientConfig config = ClientConfig.builder(
                            ClientEnd.DEPLOYMENT,
                            List.of("servers.test:" + port),
                            NettyTransport.factory(PLAIN, name -> addresses, rig.memory))
                    .build();
            try (ServerSocket hung = new ServerSocket(port, 50, addresses[0]);
                    ClusterClient client = ClusterClient.open(config)) {
                Waiting.until("the second address is dialled", () -> !rig.accepted.isEmpty());
            }
        }
    }

    @Test
    void resolvedAddressKeepsItsNameAndItsRefusal() throws Exception {
        var target = new DialRound.Target(new HostAddress("servers.test", 7), InetAddress.getAllByName("::1")[0]);

        assertThat(DialRound.Target.parse(target.text())).isEqualTo(target);
        assertThat(List.of("a:7", "a/b:7", "a/", "/127.0.0.1:7"))
                .allMatch(text -> DialRound.Target.parse(text) == null);
        try (ClientRig rig = new ClientRig()) {
            assertThat(ClientEnd.dial(rig.client(NettyTransportConfig.loopback()), target.text()).cause)
                    .isEqualTo(ClientChannel.Cause.REFUSED);
        }
    }
}
