package io.flotilla.host.offline;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.RepairPlan;
import io.flotilla.codec.Handshake;
import io.flotilla.codec.HandshakeCodec;
import io.flotilla.codec.Lane;
import io.flotilla.codec.StoredRecord.AddressRecord;
import io.flotilla.engine.identity.AddressBook;
import io.flotilla.engine.runtime.SystemClock;
import io.flotilla.host.placement.StoredMetadata;
import io.flotilla.internal.RunningPeer;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.HandshakeRefusedException;
import io.flotilla.spi.HandshakeRefusedException.Reason;
import io.flotilla.spi.Transport;
import io.flotilla.spi.TransportException;
import io.flotilla.spi.TransportListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Dials peers under the name of a stopped host, and reads their handshakes. Its own handshake accepts no frames, so a
 * peer of any release records nothing about it. Not thread safe.
 */
public final class PeerProbe {
    /** A transport must listen, but no peer should reach this one. */
    private static final String ANY_LOCAL_PORT = "127.0.0.1:0";

    private final StoredHost host;
    private final long store;

    /**
     * @param answer null if no such host has answered at the address
     * @param hangs whether the address has accepted the connection, and has kept it open without an answer
     */
    private record Ended(
            Round round, String hostId, @Nullable RunningPeer answer, boolean hangs) {}

    public PeerProbe(StoredHost host) {
        host.requireOpen();
        this.host = host;
        this.store = host.identity().storeIncarnation();
    }

    /** The hosts of the last placement configuration that this host has known, with their addresses. */
    public static SortedMap<String, String> placedHosts(StoredHost host) {
        host.requireOpen();
        PlacementConfig config = StoredMetadata.lastKnownConfig(host.records);
        SortedMap<String, String> addresses = new TreeMap<>();
        if (config != null) {
            config.hosts().forEach((hostId, entry) -> addresses.put(hostId, entry.address()));
        }
        return addresses;
    }

