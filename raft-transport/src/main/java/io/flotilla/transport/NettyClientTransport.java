package io.flotilla.transport;

import static io.flotilla.transport.Unwatched.unwatched;

import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.ClientChannel;
import io.flotilla.spi.ClientTransport;
import io.flotilla.spi.TransportException;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The transport of a client. It has one event loop, and helper threads for TLS and DNS lookups. Thread safe.
 */
final class NettyClientTransport implements ClientTransport {
    /** Stands for the host id in thread names and log messages. */
    static final String NAME = "client";

    private final TransportContext context;
    private final NettyTransportConfig config;
    private final @Nullable TlsContexts tls;
    private final EventLoops loops;
    private final EventLoop loop;
    private final LoopAgentRunner agents;
    private final Dialler dialler;
    private final Set<ClientDial> open = ConcurrentHashMap.newKeySet();
    private boolean closed;

    NettyClientTransport(NettyTransportConfig config, Dialler.Resolver resolver, TransportContext context)
            throws TransportException {
        context.memory.requireEnough();
        TlsContexts contexts = TlsContexts.ofClient(config, context);
        this.context = context;
        this.config = config;
        this.tls = contexts;
        this.loops = new EventLoops(NAME, 1);
        this.loop = loops.network();
        this.agents = new LoopAgentRunner(loops.all(), context.clock);
        // No TCP user timeout: it would also end a connection that a server has paused.
        this.dialler = new Dialler(SocketOptions.of(context.limits, false), loops, contexts, resolver, NAME);
        if (contexts != null) {
            long sweepNs = context.sweepIntervalNs;
            unwatched(loop.scheduleWithFixedDelay(
                    () -> contexts.reloadIfDue(context.clock.nanoTime()), sweepNs, sweepNs, TimeUnit.NANOSECONDS));
        }
    }

    @Override
    public synchronized ClientChannel dial(String address, DialListener listener) {
        ClientDial dial = new ClientDial(context, loop, dialler, address, listener, open::remove);
        if (closed || loops.hasEndedThread()) {
            GlobalEventExecutor.INSTANCE.execute(
                    () -> dial.end(ClientChannel.Cause.NETWORK, "the client's transport is closed"));
        } else {
            open.add(dial);
            loop.execute(() -> dial.start(this::refusal));
        }
        return dial.connection();
    }

    @Override
    public @Nullable String refusal(String address) {
        return config.refusal(address);
    }

    @Override
    public AgentRunner eventLoopRunner() {
        return agents;
    }

    @Override
    public List<String> warnings() {
        return tls == null ? List.of() : tls.warnings();
    }

    /** {@inheritDoc} Stops the hosted agents first. Does not wait when called on the event loop. */
    @Override
    public void close() {
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
        }
        agents.close();
        open.forEach(dial -> dial.connection().close());
        loops.runAndWait(() -> {}); // queued behind those closes
        loops.close();
        dialler.close();
        if (tls != null) {
            tls.close();
        }
    }
}
