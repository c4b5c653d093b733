package io.flotilla.example.kv.node;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.example.kv.api.HostPort;
import io.flotilla.example.kv.api.NewNode;
import io.flotilla.example.kv.api.SeedInfo;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.config.SeedRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a new node with {@code bootstrap.expect} bootstraps a cluster or joins one.
 *
 * <p>The seeds bootstrap only if all of them answer and none belongs to a cluster. Each records that decision before it
 * acts, and adopts any decision that names its own data directory. A seed that was wiped since has another token, so it
 * joins. Hence no second cluster forms while one seed keeps its data. Beyond loopback, a seed decides only on
 * {@code flotilla-kv init}, so none forms when all have lost it either.
 */
public final class SeedDiscovery implements NewNode {
    private static final Logger LOG = LoggerFactory.getLogger(SeedDiscovery.class);
    private static final long PAUSE_NS = 200_000_000L;
    private static final int DEFAULT_GROUPS = 32;

    private final KvConfig config;
    private final MemberClient client;
    /** The request of init that the next round serves; null if there is none. */
    private final AtomicReference<@Nullable CompletableFuture<@Nullable Void>> nextRound = new AtomicReference<>();

    private volatile SeedRecord record;
    private volatile String waiting = "asking the seeds";

    /** Creates the data directory and its token, unless they exist. */
    public SeedDiscovery(KvConfig config) throws IOException {
        this.config = config;
        this.client = new MemberClient(config);
        SeedRecord stored = SeedRecord.read(config.dataDir());
        record = stored.token().isEmpty()
                ? new SeedRecord(UUID.randomUUID().toString(), Map.of(), Map.of()).write(config.dataDir())
                : stored;
    }

    @Override
    public SeedInfo info() {
        SeedRecord now = record;
        return new SeedInfo(
                config.hostId(),
                config.deployment().isEmpty() ? "flotilla-kv" : config.deployment(),
                config.groups() == KvConfig.ANY_GROUPS ? DEFAULT_GROUPS : config.groups(),
                config.keyTags(),
                now.token(),
                !now.initial().isEmpty(),
                now.initial(),
                now.addresses(),
                Map.of(config.hostId(), config.address().toString()));
    }

    @Override
    public String waitingReason() {
        return waiting;
    }

    @Override
    public CompletableFuture<@Nullable Void> init() {
        return nextRound.updateAndGet(known -> known != null ? known : new CompletableFuture<>());
    }

    /**
     * Blocks until this node is an initial member or has found a cluster, and returns its complete settings.
     *
     * @throws JoinException if this node's settings conflict with the cluster's
     */
    public KvConfig await() throws IOException {
        while (record.initial().isEmpty()) {
            if (Thread.currentThread().isInterrupted()) {
                throw new JoinException("interrupted while waiting for the seeds");
            }
            CompletableFuture<@Nullable Void> init = nextRound.getAndSet(null);
            List<SeedInfo> seeds = new ArrayList<>();
            List<String> problems = new ArrayList<>();
            for (HostPort seed : config.cluster().seeds()) {
                try {
                    seeds.add(client.seed(seed));
                } catch (JoinException e) {
                    problems.add(String.valueOf(e.getMessage()));
                }
            }
            Optional<SeedInfo> decided = seeds.stream()
                    .filter(seed -> record.token().equals(seed.initial().get(config.hostId())))
                    .findFirst();
            if (decided.isPresent()) {
                record = new SeedRecord(
                                record.token(),
                                decided.get().initial(),
                                decided.get().initialAddresses())
                        .write(config.dataDir());
            } else if (seeds.stream().anyMatch(SeedInfo::member)) {
                try {
                    return Joining.fetchClusterInfo(config, Duration.ZERO);
                } catch (JoinException e) {
                    if (!e.isRetryable()) {
                        throw e;
                    }
                    pause(String.valueOf(e.getMessage()));
                }
            } else if (problems.isEmpty()) {
                decide(seeds, init != null || !config.needsInit());
            } else {
                pause("a new cluster needs all seeds: " + problems.get(0));
            }
            if (init != null && record.initial().isEmpty()) {
                init.completeExceptionally(new FlotillaException.Unavailable(Outcome.NOT_APPLIED, waiting, null));
            } else if (init != null) {
                init.complete(null);
            }
        }
        SortedMap<String, HostPort> members = new TreeMap<>();
        record.addresses().forEach((id, address) -> members.put(id, HostPort.parse(address)));
        members.put(config.hostId(), config.address());
        LOG.info("bootstrapping a cluster with {}", members);
        return config.bootstrapping(info().deployment(), members, info().groups());
    }

    private void decide(List<SeedInfo> seeds, boolean mayBootstrap) throws IOException {
        SeedInfo own = info();
        Map<String, String> tokens = new TreeMap<>();
        Map<String, String> addresses = new TreeMap<>();
        for (SeedInfo seed : seeds) {
            tokens.put(seed.hostId(), seed.token());
            addresses.putAll(seed.addresses());
        }
        if (!own.token().equals(tokens.get(own.hostId())) && tokens.size() == seeds.size()) {
            pause("this node is no seed, and the seeds have not bootstrapped a cluster yet");
        } else if (tokens.size() < seeds.size()
                || Set.copyOf(addresses.values()).size() < seeds.size()) {
            pause("the seeds must have different values of host.id and host.address, but have " + addresses);
        } else if (seeds.stream()
                .anyMatch(seed -> !seed.deployment().equals(own.deployment())
                        || seed.groups() != own.groups()
                        || seed.keyTags() != own.keyTags())) {
            pause("the seeds differ in deployment, groups or key.tags; give all of them the same values");
        } else if (!mayBootstrap) {
            pause("no seed has any data. To form a new, empty cluster, run: flotilla-kv init. If they had data, check"
                    + " their volumes, or restore a backup");
        } else {
            record = new SeedRecord(own.token(), tokens, addresses).write(config.dataDir());
        }
    }

    private void pause(String reason) {
        if (!reason.equals(waiting)) {
            LOG.info("waiting: {}", reason);
            waiting = reason;
        }
        LockSupport.parkNanos(PAUSE_NS);
    }
}