    /**
     * Blocks until each known address of the wanted hosts has answered or failed, or the timeout has passed. Lists the
     * peers by id, once for each different answer, also those that are unresponsive. Throws {@code InvalidRequest} if
     * the transport cannot start, for example without its certificate.
     *
     * <p>A transport stops at the first address of a host that answers, and waits for one that hangs. But a copy of
     * the host may run at another address. So each address of a host gets its own transport, and all dial at once.
     */
    public List<RunningPeer> run(Predicate<String> wanted, Duration timeout) {
        SortedMap<String, Set<String>> addresses = knownAddresses();
        addresses.keySet().removeIf(wanted.negate());
        SystemClock clock = new SystemClock();
        BlockingQueue<Ended> ended = new LinkedBlockingQueue<>();
        List<Round> rounds = new ArrayList<>();
        Set<RunningPeer> answers = new LinkedHashSet<>();
        try {
            while (!addresses.isEmpty()) {
                Round round = new Round(
                        host.config
                                .transport()
                                .create(host.config.deployment(), host.config.hostId(), ANY_LOCAL_PORT, clock),
                        ended);
                rounds.add(round);
                round.dialNextOf(addresses);
            }
            long deadlineNs = clock.nanoTime() + timeout.toNanos(); // loading TLS into a new JVM can take seconds
            while (rounds.stream().anyMatch(round -> !round.pending.isEmpty())) {
                Ended dial = ended.poll(deadlineNs - clock.nanoTime(), TimeUnit.NANOSECONDS);
                if (dial == null) {
                    break;
                }
                dial.round.addResult(dial, answers);
                dial.round.stopDialling(dial.hostId);
            }
        } catch (TransportException e) {
            throw new FlotillaException.InvalidRequest(
                    "cannot dial the peers of " + host.config.hostId() + ": " + e.getMessage(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new FlotillaException.Stopped(Outcome.NOT_APPLIED, "the calling thread was interrupted");
        } finally {
            rounds.forEach(round -> round.transport.close());
        }
        ended.forEach(dial -> dial.round.addResult(dial, answers)); // closing reveals the connections that still hang
        return answers.stream()
                .sorted(Comparator.comparing(RunningPeer::hostId))
                .toList();
    }

    /** By peer: each address that the {@link AddressBook} could dial after a start. No set is empty. */
    private SortedMap<String, Set<String>> knownAddresses() {
        SortedMap<String, Set<String>> all = new TreeMap<>();
        BiConsumer<String, String> add = (hostId, address) -> {
            if (!address.isEmpty() && !hostId.equals(host.config.hostId())) {
                all.computeIfAbsent(hostId, any -> new LinkedHashSet<>()).add(address);
            }
        };
        String prefix = AddressBook.key("");
        host.records.keySet().stream()
                .filter(key -> key.startsWith(prefix))
                .forEach(key -> add.accept(
                        key.substring(prefix.length()),
                        host.record(key, AddressRecord.class).address()));
        host.config.addresses().forEach(add);
        placedHosts(host).forEach(add);
        for (RepairPlan log : new OfflineRepair(host).plans()) {
            log.before().members().values().forEach(member -> add.accept(member.hostId(), member.address()));
        }
        return all;
    }

    /** Dials at most one address of each host. */
    private final class Round implements TransportListener {
        final Transport transport;
        /** By host id. Owned by the thread of {@link #run}. */
        final Map<String, String> pending = new TreeMap<>();

        private final BlockingQueue<Ended> ended;

        Round(Transport transport, BlockingQueue<Ended> ended) {
            this.transport = transport;
            this.ended = ended;
        }

        /** Takes the first address of each host out of {@code rest}. */
        void dialNextOf(Map<String, Set<String>> rest) throws TransportException {
            rest.forEach((hostId, addresses) -> {
                String address = addresses.iterator().next();
                addresses.remove(address);
                if (transport.refusal(address) == null) {
                    pending.put(hostId, address);
                }
            });
            rest.values().removeIf(Set::isEmpty);
            transport.setAddresses(new TreeMap<>(pending));
            transport.start(this);
        }

        /** A dial that {@link #stopDialling} has interrupted does not count as hanging. */
        void addResult(Ended dial, Set<RunningPeer> results) {
            String address = pending.get(dial.hostId);
            if (dial.answer != null) {
                results.add(dial.answer);
            } else if (dial.hangs && address != null) {
                results.add(new RunningPeer(dial.hostId, false, null, false, false, address));
            }
        }

        /** A probe displaces the peer's connection from a running host of the same name, so it must not be repeated. */
        void stopDialling(String hostId) {
            if (pending.remove(hostId) != null) {
                transport.setAddresses(new TreeMap<>(pending));
            }
        }

        @Override
        public byte[] handshake(String hostId) {
            return HandshakeCodec.encode(new Handshake(
                    1, // the first level, because a running peer of any release must answer
                    Handshake.LEVEL,
                    host.config.deployment(),
                    host.config.hostId(),
                    store,
                    0,
                    Lane.MESSAGES,
                    0,
                    0,
                    hostId));
        }

        @Override
        public String accept(
                DirectBuffer frame,
                int offset,
                int length,
                @Nullable String expectedHostId,
                @Nullable String certifiedHostId)
                throws HandshakeRefusedException {
            Handshake peer;
            try {
                peer = HandshakeCodec.decode(frame, offset, length);
            } catch (BadFrameException e) {
                throw new HandshakeRefusedException(Reason.MALFORMED, String.valueOf(e.getMessage()));
            }
            if (!peer.hostId().equals(expectedHostId)) {
                throw new HandshakeRefusedException(Reason.HOST, "host " + host.config.hostId() + " is stopped");
            }
            boolean superseded = (peer.clusterFlags() & Handshake.SENDER_SUPERSEDED) != 0;
            onAnswer(new RunningPeer(peer.hostId(), true, peer.cluster(), !peer.wasNeverAMember(), superseded, ""));
            return peer.hostId();
        }

        /** A host checks the frame size only after the deployment, both ids and the certificate. */
        @Override
        public void onRefused(String hostId, Reason reason, String text) {
            if (reason == Reason.LIMITS) {
                onAnswer(new RunningPeer(hostId, false, null, false));
            }
        }

        private void onAnswer(RunningPeer peer) {
            ended.add(new Ended(this, peer.hostId(), peer, false));
        }

        @Override
        public void onUnreachable(String hostId) {
            ended.add(new Ended(this, hostId, null, false));
        }

        @Override
        public void onUnanswered(String hostId) {
            ended.add(new Ended(this, hostId, null, true));
        }

        @Override
        public void onFrame(String fromHostId, DirectBuffer buffer, int offset, int length) {}

        @Override
        public void onFramesEnd() {}

        @Override
        public void onConnected(String hostId) {}
    }
}
