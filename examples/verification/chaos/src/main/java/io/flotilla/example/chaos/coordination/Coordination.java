package io.flotilla.example.chaos.coordination;

import io.flotilla.example.chaos.Deployment;
import io.flotilla.example.kv.client.KvClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Runs transfers, TTLs, locks and watchers in every group, and checks them. Used by one thread. */
public final class Coordination implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final int CLIENTS_PER_GROUP = 2;
    private static final int SLOW_LISTENER_MS = 500;
    private static final int SHORT_STREAM_LINES = 400;

    /** How long the load continues after all watchers have caught up. */
    private static final int RECOVERED_LOAD_MS = 2_000;

    private final Deployment deployment;
    private final Consumer<String> console;
    private final KvClient client;
    private final Findings findings = new Findings();
    private final ChangeLog log = new ChangeLog();
    private final Workers writers;
    private final Workers watchers;
    private final List<Bank> banks = new ArrayList<>();
    private final List<LockHistory> locks = new ArrayList<>();
    private final List<WatchedCopy> copies = new ArrayList<>();
    private Scan store = new Scan(List.of(), "");

    /** The nodes must serve Thrift and use key tags. */
    public Coordination(Deployment deployment, long seed, Consumer<String> console) {
        this.deployment = deployment;
        this.console = console;
        this.client = connect();
        this.writers = new Workers(findings, seed);
        this.watchers = new Workers(findings, ~seed);
    }

    /** Creates the accounts, and starts the clients. */
    public void start() {
        for (int group = 0; group < Deployment.GROUPS; group++) {
            Bank bank = new Bank(group, client, log, findings);
            require("create the accounts", () -> Workers.succeeds(bank::open));
            banks.add(bank);
            locks.add(new LockHistory(Keys.of(group, "lock")));
        }
        List<String> http = deployment.httpAddresses();
        watch("client-watcher", (watcher, random) -> watcher.followWithClient(0));
        watch("slow-client-watcher", (watcher, random) -> watcher.followWithClient(SLOW_LISTENER_MS));
        watch("stream-watcher", (watcher, random) -> watcher.followStream(http, Integer.MAX_VALUE, random));
        watch(
                "reconnecting-stream-watcher",
                (watcher, random) -> watcher.followStream(http, SHORT_STREAM_LINES, random));
        Expiries expiries = new Expiries(client, log, findings, writers::isRunning);
        for (int i = 0; i < CLIENTS_PER_GROUP * Deployment.GROUPS; i++) {
            int group = i % Deployment.GROUPS;
            writers.start("transfer-" + i, banks.get(group)::transfer);
            writers.start(
                    "lock-" + i, new Contender(this::connect, locks.get(group), findings, writers::isRunning)::compete);
            writers.start("expire-" + i, expiries::expire);
            writers.start("rewrite-" + i, i % 2 == 0 ? expiries::renew : expiries::clear);
        }
    }

    private void watch(String name, BiConsumer<Watcher, Random> step) {
        WatchedCopy copy = new WatchedCopy(name, log, findings);
        Watcher watcher = new Watcher(copy, client, findings, watchers::isRunning, console);
        require("scan for " + name, watcher::prepare);
        copies.add(copy);
        watchers.start(name, random -> step.accept(watcher, random));
    }

    /** Stops the clients and runs the final checks. Call it when all faults are healed. Returns the violations. */
    public List<String> finish() {
        if (require("scan the store", this::scanStore)) {
            for (WatchedCopy copy : copies) {
                require("bring " + copy.name() + " up to date", () -> copy.hasReached(store.cursor()));
                copy.forbidRescans();
            }
            Workers.pause(RECOVERED_LOAD_MS);
            writers.stopAndWait();
            checkStore();
        }
        locks.forEach(lock -> lock.check(findings));
        findings.checkCoverage();
        return findings.violations();
    }

    private void checkStore() {
        // After a timeout, the checks below name the keys.
        Workers.await(() -> scanStore()
                && store.items().stream().noneMatch(item -> Keys.mustExpire(item.key()))
                && copies.stream()
                        .allMatch(copy -> copy.differenceFrom(store.items()).isEmpty()));
        Expiries.checkAllExpired(store.items(), findings);
        copies.forEach(copy -> copy.check(store.items()));
        banks.forEach(bank -> require("read the accounts", () -> Workers.succeeds(bank::audit)));
        watchers.stopAndWait();
    }

    /** Returns how often each feature was exercised, and how often watchers had to scan again. */
    public Map<String, Long> counts() {
        return findings.counts();
    }

    private boolean scanStore() {
        store = Scan.read(client);
        return !store.cursor().isEmpty();
    }

    private boolean require(String task, BooleanSupplier attempt) {
        boolean done = Workers.await(attempt);
        if (!done) {
            findings.fail("could not " + task + " within a minute");
        }
        return done;
    }

    private KvClient connect() {
        return KvClient.connect(deployment.thriftAddresses(), TIMEOUT, null);
    }

    @Override
    public void close() {
        writers.stop();
        watchers.stop();
        client.close();
    }
}
