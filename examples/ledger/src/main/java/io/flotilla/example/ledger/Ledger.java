package io.flotilla.example.ledger;

import io.flotilla.FlotillaException;
import io.flotilla.GroupClient;
import io.flotilla.NodeHost;
import io.flotilla.ReplicaResolver;
import io.flotilla.client.SessionCommand;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.LeaderBalancing;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.model.MemberSpec;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * One host of the ledger. It serves every book, with or without a local replica, and keeps no list of books, routing
 * table or record of duplicates: Flotilla does.
 *
 * <p>Thread safe. Futures fail as those of {@link NodeHost} do.
 */
public final class Ledger implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final StateMachineFactory BOOKS = StateMachineFactory.inMemory((group, replica) -> new Book());
    /** Far below the default, so that a short run restarts and moves replicas from snapshots. */
    private static final long SNAPSHOT_AFTER_ENTRIES = 50;

    private final String hostId;
    private final NodeHost host;

    /** Accepts every replica that a leader adds to this host. */
    private static final class Resolver implements ReplicaResolver {
        @Override
        public StateMachineFactory factory(long groupId) {
            return BOOKS;
        }

        @Override
        public GroupConfig settings(GroupConfig defaults) {
            return configure(defaults);
        }
    }

    /** Opens a host on a free loopback port, and restarts the replicas in its directory. Blocks. */
    public Ledger(String hostId, Path directory) {
        var transport = NettyTransport.factory(NettyTransportConfig.loopback());
        this.hostId = hostId;
        this.host = NodeHost.open(NodeHostConfig.builder("ledger", hostId, directory, LmdbLogDb.factory(), transport)
                .listenAddress("127.0.0.1:0")
                .resolver(new Resolver())
                .leaderBalancing(LeaderBalancing.DEFAULT)
                .build());
        SortedMap<Long, FlotillaException> failures = host.groups().startAll(book -> BOOKS);
        if (!failures.isEmpty()) {
            host.close();
            throw new IllegalStateException("cannot restart these books: " + failures);
        }
    }

    /** Returns the host, for addresses, monitoring and {@link NodeHost#drain}. */
    public NodeHost host() {
        return host;
    }

    /** Bootstraps a book here, which blocks, then moves it to {@code hostIds}. The id must never have been used. */
    public CompletableFuture<?> create(long book, List<String> hostIds) {
        host.startReplica(configure(GroupConfig.founding(book, 1, Map.of(1L, hostId))), BOOKS);
        return move(book, hostIds);
    }

    /** Places a book on exactly these hosts. New replicas start, and old ones are deleted, automatically. */
    public CompletableFuture<?> move(long book, List<String> hostIds) {
        Map<String, MemberSpec> members = new TreeMap<>();
        hostIds.forEach(id -> members.put(id, MemberSpec.voter("")));
        return host.reconfigure(book, members, TIMEOUT);
    }

    /** Deletes a book permanently. A host that is down deletes its replica when it returns. */
    public CompletableFuture<?> destroy(long book) {
        return host.groups().destroy(book, TIMEOUT);
    }

    /** Returns a ticket for {@link #submit}, without moving money. The ticket stays valid if this host dies. */
    public CompletableFuture<SessionCommand> prepare(long book, Transfer transfer) {
        return client(book).prepareExactlyOnce(transfer, TIMEOUT);
    }

    /**
     * Executes a ticket at most once. Submit it first to the host that issued it. After a timeout or a lost connection,
     * submit the same ticket to any host.
     *
     * @return the payer's statement for this transfer alone, or {@link Statement#REJECTED}. Empty if the ticket was
     *     executed earlier and its result is no longer cached; {@link #statement} then shows whether money moved
     */
    public CompletableFuture<Optional<Statement>> submit(SessionCommand ticket, Duration timeout) {
        return client(ticket.groupId()).submit(ticket, timeout).handle((applied, failure) -> {
            if (failure == null) {
                return Optional.of(applied.result());
            }
            if (failure instanceof FlotillaException.ResultUnavailable) {
                return Optional.empty();
            }
            throw new CompletionException(failure);
        });
    }

    /** Returns the full statement of an account, including every transfer acknowledged before this call. */
    public CompletableFuture<Statement> statement(long book, int account) {
        return client(book).read(account, TIMEOUT);
    }

    /** Hands this host's leaderships over and stops it. Blocks. Sessions stay open, so that tickets stay valid. */
    @Override
    public void close() {
        host.close();
    }

    private GroupClient<Transfer, Integer, Statement> client(long book) {
        return GroupClient.of(host, book, Book.CODEC);
    }

    private static GroupConfig configure(GroupConfig config) {
        return config.withSnapshotAfter(SNAPSHOT_AFTER_ENTRIES, GroupConfig.DEFAULT_SNAPSHOT_AFTER_BYTES);
    }
}
