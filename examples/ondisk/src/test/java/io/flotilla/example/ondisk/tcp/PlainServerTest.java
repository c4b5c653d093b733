package io.flotilla.example.ondisk.tcp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.HexFormat;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PlainServerTest {
    private static final int PATIENCE_MS = 30_000;

    private TcpServer server;

    @SuppressWarnings("NullAway.Init") // set before each test
    PlainServerTest() {}

    @BeforeEach
    void start() throws IOException {
        server = PlainServer.start(0);
    }

    @AfterEach
    void stop() throws IOException {
        server.close();
    }

    @Test
    void everyConnectionOfEveryThreadIsAnswered() throws Exception {
        assertThat(PlainClient.run("127.0.0.1:" + server.port(), new Load(3, 2, 50)))
                .isPositive();
    }

    @Test
    void aFrameWithoutAnAttributeIsAnsweredWithTheReasonAndTheConnectionGoesOn() throws Exception {
        try (Socket socket = connect(server)) {
            DataInputStream in = new DataInputStream(socket.getInputStream());
            for (int i = 0; i < 2; i++) {
                Frame.write(socket.getOutputStream(), "something else".getBytes(UTF_8));
                byte[] answer = Frame.read(in);
                assertThat(answer).isNotNull();
                assertThat(new String(answer == null ? new byte[0] : answer, UTF_8))
                        .contains("14 bytes are not a valid Thrift RaftAttribute");
            }
        }
    }

    @Test
    void invalidLengthClosesTheConnection() throws Exception {
        try (Socket socket = connect(server)) {
            socket.getOutputStream().write(HexFormat.of().parseHex("ffffffffffffff7f"));

            assertThat(socket.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    void aConnectionThatSendsNoWholeFrameIsClosedInTheEnd() throws Exception {
        try (TcpServer hasty = PlainServer.start(0, Duration.ofMillis(300));
                Socket socket = connect(hasty)) {
            socket.getOutputStream().write(new byte[] {100, 0, 0, 0, 0, 0, 0, 0, 1});

            assertThat(socket.getInputStream().read()).isEqualTo(-1);
        }
    }

    private static Socket connect(TcpServer server) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
        socket.setSoTimeout(PATIENCE_MS);
        return socket;
    }
}
