package io.flotilla.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.codec.FrameType;
import io.flotilla.spi.Transport;
import io.flotilla.spi.TransportException;
import io.flotilla.spi.TransportFactory;
import io.flotilla.testkit.RecordingListener;
import io.flotilla.testkit.TestFrames;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A host is reached at any of its addresses. Host {@code b} listens on 127.0.0.1, and host {@code wrong} on the same
 * port of 127.0.0.2, where the handshake is refused.
 */
@Tag("slow")
class SeveralAddressesTest {
    private static final String DEPLOYMENT = "several";
    private static final InetAddress RIGHT = address(1);
    private static final InetAddress WRONG = address(2);

    private final List<Transport> opened = new ArrayList<>();
    private final RecordingListener atA = new RecordingListener(DEPLOYMENT, "a");
    private final RecordingListener atWrong = new RecordingListener(DEPLOYMENT, "wrong");
    /** The results of the next look-ups; the last one repeats. */
    private final Deque<List<InetAddress>> found = new ArrayDeque<>();

    private final List<String> lookedUp = Collections.synchronizedList(new ArrayList<>());

    private static InetAddress address(int last) {
        try {
            return InetAddress.getByAddress(new byte[] {127, 0, 0, (byte) last});
        } catch (UnknownHostException e) {
            throw new AssertionError(e);
        }
    }

    private InetAddress[] lookUp(String host) {
        lookedUp.add(host);
        List<InetAddress> now = found.size() > 1 ? found.remove() : found.element();
        return now.toArray(InetAddress[]::new);
    }

    @AfterEach
    void closeAll() {
        opened.forEach(Transport::close);
    }

    private Transport start(NettyTransportConfig config, String hostId, String address, RecordingListener listener)
            throws TransportException {
        TransportFactory factory = NettyTransport.factory(config, this::lookUp);
        Transport transport = factory.create(DEPLOYMENT, hostId, address, System::nanoTime);
        opened.add(transport);
        transport.start(listener);
        return transport;
    }

    /** Starts {@code b} and {@code wrong}. @return their port */
    private String startBoth(NettyTransportConfig ofB, NettyTransportConfig ofWrong) throws TransportException {
        assumeTrue(hasSecondLoopbackAddress(), "127.0.0.2 is missing, as on macOS");
        Transport b = start(ofB, "b", "127.0.0.1:0", new RecordingListener(DEPLOYMENT, "b"));
        String port = b.localAddress().substring(b.localAddress().lastIndexOf(':'));
        start(ofWrong, "wrong", "127.0.0.2" + port, atWrong);
        return port;
    }

    private String startBoth() throws TransportException {
        return startBoth(NettyTransportConfig.loopback(), NettyTransportConfig.loopback());
    }

