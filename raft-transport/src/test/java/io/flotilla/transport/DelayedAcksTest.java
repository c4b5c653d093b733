package io.flotilla.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.channel.Channel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class DelayedAcksTest {
    private final DelayedAcks acks = new DelayedAcks();

    @Test
    void quickAckIsDisabledAgainPeriodicallyNotAtEachFrame() throws IOException {
        assumeTrue(Epoll.isAvailable(), "needs the native transport");
        EpollSocketChannel channel = new EpollSocketChannel();
        try {
            for (int pause = 0; pause < 2; pause++) {
                channel.config().setTcpQuickAck(true);
                receive(channel, DelayedAcks.FRAMES - 1);
                assertThat(channel.config().isTcpQuickAck()).isTrue();
                receive(channel, 1);
                assertThat(channel.config().isTcpQuickAck()).isFalse();
            }
        } finally {
            channel.fd().close();
        }
        assertThatNoException().as("frames of a closed socket").isThrownBy(() -> receive(channel, DelayedAcks.FRAMES));
    }

    @Test
    void socketWithoutTheOptionStillReceivesFrames() {
        Channel channel = new NioSocketChannel();
        try {
            assertThatNoException().isThrownBy(() -> receive(channel, DelayedAcks.FRAMES));
        } finally {
            channel.unsafe().closeForcibly();
        }
    }

    private void receive(Channel channel, int frames) {
        for (int i = 0; i < frames; i++) {
            acks.onFrame(channel);
        }
    }
}
