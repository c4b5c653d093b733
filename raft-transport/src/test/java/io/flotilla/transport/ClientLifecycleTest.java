package io.flotilla.transport;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.UnixOperatingSystemMXBean;
import io.flotilla.spi.ClientTransport;
import java.lang.management.ManagementFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Clients that come and go leave no threads or descriptors. */
@Tag("slow")
class ClientLifecycleTest {
    private static final int CLIENTS = 300;

    @Test
    void closedClientsLeaveNothing() throws Exception {
        try (ClientRig rig = new ClientRig()) {
            String address = rig.server(NettyTransportConfig.loopback()).localAddress();
            long before = descriptors();
            for (int i = 0; i < CLIENTS; i++) {
                try (ClientTransport client = rig.client(NettyTransportConfig.loopback())) {
                    ClientEnd.dial(client, address.replace("127.0.0.1", "localhost"))
                            .awaitFrames(1);
                }
            }
            Waiting.until(
                    "the server sees every end", () -> rig.accepted.stream().allMatch(ClientEnd::isClosed));
            Waiting.until(
                    "the threads end",
                    () -> Thread.getAllStackTraces().keySet().stream()
                            .noneMatch(thread -> thread.getName().matches("flotilla-[a-z]+-client.*")));
            assertThat(descriptors()).isLessThan(before + CLIENTS / 10);
        }
    }

    private static long descriptors() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                ? unix.getOpenFileDescriptorCount()
                : 0;
    }
}
