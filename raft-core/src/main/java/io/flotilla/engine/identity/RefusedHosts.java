package io.flotilla.engine.identity;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.spi.Transport.ConnectionInfo;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The hosts that are refused because their store incarnation, or the one that they know of this host, has changed.
 * Thread safe.
 */
public final class RefusedHosts {
    private static final Logger LOG = LoggerFactory.getLogger(RefusedHosts.class);
    /**
     * A refusal is logged only after this long, because a host that is about to rejoin is refused until its replicas
     * start.
     */
    private static final long LOG_AFTER_NS = 3_000_000_000L;

    private record Refusal(String message, boolean hasNewStore, long sinceNs, long lastNs, boolean logged) {}

    private final Map<String, Refusal> refusals = new TreeMap<>();

    /**
     * How the refusal of a wiped host's handshake begins. That host recognises the refusal by this text, so it must
     * stay the same in all releases.
     */
    public static String describeNewStore(String hostId, long store) {
        return describeAnyNewStore(hostId) + Long.toHexString(store) + ", but ";
    }

    /** Whether a connection has failed because a peer refuses a new store of this host. */
    public static boolean refusesNewStore(ConnectionInfo connection, String hostId) {
        return connection.lastProblem().contains(describeAnyNewStore(hostId));
    }

    /** The start of each refusal of a new store of that host. */
    public static String describeAnyNewStore(String hostId) {
        return "host " + hostId + " has store incarnation ";
    }

    public synchronized void onRefused(String hostId, long knownStore, long newStore, long nowNs) {
        String message = "host " + hostId + " is refused: its store is " + Long.toHexString(newStore) + ", but was "
                + Long.toHexString(knownStore) + " before; its replicas must rejoin under new replica ids";
        record(hostId, message, true, nowNs);
    }

    public synchronized void onRefused(String hostId, String message, long nowNs) {
        record(hostId, message, false, nowNs);
    }

    private void record(String hostId, String message, boolean hasNewStore, long nowNs) {
        Refusal before = refusals.getOrDefault(hostId, new Refusal(message, hasNewStore, nowNs, nowNs, false));
        boolean lasts = nowNs - before.sinceNs > LOG_AFTER_NS;
        if (lasts && !before.logged) {
            LOG.error("{}", message);
        }
        refusals.put(hostId, new Refusal(message, hasNewStore, before.sinceNs, nowNs, lasts));
    }

    public synchronized void onAccepted(String hostId, long store) {
        if (refusals.remove(hostId) != null) {
            LOG.info("host {} is accepted again, with store {}", hostId, Long.toHexString(store));
        }
    }

    /** Whether the host's last handshake was refused because its store was wiped or replaced. */
    public synchronized boolean hasNewStore(String hostId) {
        Refusal refusal = refusals.get(hostId);
        return refusal != null && refusal.hasNewStore;
    }

    /** Stops reporting the hosts that are not needed, and were last refused before {@code beforeNs}. */
    public synchronized void forgetOlderThan(long beforeNs, Predicate<String> isNeeded) {
        refusals.entrySet().removeIf(each -> each.getValue().lastNs - beforeNs < 0 && !isNeeded.test(each.getKey()));
    }

    /** One problem for each refused host. */
    public synchronized List<Problem> problems() {
        return refusals.entrySet().stream()
                .map(each -> Problem.ofHost(ProblemKind.PEER_REFUSED, each.getKey(), each.getValue().message))
                .toList();
    }
}