    private static boolean hasSecondLoopbackAddress() {
        try (ServerSocket socket = new ServerSocket(0, 1, WRONG)) {
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** The connection is listed just before the listener hears of it, so this needs both. */
    private boolean isUp(Transport from) {
        Transport.ConnectionInfo info = from.connections().get("b");
        return info != null && info.connected() && atA.events().contains("up b");
    }

    @Test
    void allAddressesOfANameAreTried() throws TransportException {
        found.add(List.of(WRONG, RIGHT));
        String port = startBoth();
        Transport a = start(NettyTransportConfig.loopback(), "a", "127.0.0.1:0", atA);
        a.setAddresses(Map.of("b", "localhost" + port));
        Waiting.until("b is reached", () -> isUp(a));
        assertThat(atA.events())
                .as("one that does not lead to it is no failure")
                .containsExactly("up b");
        assertThat(lookedUp).containsExactly("localhost");
    }

    @Test
    void certificateIsCheckedAgainstTheNameNotTheResolvedAddress(@TempDir Path directory) throws Exception {
        found.add(List.of(WRONG, RIGHT));
        Certificates certificates = new Certificates(directory, "authority");
        String port = startBoth(certificates.host(DEPLOYMENT, "b"), certificates.host(DEPLOYMENT, "wrong"));
        Transport a = start(certificates.host(DEPLOYMENT, "a"), "a", "127.0.0.1:0", atA);
        a.setAddresses(Map.of("b", "localhost" + port));
        Waiting.until("b is reached", () -> isUp(a));
        assertThat(atA.events()).containsExactly("up b");
    }

    @Test
    void nameIsResolvedAgainInEachRound() throws TransportException {
        found.addAll(Arrays.asList(List.of(WRONG), List.of(WRONG), List.of(RIGHT)));
        String port = startBoth();
        Transport a = start(NettyTransportConfig.loopback(), "a", "127.0.0.1:0", atA);
        a.setAddresses(Map.of("b", "localhost" + port));
        Waiting.until("b is reached", () -> isUp(a));
        assertThat(atA.events()).containsExactly("down b", "down b", "up b");
        assertThat(lookedUp).hasSize(3);
    }

    @Test
    void aHostThatListensOnIpv6IsFoundByNameAndByAddress() throws Exception {
        InetAddress six = InetAddress.getAllByName("::1")[0];
        assumeTrue(NetworkInterface.getByInetAddress(six) != null, "this machine has no IPv6");
        Transport b = start(NettyTransportConfig.loopback(), "b", "[::1]:0", new RecordingListener(DEPLOYMENT, "b"));
        String port = b.localAddress().substring("[::1]".length());
        start(NettyTransportConfig.loopback(), "wrong", "127.0.0.1" + port, atWrong);
        found.add(List.of(RIGHT, six));
        for (String address : List.of("localhost" + port, b.localAddress())) {
            Transport a = start(NettyTransportConfig.loopback(), "a", "127.0.0.1:0", atA);
            a.setAddresses(Map.of("b", address));
            Waiting.until("b is reached at " + address, () -> isUp(a));
            a.close();
        }
    }

    @Test
    void lastWorkingAddressIsTriedFirst() throws TransportException {
        String port = startBoth();
        Transport a = start(NettyTransportConfig.loopback(), "a", "127.0.0.1:0", atA);
        a.setAllAddresses(Map.of("b", List.of("127.0.0.2" + port, "127.0.0.1" + port)));
        Waiting.until("b is reached", () -> isUp(a));
        assertThat(refusedByWrong()).isEqualTo(1);
        byte[] breaking = TestFrames.frame(FrameType.MESSAGES, new byte[] {RecordingListener.THROWS_BAD_FRAME});
        a.send("b", TestFrames.parts(breaking));
        a.flush();
        Waiting.until("it is reached again", () -> atA.events().equals(List.of("up b", "down b", "up b")));
        assertThat(refusedByWrong()).isEqualTo(1);
    }

    private long refusedByWrong() {
        return ((NettyTransport) opened.get(1)).closeCounts().getOrDefault(CloseReason.HANDSHAKE_REFUSED, 0L);
    }

    @Test
    void connectionStaysWhileItsAddressIsListed() throws TransportException {
        String port = startBoth();
        Transport a = start(NettyTransportConfig.loopback(), "a", "127.0.0.1:0", atA);
        List<String> both = List.of("127.0.0.2" + port, "127.0.0.1" + port);
        a.setAddresses(Map.of("b", both.get(1)));
        Waiting.until("b is reached", () -> isUp(a));
        a.setAllAddresses(Map.of("b", both));
        a.setAddresses(Map.of("b", both.get(0)));
        Waiting.until(
                "another host answers",
                () -> Objects.requireNonNull(a.connections().get("b"))
                        .lastProblem()
                        .contains("I am wrong"));
        NettyTransport netty = (NettyTransport) a;
        assertThat(netty.closeCounts()).containsEntry(CloseReason.ADDRESS_CHANGED, 1L);
        assertThat(atA.events())
                .startsWith("up b", "down b")
                .filteredOn("up b"::equals)
                .hasSize(1);
    }

    @Test
    void anAddressBeyondLoopbackIsRefusedInPlaintextBeforeItIsUsed() throws TransportException {
        Transport a = start(NettyTransportConfig.loopback(), "a", "127.0.0.1:0", atA);
        assertThat(a.refusal("192.0.2.1:7000")).contains("plaintext is for loopback addresses only");
        assertThat(a.refusal("::1:7000")).contains("an address must be host:port or [v6]:port");
        assertThat(a.refusal("[::1]:7000")).isNull();
        Transport open = start(NettyTransportConfig.plaintext(), "open", "127.0.0.1:0", atA);
        assertThat(open.refusal("192.0.2.1:7000")).isNull();
    }
}
