package io.flotilla.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelOption;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.epoll.EpollChannelOption;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SocketOptionsTest {
    /**
     * Data sent on a path that silently drops packets fits in the socket buffer, so the transport itself would not
     * notice for a quarter of an hour.
     */
    @Test
    void tcpUserTimeoutIsSetToTheSilenceTimeout() {
        int silenceMs = TransportLimits.DEFAULT.silenceTimeoutMs();
        assertThat(silenceMs).isEqualTo(2 * TransportLimits.DEFAULT.frameTimeoutMs());
        assertThat(options(silenceMs).get(EpollChannelOption.TCP_USER_TIMEOUT)).isEqualTo(silenceMs);
    }

    @Test
    void zeroTimeoutLeavesTcpUserTimeoutUnset() {
        assertThat(options(0)).doesNotContainKey(EpollChannelOption.TCP_USER_TIMEOUT);
    }

    @Test
    void shortFrameTimeoutToleratesALostPacket() {
        assertThat(TransportLimits.DEFAULT.withTimeouts(100, 100).silenceTimeoutMs())
                .isEqualTo(1_000);
        assertThat(TransportLimits.DEFAULT.withTimeouts(100, Integer.MAX_VALUE).silenceTimeoutMs())
                .isEqualTo(Integer.MAX_VALUE);
    }

    /**
     * A backlog that stays in the socket is invisible to the engine. Netty's default for this allocator is one read.
     */
    @Test
    void onePollReadsSeveralMegabytesOfABacklog() {
        assertThat(bytesOfOnePoll(new ReadSizes().newHandle())).isBetween(2L << 20, 4L << 20);
    }

    @Test
    void onePollReadsLittleOnceTheConnectionIsAClients() {
        ReadSizes sizes = new ReadSizes();
        RecvByteBufAllocator.ExtendedHandle poll = sizes.newHandle();
        bytesOfOnePoll(poll);
        sizes.limitToClient();
        assertThat(bytesOfOnePoll(poll)).isEqualTo(64 << 10);
    }

    private static long bytesOfOnePoll(RecvByteBufAllocator.ExtendedHandle poll) {
        poll.reset(new EmbeddedChannel().config());
        long bytes = 0;
        do {
            int read = poll.guess();
            poll.attemptedBytesRead(read);
            poll.lastBytesRead(read);
            poll.incMessagesRead(1);
            bytes += read;
        } while (poll.continueReading());
        return bytes;
    }

    private static Map<ChannelOption<?>, Object> options(int silenceMs) {
        Bootstrap bootstrap = new Bootstrap();
        SocketOptions.of(1_000, silenceMs).apply(bootstrap);
        return Map.copyOf(bootstrap.config().options());
    }
}
