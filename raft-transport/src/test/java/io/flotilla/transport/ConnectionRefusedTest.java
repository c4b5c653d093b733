package io.flotilla.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.spi.Transport;
import io.flotilla.spi.TransportException;
import io.flotilla.testkit.RecordingListener;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When host {@code a} reports that the process of host {@code b} has ended. */
@Tag("slow")
class ConnectionRefusedTest {
    private static final String DEPLOYMENT = "refused";
    private static final String ANY_PORT = "127.0.0.1:0";

    private final List<Transport> opened = new ArrayList<>();
    private final AtomicInteger refusals = new AtomicInteger();
    private final RecordingListener atA = new RecordingListener(DEPLOYMENT, "a") {
        @Override
        public void onConnectionRefused(String hostId) {
            refusals.incrementAndGet();
        }
    };

    @AfterEach
    void closeAll() {
        opened.forEach(Transport::close);
    }

    private Transport start(String hostId, String address, RecordingListener listener) throws TransportException {
        Transport transport = NettyTransport.factory(NettyTransportConfig.loopback())
                .create(DEPLOYMENT, hostId, address, System::nanoTime);
        opened.add(transport);
        transport.start(listener);
        return transport;
    }

    private Transport startB(String address) throws TransportException {
        return start("b", address, new RecordingListener(DEPLOYMENT, "b"));
    }

    private static void connect(Transport from, String hostId, Transport to) {
        from.setAddresses(Map.of(hostId, to.localAddress()));
        Waiting.until(
                hostId + " is reached",
                () -> from.connections().values().stream().anyMatch(Transport.ConnectionInfo::connected));
    }

    private void awaitFailedDials() {
        int before = atA.events().size();
        Waiting.until("three dials have failed", () -> atA.events().size() >= before + 3);
    }

    @Test
    void refusalIsReportedOnceForEachBrokenConnection() throws TransportException {
        Transport a = start("a", ANY_PORT, atA);
        String address = ANY_PORT;
        for (int broken = 1; broken <= 2; broken++) {
            Transport b = startB(address);
            address = b.localAddress();
            connect(a, "b", b);
            connect(b, "a", a);

            b.close();
            awaitFailedDials();

            assertThat(refusals).hasValue(broken);
        }
    }

    /** The second transport stands for the connection of a live host whose port a firewall has closed. */
    @Test
    void refusalCountsOnlyOnceTheHostsOwnConnectionIsClosed() throws TransportException {
        Transport a = start("a", ANY_PORT, atA);
        Transport port = startB(ANY_PORT);
        Transport dialler = startB(ANY_PORT);
        connect(dialler, "a", a);
        connect(a, "b", port);

        port.close();
        awaitFailedDials();
        assertThat(refusals).hasValue(0);

        dialler.close();
        Waiting.until("the refusal is reported", () -> refusals.get() == 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void proxyThatAcceptsAndThenClosesCountsAsARefusal(boolean resets) throws Exception {
        Transport a = start("a", ANY_PORT, atA);
        Transport port = startB(ANY_PORT);
        Transport dialler = startB(ANY_PORT);
        connect(dialler, "a", a);
        connect(a, "b", port);
        int number = Integer.parseInt(port.localAddress().substring("127.0.0.1:".length()));
        port.close();

        try (ServerSocket proxy = new ServerSocket(number, 50, InetAddress.getLoopbackAddress())) {
            Thread.ofVirtual().start(() -> closeEach(proxy, resets));
            awaitFailedDials();
            assertThat(refusals).as("while the host's own connection is open").hasValue(0);

            dialler.close();
            Waiting.until("the refusal is reported", () -> refusals.get() == 1);
        }
    }

    private static void closeEach(ServerSocket proxy, boolean resets) {
        while (!proxy.isClosed()) {
            try (Socket accepted = proxy.accept()) {
                accepted.setSoLinger(resets, 0);
            } catch (IOException e) {
                // The test has closed the proxy, or the dialler this connection.
            }
        }
    }

    @Test
    void refusalAtAnotherAddressIsNotReported() throws TransportException {
        Transport a = start("a", ANY_PORT, atA);
        Transport b = startB(ANY_PORT);
        Transport gone = startB(ANY_PORT);
        String wrongAddress = gone.localAddress();
        gone.close();
        connect(a, "b", b);

        a.setAddresses(Map.of("b", wrongAddress));
        awaitFailedDials();

        assertThat(refusals).hasValue(0);
    }
}
