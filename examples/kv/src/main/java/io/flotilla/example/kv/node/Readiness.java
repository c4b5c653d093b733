package io.flotilla.example.kv.node;

import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.HostHealth;
import io.flotilla.NodeHost;
import io.flotilla.example.kv.store.KvQuery;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether the node is ready. Each group must have served one linearizable read on this node, must have a known
 * leader, and must count this node as a voter.
 */
public final class Readiness implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Readiness.class);
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(5);
    private static final long ROUND_MS = 50;
    private static final long ADVICE_MS = 1_000;

    /** In the words with which other hosts refuse one that comes with a new store and does not join. */
    private static final String LOST_STORE = "wiped or replaced";

    private static final String LOST_STORE_ADVICE =
            "the cluster knows this host with a different data directory. To rejoin, stop the node, delete its data"
                    + " directory and start with --join=MEMBER_HTTP_ADDRESS and --host.address instead of --members";

    private final NodeHost host;
    private final int groups;
    private final GroupReplicas replicas;
    /** Null for a host that nobody has to let in. */
    private final @Nullable Joining joining;

    private final Set<Long> waiting = new ConcurrentSkipListSet<>();
    private final Set<Long> probing = new ConcurrentSkipListSet<>();
    private final ScheduledExecutorService rounds;

    private boolean advised;

    public Readiness(NodeHost host, int groups, GroupReplicas replicas, @Nullable Joining joining) {
        this.host = host;
        this.groups = groups;
        this.replicas = replicas;
        this.joining = joining;
        for (long group = 0; group < groups; group++) {
            waiting.add(group);
        }
        rounds = Executors.newSingleThreadScheduledExecutor(task -> {
            Thread thread = new Thread(task, "kv-readiness");
            thread.setDaemon(true);
            return thread;
        });
    }

    /** Begins to ask; every replica has been started. */
    public void start() {
        rounds.execute(this::round);
        var unused = rounds.scheduleWithFixedDelay(this::logAdvice, 0, ADVICE_MS, TimeUnit.MILLISECONDS);
    }

    /** Why the node cannot serve now, in words; empty when it can. Any thread; does not block. */
    String reason() {
        HostHealth health = host.health();
        if (!health.live()) {
            return advice() + String.join("; ", health.problems());
        }
        int removed = replicas.removedCount();
        if (removed > 0) {
            return removed + " of " + groups
                    + " groups have removed this host: stop it, or add it again"
                    + " (POST /raft/join on a member)";
        }
        if (!waiting.isEmpty()) {
            return waiting.size() + " of " + groups + " groups are not ready, such as group "
                    + waiting.iterator().next() + ". " + replicas.faults() + advice() + host.status();
        }
        for (long group = 0; group < groups; group++) {
            try {
                GroupInfo now = host.info(group);
                if (now.role().equals("removed")) {
                    return "this host was removed from group " + group;
                }
                if (!now.leader().isKnown()) {
                    return "group " + group + " has no known leader. " + host.status();
                }
                if (!now.membership().voters().containsKey(now.replicaId())) {
                    return "this host is not a voter of group " + group + " yet";
                }
            } catch (FlotillaException e) {
                return "group " + group + ": " + e.getMessage();
            }
        }
        if (replicas.isDiskFull()) {
            return "the disk of the key-value store is full: writes wait until there is space";
        }
        return health.ready() ? "" : String.join("; ", health.problems());
    }

    /** What an operator has to do, if anything; ends with a space. */
    private String advice() {
        String joins = joining == null ? "" : joining.words();
        if (!joins.isEmpty()) {
            return joins + ". ";
        }
        return joining == null && isRefused() ? LOST_STORE_ADVICE + ". " : "";
    }

    private boolean isRefused() {
        HostHealth health = host.health();
        if (!health.live()) {
            return health.problems().stream().anyMatch(problem -> problem.contains(LOST_STORE));
        }
        return host.info().connections().values().stream()
                .anyMatch(connection -> connection.lastProblem().contains("refused by ")
                        && connection.lastProblem().contains(LOST_STORE));
    }

    @Override
    public void close() {
        rounds.shutdownNow();
    }

    private void round() {
        for (Long group : waiting) {
            if (probing.add(group)) {
                probe(group);
            }
        }

        if (waiting.isEmpty()) {
            LOG.info("ready: {} groups can be read and written", groups);
        } else {
            var unused = rounds.schedule(this::round, ROUND_MS, TimeUnit.MILLISECONDS);
        }
    }

    /** Keeps running on a ready node, because its former cluster may contact it at any time. */
    private void logAdvice() {
        if (!advised && joining == null && isRefused()) {
            advised = true;
            LOG.error("{}", LOST_STORE_ADVICE);
        }
    }

    private void probe(Long group) {
        var unused = host.read(group, new KvQuery.Applied(), PROBE_TIMEOUT).whenComplete((applied, failure) -> {
            if (failure == null) {
                waiting.remove(group);
            }
            probing.remove(group);
        });
    }
}
