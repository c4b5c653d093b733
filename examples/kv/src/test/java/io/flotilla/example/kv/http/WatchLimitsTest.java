package io.flotilla.example.kv.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.example.kv.FakeKvService;
import io.flotilla.example.kv.api.HistoryGoneException;
import io.flotilla.example.kv.api.KeyGroups;
import io.flotilla.example.kv.api.KeyWait;
import io.flotilla.example.kv.api.Watch;
import io.flotilla.example.kv.api.WatchCursor;
import io.flotilla.example.kv.server.ClientConnection;
import io.flotilla.example.kv.server.RequestQueue;
import io.flotilla.example.kv.server.TimeoutHandler;
import io.flotilla.example.kv.store.Change;
import io.flotilla.example.kv.store.ChangeHistory;
import io.flotilla.example.kv.store.Changes;
import io.flotilla.example.kv.store.KeyFilter;
import io.flotilla.example.kv.store.KvValue;
import io.flotilla.example.kv.watch.ChangeQuery;
import io.flotilla.example.kv.watch.ChangeSource;
import io.flotilla.example.kv.watch.WatchHub;
import io.flotilla.example.kv.watch.WatchLimits;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The limits on watches and waits, with a fake group. */
@Tag("slow")
class WatchLimitsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final FakeKvService service = new FakeKvService();
    private final IdleGroup source = new IdleGroup();
    private final WatchHub hub =
            new WatchHub(new KeyGroups(1, false), source, new ChangeHistory(), new WatchLimits(2, 1 << 20));
    private final WatchHub largerHub =
            new WatchHub(new KeyGroups(1, false), source, new ChangeHistory(), new WatchLimits(10, 1 << 20));

    private static final class IdleGroup implements ChangeSource {
        final CompletableFuture<Long> id = new CompletableFuture<>();
        volatile CompletableFuture<Changes> lastFetch = new CompletableFuture<>();

        @Override
        public CompletableFuture<Long> clusterId() {
            return id;
        }

        @Override
        public boolean isLocal(int group) {
            return false;
        }

        @Override
        public CompletableFuture<Long> confirmedPosition(int group) {
            return CompletableFuture.completedFuture(1L);
        }

        @Override
        public CompletableFuture<Changes> fetch(ChangeQuery query) {
            lastFetch = new CompletableFuture<>();
            return lastFetch;
        }
    }

    @BeforeEach
    void connectHub() {
        service.watches = hub;
    }

    @AfterEach
    void closeHub() {
        hub.close();
        largerHub.close();
    }

    @Test
    void answers429UntilAWatcherLeaves() throws IOException {
        source.id.complete(1L);
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        String wait = "/raft/key?key=a&afterRevision=";
        try (HttpServer server = HttpServer.start(address, 1, HttpLimits.DEFAULT, service);
                RawClient watcher = new RawClient(server.port());
                RawClient waiter = new RawClient(server.port())) {
            watcher.request("GET", "/raft/watch");
            waiter.request("GET", wait + "0&wait=10m");
            await().atMost(TIMEOUT).until(() -> hub.watcherCount() == 2);
            for (String target : List.of("/raft/watch", wait + 7)) {
                RawClient.Reply refused = RawClient.once(server.port(), "GET", target);
                assertThat(refused.status()).isEqualTo(429);
                assertThat(refused.text()).contains("limit of 2 watchers");
            }
            assertThat(RawClient.once(server.port(), "GET", "/raft/key?key=a").status())
                    .isEqualTo(200);
            waiter.endOutput();
            assertThat(waiter.reply().text()).contains("keep it open");
            await().atMost(TIMEOUT).until(() -> hub.watcherCount() == 1);
            assertThat(RawClient.once(server.port(), "GET", wait + 7).status()).isEqualTo(200);
        }
    }

    @Test
    void waitForALargeValueHoldsMemoryUntilItsResponseIsSent() {
        service.values.put("a", new KvValue(new byte[100_000], 1));
        List<Watch> open = new ArrayList<>();
        byte[] key = {'a'};
        assertThat(KeyWait.start(service, open::add, key, 0, TIMEOUT)).succeedsWithin(TIMEOUT);
        CompletableFuture<KvValue> second = KeyWait.start(service, open::add, key, 0, TIMEOUT);
        assertThat(open.get(0).evicted(() -> Integer.MAX_VALUE)).succeedsWithin(TIMEOUT);
        assertThat(second).isNotDone();
        open.get(0).close();
        assertThat(second).succeedsWithin(TIMEOUT).isEqualTo(service.values.get("a"));
    }

    private Watch watch(String prefix) {
        source.id.complete(1L);
        Watch watch = largerHub.open(new KeyFilter(prefix.getBytes(UTF_8), false), null);
        assertThat(watch.start()).succeedsWithin(TIMEOUT);
        return watch;
    }

    /** Each of the keys a and b takes all memory for bursts. */
    private void publish(int largeBytes) {
        source.lastFetch.complete(new Changes(
                List.of(
                        new Change(new byte[] {'a'}, new byte[largeBytes], 2),
                        new Change(new byte[] {'b'}, new byte[1 << 20], 3),
                        new Change(new byte[] {'c'}, new byte[1], 4)),
                4));
    }

    @Test
    void smallBurstDoesNotWaitForMemory() {
        Watch holder = watch("a");
        Watch small = watch("c");
        publish(1 << 20);
        assertThat(holder.next(TIMEOUT).join().changes()).hasSize(1);
        assertThat(small.next(TIMEOUT).join().changes()).hasSize(1);
    }

    @Test
    void pollKeepsItsPlaceInTheQueueForMemory() {
        Watch holder = watch("a");
        Watch poll = watch("b");
        Watch later = watch("a");
        publish(1 << 20);
        holder.next(TIMEOUT).join();
        String cursor = poll.next(Duration.ZERO).join().cursor();
        poll.close();
        CompletableFuture<Watch.Burst> behind = later.next(TIMEOUT);
        Watch nextPoll = largerHub.open(new KeyFilter(new byte[] {'b'}, false), WatchCursor.parse(cursor));
        nextPoll.start().join();
        CompletableFuture<Watch.Burst> resumed = nextPoll.next(TIMEOUT);
        holder.close();
        assertThat(resumed.join().changes()).hasSize(1);
        assertThat(behind).isNotDone();
    }

    @Test
    void clientThatKeepsReadingIsNotEvicted() throws IOException {
        service.watches = largerHub;
        Watch other = watch("b");
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (HttpServer server = HttpServer.start(new InetSocketAddress(loopback, 0), 1, HttpLimits.DEFAULT, service);
                Socket socket = new Socket()) {
            socket.setReceiveBufferSize(64 << 10);
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            socket.connect(new InetSocketAddress(loopback, server.port()));
            socket.getOutputStream().write("GET /raft/watch?prefix=a HTTP/1.0\r\n\r\n".getBytes(UTF_8));
            InputStream in = socket.getInputStream();
            assertThat(in.read()).isEqualTo('H');
            publish(4 << 20); // 24 MiB of JSON, far more than the socket buffers hold
            in.skipNBytes(1 << 20);
            CompletableFuture<Watch.Burst> waiting = other.next(TIMEOUT);
            AtomicInteger mebibytes = new AtomicInteger(1);
            await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(100)).until(() -> {
                in.skipNBytes(1 << 20);
                return mebibytes.incrementAndGet() == 24;
            });
            assertThat(waiting.join().changes()).hasSize(1);
            assertThat(largerHub.evictionCount()).isZero();
        }
    }

    @Test
    void startingWatchSurvivesTheEndOfAnEarlierFeed() {
        Watch earlier = hub.open(new KeyFilter(new byte[] {'a'}, true), null);
        assertThat(earlier.start()).succeedsWithin(TIMEOUT);
        Watch starting = hub.open(KeyFilter.ALL, null);
        source.lastFetch.completeExceptionally(new HistoryGoneException(0, 1));
        await().atMost(TIMEOUT).until(() -> hub.followedGroups() == 0);
        source.id.complete(1L);
        assertThat(starting.start()).succeedsWithin(TIMEOUT);
    }

    @Test
    void waitReadsNoInputWhileRequestsAreQueuedOrAfterItsEnd() {
        assertThat(socketReadsDuringWait(1, false)).isOne();
        assertThat(socketReadsDuringWait(2, false)).isZero();
        assertThat(socketReadsDuringWait(1, true)).isZero();
    }

    private static int socketReadsDuringWait(int requests, boolean inputEnds) {
        AtomicInteger reads = new AtomicInteger();
        EmbeddedChannel channel = new EmbeddedChannel(new ChannelOutboundHandlerAdapter() {
            @Override
            public void read(ChannelHandlerContext ctx) {
                reads.incrementAndGet();
            }
        });
        channel.config().setAutoRead(false);
        channel.pipeline()
                .addLast(new RequestQueue(), new ClientConnection(new TimeoutHandler(HttpLimits.DEFAULT.timeouts())) {
                    @Override
                    protected void onMessage(ChannelHandlerContext ctx, Object message) {
                        markLongRequest(ctx, () -> {});
                        serve(ctx, new CompletableFuture<String>(), response -> {});
                    }

                    @Override
                    protected void onRequestTimeout(ChannelHandlerContext ctx) {}
                });
        channel.read();
        reads.set(0);
        for (int i = 0; i < requests; i++) {
            channel.pipeline().fireChannelRead("wait");
        }
        if (inputEnds) {
            channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        }
        channel.runPendingTasks();
        channel.finishAndReleaseAll();
        return reads.get();
    }
}
