package io.flotilla.progress;

import static io.flotilla.progress.Deployment.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.codec.Handshake;
import io.flotilla.codec.HandshakeCodec;
import io.flotilla.config.EngineConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.HostCounter;
import io.flotilla.spi.Transport;
import io.flotilla.spi.TransportListener;
import io.flotilla.statemachine.StateMachineKind;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The log is kept, even beyond the budget, for a member whose release cannot receive snapshots. */
@Tag("slow")
class OlderPeerLogTest {
    private static final int BUDGET = 4 << 20;

    @ParameterizedTest
    @EnumSource(StateMachineKind.class)
    void logIsKeptUntilTheOlderMemberHasIt(StateMachineKind kind) {
        try (Deployment hosts = withOlderHostDown(kind)) {
            assertLogIsKept(hosts);
            startAsOlderRelease(hosts);

            assertThat(hosts.runUntil(() -> hosts.lag(3) == 0, 30_000)).isTrue();
            assertThat(hosts.restores(3)).isZero();
            assertThat(hosts.runUntil(() -> hosts.host(1).info(1).firstIndex() > 30, 30_000))
                    .isTrue();
        }
    }

    @Test
    void logIsKeptAfterARestartWhileTheOlderMemberIsDown() {
        try (Deployment hosts = withOlderHostDown(StateMachineKind.ON_DISK)) {
            hosts.stop(2);
            hosts.start(2);
            assertLogIsKept(hosts);
        }
    }

    private static Deployment withOlderHostDown(StateMachineKind kind) {
        Deployment hosts = new Deployment(
                Deployment.FAST,
                1,
                EngineConfig.DEFAULT.withLogBudgetBytes(BUDGET),
                InternalLimits.PRODUCTION.withLaggingLogBytes(10_000),
                () -> new HostCounter(kind, 0));
        hosts.stop(3);
        startAsOlderRelease(hosts);
        hosts.stage.runFor(3_000);
        hosts.stage.crash("h3");
        return hosts;
    }

    private static void assertLogIsKept(Deployment hosts) {
        long needed = hosts.host(1).info(1).lastIndex() + 1;
        for (int i = 0; i < 60; i++) {
            hosts.await(hosts.burst(1, BUDGET / 40));
        }
        hosts.await(hosts.host(1).snapshot(1, TIMEOUT));
        hosts.stage.runFor(20_000);
        for (int host = 1; host <= 2; host++) {
            assertThat(hosts.host(host).info(1).firstIndex())
                    .as("first index on h%d", host)
                    .isLessThanOrEqualTo(needed);
        }
    }

    /** Starts h3 with handshakes that lack the feature for membership changes and snapshots. */
    private static void startAsOlderRelease(Deployment hosts) {
        hosts.stage.wrapTransports(transport -> proxy(
                Transport.class,
                (self, method, arguments) -> method.getName().equals("start")
                        ? method.invoke(transport, withoutSnapshots((TransportListener) arguments[0]))
                        : method.invoke(transport, arguments)));
        hosts.start(3);
        hosts.stage.wrapTransports(transport -> transport);
    }

    private static TransportListener withoutSnapshots(TransportListener listener) {
        return proxy(TransportListener.class, (self, method, arguments) -> {
            Object result = method.invoke(listener, arguments);
            if (!(result instanceof byte[] frame)) {
                return result;
            }
            Handshake own = HandshakeCodec.decode(new UnsafeBuffer(frame), 0, frame.length);
            return HandshakeCodec.encode(new Handshake(
                    own.minVersion(),
                    own.maxVersion(),
                    own.deployment(),
                    own.hostId(),
                    own.storeIncarnation(),
                    own.processIncarnation(),
                    own.lane(),
                    own.maxFrameBytes(),
                    own.features() & ~Handshake.MEMBERSHIP_CHANGES,
                    own.targetHostId(),
                    own.address(),
                    own.store(),
                    own.seen(),
                    null,
                    0));
        });
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
